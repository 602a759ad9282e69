/** A minimal REST client that uses one node at a time and fails over to the next. */
import { setTimeout as delay } from "node:timers/promises";
import { at } from "../../src/core/base/assert.ts";

/** A response, with the headers that tests check. */
export type Reply = {
  readonly status: number;
  readonly etag: string | null;
  readonly revision: number;
  readonly servedBy: string | null;
  readonly body: Readonly<Record<string, unknown>>;
};

export type Call = {
  readonly method?: "GET" | "PUT" | "POST" | "DELETE";
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly json?: unknown;
  /** Default 3000. */
  readonly timeoutMs?: number;
};

/**
 * Sends one request. Returns undefined without a complete response, so a write's outcome is
 * unknown.
 */
export async function call(
  baseUrl: string,
  { method = "GET", path, headers = {}, json, timeoutMs = 3000 }: Call,
): Promise<Reply | undefined> {
  try {
    const response = await fetch(`${baseUrl}${path}`, {
      method,
      headers: json === undefined ? headers : { "content-type": "application/json", ...headers },
      signal: AbortSignal.timeout(timeoutMs),
      ...(json === undefined ? {} : { body: JSON.stringify(json) }),
    });
    const text = await response.text();
    return {
      status: response.status,
      etag: response.headers.get("etag"),
      revision: Number(response.headers.get("keyhold-revision")),
      servedBy: response.headers.get("keyhold-served-by"),
      body: text === "" ? {} : (JSON.parse(text) as Record<string, unknown>),
    };
  } catch {
    return undefined;
  }
}

const putsAtOnce = 10;

/** Uses one node for as long as it responds, then the next. */
export class RotatingCaller {
  readonly #urls: readonly string[];
  #index: number;

  constructor(urls: readonly string[], first: number) {
    this.#urls = urls;
    this.#index = first;
  }

  get url(): string {
    return at(this.#urls, this.#index % this.#urls.length);
  }

  /**
   * Makes one attempt. On no response, 503 or 504, returns undefined and moves to the next node.
   */
  async once(request: Call): Promise<Reply | undefined> {
    const index = this.#index;
    const reply = await call(this.url, request);
    if (reply !== undefined && reply.status !== 503 && reply.status !== 504) return reply;
    // Concurrent failures advance by only one node.
    if (this.#index === index) this.#index += 1;
    return undefined;
  }

  /** Retries across the nodes until one responds. Only for idempotent requests. */
  async repeat(request: Call, withinMs = 10_000): Promise<Reply> {
    const deadline = performance.now() + withinMs;
    for (;;) {
      const reply = await this.once(request);
      if (reply !== undefined) return reply;
      if (performance.now() > deadline)
        throw new Error(
          `${request.method ?? "GET"} ${request.path}: no answer within ${withinMs} ms`,
        );
      // A dead node refuses connections immediately, so an immediate retry would only burn CPU.
      await delay(10);
    }
  }

  /** Makes `count` puts, ten at a time for speed, and returns the last revision. */
  async putMany(
    count: number,
    put: (index: number) => { readonly key: string; readonly json: unknown },
  ): Promise<number> {
    let revision = 0;
    for (let first = 0; first < count; first += putsAtOnce) {
      const puts = Array.from({ length: Math.min(putsAtOnce, count - first) }, (_, offset) =>
        put(first + offset),
      );
      const replies = await Promise.all(
        puts.map(({ key, json }) =>
          this.repeat({ method: "PUT", path: `/v1/config/${key}`, json }),
        ),
      );
      const refused = replies.find(({ status }) => status >= 300);
      if (refused !== undefined)
        throw new Error(`a put was refused: ${JSON.stringify(refused.body)}`);
      revision = Math.max(...replies.map((reply) => reply.revision));
    }
    return revision;
  }
}
