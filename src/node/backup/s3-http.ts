// What object stores and their credential services need on top of HTTP: retries, and a little XML.
import { setTimeout as delay } from "node:timers/promises";
import { messageOf } from "../../core/base/assert.ts";
import { backoffMs } from "../../core/base/backoff.ts";
import { type HttpRequest, type HttpResponse, readText, send } from "../system/http-client.ts";
import { LocationUnavailable } from "./location.ts";

/** A listing of 1,000 files with the longest names has about 1.5 MiB. */
const textBytesMax = 8 * 1024 * 1024;
const attemptsMax = 4;

/** Sends one request. It and its body reject with LocationUnavailable if the network fails. */
export async function sendToStore(request: HttpRequest): Promise<HttpResponse> {
  const response = await send(request).catch(throwUnavailable);
  async function* body(): AsyncIterable<Buffer> {
    try {
      yield* response.body;
    } catch (error) {
      throwUnavailable(error);
    }
  }
  return { ...response, body: body() };
}

function throwUnavailable(error: unknown): never {
  throw new LocationUnavailable(messageOf(error));
}

export function textOf({ body }: HttpResponse): Promise<string> {
  return readText(body, textBytesMax);
}

/** Pauses before another attempt, or throws `error` if there should be none. */
export async function backOff(
  error: unknown,
  failures: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  if (
    !(error instanceof LocationUnavailable) ||
    error.isDenied ||
    failures >= attemptsMax ||
    signal?.aborted
  )
    throw error;
  await delay(backoffMs(failures, 100) * (0.5 + Math.random()), undefined, { signal });
}

const entities: Readonly<Record<string, string>> = {
  amp: "&",
  lt: "<",
  gt: ">",
  quot: '"',
  apos: "'",
};

/**
 * The text of the first element with this name. The responses have no attributes on such elements,
 * and no CDATA.
 */
export function elementOf(xml: string, name: string): string | undefined {
  const text = new RegExp(`<${name}>([^<]*)</${name}>`).exec(xml)?.[1];
  return text?.replace(
    /&(?:(amp|lt|gt|quot|apos)|#(\d{1,6}|x[\da-fA-F]{1,5}));/g,
    (whole, entity?: string, number?: string) =>
      entity === undefined
        ? String.fromCodePoint(Number(`0${number}`))
        : (entities[entity] ?? whole),
  );
}

/**
 * The status, code and message of an error response. The rest can repeat the signed request, so it
 * is not shown.
 */
export function describeError(status: number, xml: string): string {
  const details = [elementOf(xml, "Code"), elementOf(xml, "Message")].filter(Boolean).join(": ");
  return `HTTP ${status} ${details.replace(/[^ -~]/g, " ").slice(0, 500)}`.trim();
}
