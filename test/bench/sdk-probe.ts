/** Loads the SDK of any build into a load process, and observes it from outside. */
import { Socket } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

type Sdk = typeof import("../../openapi/client/index.ts");

/** `root` is a built checkout. Default: this one. */
export function loadSdk(root?: string): Promise<Sdk> {
  if (root === undefined) return import("../../openapi/client/index.ts");
  return import(pathToFileURL(join(root, "openapi/dist/client/index.js")).href);
}

/** Listens below the SDK, so that no transport escapes a count. */
export function onConnection(listener: () => void): void {
  const { connect } = Socket.prototype;
  Socket.prototype.connect = function (this: Socket, ...args: unknown[]) {
    this.once("connect", listener);
    return Reflect.apply(connect, this, args);
  };
}
