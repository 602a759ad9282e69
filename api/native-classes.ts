/**
 * This file makes request and response classes for node:http that are already what Express makes of them. Express sets the
 * prototype of both on every request, which costs more than everything else it does; when the prototype is the right
 * one from the start, the call changes nothing and costs nothing.
 */
import { IncomingMessage, ServerResponse } from "node:http";
import type { Express } from "express";
import { assert } from "../src/base/assert.ts";
import type { Caller, Revision } from "../src/node/service.ts";
import type { ApiPorts } from "./ports.ts";

/** A request; its id in answers and logs is made when it is first asked for. */
export type AppRequest = IncomingMessage & { requestId?: string };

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
  readyLines: string;
};

/** The classes to be given to `createServer` of node:http. */
export type NativeClasses = { readonly IncomingMessage: typeof IncomingMessage; readonly ServerResponse: typeof ServerResponse };

/** Writes the head: the first line, and then the headers. Not documented; every answer in test/api is looked at for its headers. */
type HeadWriter = { _storeHeader: (this: AppResponse, statusLine: string, headers: unknown) => void };

/** Makes the classes for one app and puts their prototypes in place of `app.request` and `app.response`. `clock` times the responses. */
export function createNativeClasses(app: Express, clock: ApiPorts["clock"]): NativeClasses {
  class NamedRequest extends IncomingMessage {
    requestId: string | undefined = undefined;
  }
  class TimedResponse<Received extends IncomingMessage = IncomingMessage> extends ServerResponse<Received> {
    readonly startedAtMs = clock.monotonicMs();
    route = "none";
    caller: Caller | undefined = undefined;
    readRevision: Revision | undefined = undefined;
    readyLines = "";
  }
  const { _storeHeader: storeHead } = ServerResponse.prototype as unknown as HeadWriter;
  assert(typeof storeHead === "function", "node:http writes the head of a response in another way");
  (TimedResponse.prototype as unknown as HeadWriter)._storeHeader = function (this: AppResponse, statusLine, headers) {
    storeHead.call(this, statusLine + this.readyLines, headers);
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
