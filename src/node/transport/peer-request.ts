/**
 * Opens a request to a peer. With a peer secret it first fetches a challenge on the same
 * connection, and signs the request.
 */
import {
  type Agent,
  type ClientRequest,
  request as httpRequest,
  type IncomingMessage,
} from "node:http";
import { afterEachHandshake } from "../net/handshakes.ts";
import {
  guardResponse,
  type ResponseGuard,
  responseHeadBytesMax,
  UnexpectedResponse,
} from "../net/response-guard.ts";
import { noteAbandonedAddresses } from "../system/lookup.ts";
import {
  challengeIn,
  isAuthenticResponse,
  type PeerAccess,
  signRequest,
} from "./authentication.ts";

export const challengePath = "/raft/v1/challenge";

export type PeerRequestOptions = {
  readonly access: PeerAccess;
  readonly peerUrl: string;
  /** Must keep the connection alive between the challenge and the request. */
  readonly agent: Agent;
  readonly method: "GET" | "POST";
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** From an earlier response of that node. Fetched if absent. */
  readonly challenge?: string | undefined;
  /** A longer response body closes the connection. */
  readonly responseBytesMax: number;
  /** Whether interim (1xx) responses may precede the response. They count toward its size. */
  readonly allowsInterim?: boolean;
  /** Called after each round trip that precedes the request: TCP, and TLS or the challenge. */
  readonly onRoundTrip?: () => void;
};

/** Exactly one of the two is called, unless the request is destroyed first. */
export type PeerRequestEvents = {
  /**
   * The callback writes the body and ends the request. The headers leave with the first byte, or on
   * `flushHeaders`.
   */
  readonly onRequest: (request: ClientRequest, nonce: string, guard: ResponseGuard) => void;
  /** `unwanted` means that the server at this address is not a node. */
  readonly onFailed: (reason: string, unwanted: boolean, status?: number) => void;
};

export type PeerRequest = { destroy(): void };

/** Returns immediately. Throws if the address cannot be used. */
export function openRequest(options: PeerRequestOptions, events: PeerRequestEvents): PeerRequest {
  const { access, challenge } = options;
  if (access.kind !== "secret") return sendRequest(options, "", events);
  return challenge === undefined
    ? fetchChallengeThenSend(options, events)
    : sendRequest(options, challenge, events);
}

function fetchChallengeThenSend(
  options: PeerRequestOptions,
  events: PeerRequestEvents,
): PeerRequest {
  const { agent, peerUrl, onRoundTrip } = options;
  const challengeRequest = httpRequest(new URL(challengePath, peerUrl), { method: "GET", agent });
  guardResponse(challengeRequest, responseHeadBytesMax);
  if (onRoundTrip) afterEachHandshake(challengeRequest, onRoundTrip);
  let inFlight: PeerRequest = challengeRequest;
  let settled = false;
  const settle = (then: () => void) => {
    if (settled) return;
    settled = true;
    then();
  };
  const fail = (reason: string, unwanted = false, status?: number) =>
    settle(() => events.onFailed(reason, unwanted, status));
  challengeRequest.setNoDelay(true);
  challengeRequest.on("error", noteAbandonedAddresses);
  challengeRequest.on("error", (error) => fail(error.message, error instanceof UnexpectedResponse));
  challengeRequest.on("close", () => fail("connection closed"));
  challengeRequest.on("response", (response) => {
    readText(response, (text) => {
      const given = challengeIn(response.headers);
      if (response.statusCode !== 200 || given === undefined)
        fail(`refused with ${response.statusCode}: ${text}`, false, response.statusCode);
      else {
        settle(() => {
          onRoundTrip?.();
          try {
            inFlight = sendRequest(options, given, events);
          } catch (error) {
            // This runs in a socket callback, where an exception would end the process.
            events.onFailed(`request failed: ${String(error)}`, false);
          }
        });
      }
    });
  });
  challengeRequest.end();
  return { destroy: () => settleAndDestroy() };

  function settleAndDestroy(): void {
    settled = true;
    inFlight.destroy();
  }
}

function sendRequest(
  options: PeerRequestOptions,
  challenge: string,
  { onRequest }: PeerRequestEvents,
): PeerRequest {
  const { access, agent, peerUrl, method, path, headers, onRoundTrip } = options;
  const signed = signRequest(access, { method, path, headers }, challenge);
  const request = httpRequest(new URL(path, peerUrl), { method, agent, headers: signed.headers });
  const guard = guardResponse(request, responseHeadBytesMax + options.responseBytesMax, options);
  if (onRoundTrip) afterEachHandshake(request, onRoundTrip);
  request.setNoDelay(true);
  request.on("error", noteAbandonedAddresses);
  onRequest(request, signed.nonce, guard);
  return request;
}

/** How many characters of an error response are read. */
export const textLengthMax = 2048;

/**
 * Calls `onText` once with the response body, when it is complete or `lengthMax` characters have
 * been read.
 */
export function readText(
  response: IncomingMessage,
  onText: (text: string) => void,
  lengthMax = textLengthMax,
): void {
  let text = "";
  response.setEncoding("utf8");
  response.on("data", (part: string) => {
    text += part;
    if (text.length > lengthMax) response.destroy();
  });
  response.on("error", () => undefined);
  response.once("end", () => response.removeListener("close", over));
  response.once("end", over);
  response.once("close", over);

  function over(): void {
    onText(text.slice(0, lengthMax));
  }
}

/**
 * Returns null if the response is authentic, or else a text for the log. An unauthenticated
 * rejection must not be obeyed.
 */
export function authenticationError(
  access: PeerAccess,
  response: IncomingMessage,
  { nonce, body }: { readonly nonce: string; readonly body: string },
): string | null {
  const { statusCode = 0, headers } = response;
  if (isAuthenticResponse(access, { status: statusCode, headers, body }, nonce)) return null;
  if (statusCode !== 200) return `refused with ${statusCode}: ${body}`;
  return "the response failed authentication: the server at this address does not have the peer secret";
}
