/**
 * This file sends answers that have no end: messages one after the other, each in a part of its own, since some clients read them part by part.
 */
import type { Diagnostics, Shutdown } from "../context.ts";
import type { BodyStream } from "../http/reply.ts";
import type { ApiPorts } from "../ports.ts";
import { type EtcdError, streamErrorJson } from "./errors.ts";
import { messageText } from "./proto-json.ts";

type Context = Shutdown & Diagnostics;

/** Messages, and at their end why there are no more, unless the last of them has said so. */
export type Messages = AsyncGenerator<object, EtcdError | undefined, void>;

/** Makes messages until it is over, or `signal` is aborted because the client has gone or the node is closing. */
export type MessageSource = (signal: AbortSignal) => Messages;

/** Lets one wait for a call that may come at any time. A call that nobody waits for is forgotten, so look before waiting. */
export class Notifier {
  #answer = (): void => undefined;
  readonly notify = (): void => this.#answer();

  /** Settles with true at the next call, and with false after `timeoutMs`. */
  wait(timers: ApiPorts["timers"], timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const stopTimer = timers.after(timeoutMs, () => resolve(false));
      this.#answer = () => {
        stopTimer();
        resolve(true);
      };
    });
  }
}

/** The messages of one client. The next one is made when the kernel has taken the one before. */
export class MessageStream implements BodyStream {
  readonly #context: Context;
  readonly #source: Messages;
  readonly #ending = new AbortController();
  readonly #end = (): void => this.#ending.abort();
  /** As `next` returns it. */
  #part: Uint8Array | "" | null = "";
  #go: (() => void) | undefined;

  /** To be made once the answer is certain to be sent. */
  constructor(source: MessageSource, context: Context) {
    this.#context = context;
    this.#source = source(this.#ending.signal);
    context.onClosing.add(this.#end);
    if (context.closing()) this.#end();
    this.#make();
  }

  next(): Uint8Array | "" | null {
    const part = this.#part;
    if (part !== "" && part !== null) {
      this.#part = "";
      this.#make();
    }
    return part;
  }

  whenReady(go: () => void): void {
    if (this.#part === "") this.#go = go;
    else go();
  }

  close(): void {
    this.#context.onClosing.delete(this.#end);
    this.#end();
    // The source may have stopped at a message that nobody takes any more.
    this.#source.return(undefined).catch(() => undefined);
  }

  #make(): void {
    this.#source.next().then(
      (next) => this.#made(partOf(next)),
      (error: unknown) => {
        this.#context.logger.error({ err: error }, "etcd API stream failed");
        this.#context.onInternalError(error);
        this.#made(null);
      },
    );
  }

  #made(part: Uint8Array | null): void {
    this.#part = part;
    const go = this.#go;
    this.#go = undefined;
    go?.();
  }
}

function partOf(next: IteratorResult<object, EtcdError | undefined>): Uint8Array | null {
  if (next.done !== true) return Buffer.from(`${messageText({ result: next.value })}\n`);
  return next.value === undefined ? null : Buffer.from(`${streamErrorJson(next.value)}\n`);
}
