/**
 * This file makes request and response classes for node:http that are already what Express makes of them. Express sets the
 * prototype of both on every request, which costs more than everything else it does; when the prototype is the right
 * one from the start, the call changes nothing and costs nothing.
 */
import { IncomingMessage, ServerResponse } from "node:http";
import type { Express } from "express";
import { assert } from "../../src/base/assert.ts";
import type { Caller, Revision } from "../../src/service/service.ts";
import type { ApiPorts } from "../ports.ts";

export type AppRequest = IncomingMessage & {
  /** The id in responses and logs. It is created on first use. */
  requestId?: string;
  /** The `Origin` header, once it has passed the origin check. */
  allowedOrigin?: string | undefined;
};

/** The path of Socket.IO, the only one that switches protocols. */
export const socketPath = "/v1/socket.io";

/** Whether the request is for `socketPath`. */
export function isForSocket({ url = "" }: IncomingMessage): boolean {
  const [path] = url.split("?", 1);
  return path === socketPath || path === `${socketPath}/`;
}

/** A response with the time when its request began and the path template that answers it. */
export type AppResponse = ServerResponse & {
  /** Monotonic. */
  readonly startedAtMs: number;
  route: string;
  /** Undefined until it is known who asks. */
  caller: Caller | undefined;
  /** The revision of the last read that was made for it. */
  readRevision: Revision | undefined;
  /**
   * Lines of the head, each with its end, that go before the headers of `writeHead`. They are written as they are: node:http looks at
   * every character of a header, and most headers are the same on every answer.
   */
  rawHeaderLines: string;
};

/** The classes to be given to `createServer` of node:http. */
export type NativeClasses = { readonly IncomingMessage: typeof IncomingMessage; readonly ServerResponse: typeof ServerResponse };

/** Writes the head: the first line, and then the headers. Not documented; every answer in test/api is looked at for its headers. */
type HeadWriter = { _storeHeader: (this: AppResponse, statusLine: string, headers: unknown) => void };

/** Makes the classes for one app and puts their prototypes in place of `app.request` and `app.response`. `clock` times the responses. */
export function createNativeClasses(app: Express, clock: ApiPorts["clock"]): NativeClasses {
  class NamedRequest extends IncomingMessage {
    requestId: string | undefined = undefined;
    allowedOrigin: string | undefined = undefined;
    /** Set by the constructor of IncomingMessage, before the fields of this class exist. */
    declare offersUpgrade: boolean | null;

    /**
     * node:http takes a connection away from the HTTP parser if this is true. `Upgrade` is only an offer (RFC 9110, section 7.8),
     * and Java's HttpClient and `curl --http2` make it on ordinary requests, so every other offer is served as HTTP/1.1.
     * Node.js 20 has no `shouldUpgradeCallback` for this.
     */
    get upgrade(): boolean {
      if (this.offersUpgrade !== true) return false;
      return this.method === "CONNECT" || (this.headers.upgrade?.toLowerCase() === "websocket" && isForSocket(this));
    }

    set upgrade(isOffered: boolean | null) {
      this.offersUpgrade = isOffered;
    }
  }
  class TimedResponse<Received extends IncomingMessage = IncomingMessage> extends ServerResponse<Received> {
    readonly startedAtMs = clock.monotonicMs();
    route = "none";
    caller: Caller | undefined = undefined;
    readRevision: Revision | undefined = undefined;
    rawHeaderLines = "";
  }
  const { _storeHeader: storeHead } = ServerResponse.prototype as unknown as HeadWriter;
  assert(typeof storeHead === "function", "node:http writes the head of a response in another way");
  (TimedResponse.prototype as unknown as HeadWriter)._storeHeader = function (this: AppResponse, statusLine, headers) {
    storeHead.call(this, statusLine + this.rawHeaderLines, headers);
  };
  adopt(NamedRequest.prototype, app.request, IncomingMessage.prototype);
  adopt(TimedResponse.prototype, app.response, ServerResponse.prototype);
  app.request = NamedRequest.prototype as unknown as typeof app.request;
  app.response = TimedResponse.prototype as unknown as typeof app.response;
  return { IncomingMessage: NamedRequest, ServerResponse: TimedResponse };
}

/** Makes `prototype` inherit from `expressPrototype`, and through it from node:http's class. */
function adopt(prototype: object, expressPrototype: object, nodePrototype: object): void {
  assert(Object.prototype.isPrototypeOf.call(nodePrototype, expressPrototype), "Express does not extend node:http's class");
  Object.setPrototypeOf(prototype, expressPrototype);
}
