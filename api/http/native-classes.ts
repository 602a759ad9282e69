// Request and response classes that already have Express's prototypes. Express calls
// `Object.setPrototypeOf` on both for every request, which costs more than all its other work. With
// the right prototype from the start, that call is a no-op.
import { IncomingMessage, ServerResponse } from "node:http";
import type { Express } from "express";
import { assert } from "../../src/core/base/assert.ts";
import type { Caller, Revision } from "../../src/core/service/service.ts";
import type { ApiPorts } from "../ports.ts";

export type AppRequest = IncomingMessage & {
  /** The id in responses and logs. It is created on first use. */
  requestId?: string;
  /** The `Origin` header, once it has passed the origin check. */
  allowedOrigin?: string | undefined;
};

/** The only path that accepts a protocol upgrade. */
export const socketPath = "/v1/socket.io";

export function isForSocket({ url = "" }: IncomingMessage): boolean {
  const [path] = url.split("?", 1);
  return path === socketPath || path === `${socketPath}/`;
}

/**
 * Whether node:http takes the connection away from the HTTP parser. `Upgrade` is only an offer
 * (RFC 9110, section 7.8), and Java's HttpClient and `curl --http2` make it on ordinary requests,
 * so every other offer is served as HTTP/1.1.
 */
export function shouldUpgrade(request: IncomingMessage): boolean {
  return request.headers.upgrade?.toLowerCase() === "websocket" && isForSocket(request);
}

/** A response, with the per-request state that the responder needs. */
export type AppResponse = ServerResponse & {
  /** Monotonic time at which the request headers arrived. */
  readonly startedAtMs: number;
  route: string;
  /** Undefined until the request is authenticated. */
  caller: Caller | undefined;
  /** The revision of the last read for this request. */
  readRevision: Revision | undefined;
};

/** Options for `createServer` of node:http. */
export type NativeClasses = {
  readonly IncomingMessage: typeof IncomingMessage;
  readonly ServerResponse: typeof ServerResponse;
};

/** Creates the classes, and installs their prototypes as `app.request` and `app.response`. */
export function createNativeClasses(app: Express, clock: ApiPorts["clock"]): NativeClasses {
  class KeyholdRequest extends IncomingMessage {
    requestId: string | undefined = undefined;
    allowedOrigin: string | undefined = undefined;
  }
  class KeyholdResponse<
    Received extends IncomingMessage = IncomingMessage,
  > extends ServerResponse<Received> {
    readonly startedAtMs = clock.monotonicMs();
    route = "none";
    caller: Caller | undefined = undefined;
    readRevision: Revision | undefined = undefined;
  }
  adopt(KeyholdRequest.prototype, app.request, IncomingMessage.prototype);
  adopt(KeyholdResponse.prototype, app.response, ServerResponse.prototype);
  app.request = KeyholdRequest.prototype as unknown as typeof app.request;
  app.response = KeyholdResponse.prototype as unknown as typeof app.response;
  return { IncomingMessage: KeyholdRequest, ServerResponse: KeyholdResponse };
}

/** Inserts `expressPrototype` between `prototype` and the node:http class. */
function adopt(prototype: object, expressPrototype: object, nodePrototype: object): void {
  assert(
    Object.prototype.isPrototypeOf.call(nodePrototype, expressPrototype),
    "Express does not extend node:http's class",
  );
  Object.setPrototypeOf(prototype, expressPrototype);
}
