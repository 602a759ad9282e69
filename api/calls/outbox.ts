import type { KeyholdService } from "../../src/core/service/service.ts";
import type { Reply } from "../contract/reply.ts";
import type { RouteContext } from "../http/context.ts";
import type { CallSocket } from "../watch/context.ts";

/** The value of the `Keyhold-Position` header. */
export function positionOf(service: Pick<KeyholdService, "position">): string {
  const { storeId, appliedIndex } = service.position();
  return `${storeId}.${appliedIndex}`;
}

/**
 * Gathers a socket's answers into few messages for each event-loop iteration. While the kernel is
 * behind, they keep gathering. So the socket's buffer empties regularly if the client reads at all,
 * and answers alternate with the output of watches.
 *
 * A notice never overtakes an answer, because the client would not know yet what it refers to.
 */
export class Outbox {
  readonly #socket: CallSocket;
  readonly #context: RouteContext;
  readonly #currentWindow: () => number | undefined;
  readonly #messages: { answers: string; bytes: number }[] = [];
  readonly #changedJobs = new Set<string>();
  #bytes = 0;
  /** As of the first waiting answer. By the flush, its commit has ended the backlog. */
  #window: number | undefined;
  #isScheduled = false;

  constructor(socket: CallSocket, currentWindow: () => number | undefined, context: RouteContext) {
    this.#currentWindow = currentWindow;
    this.#socket = socket;
    this.#context = context;
  }

  /** Whether a result may be added. That of a write that has succeeded is small, and always may. */
  fits(bytes: number, isRead: boolean): boolean {
    const { calls, responses } = this.#context.limits;
    const bytesMax = this.#socket.writer.hasBudget ? calls.unsentBytesMax : responses.smallBytesMax;
    return bytes <= calls.answerBytesMax && (!isRead || this.#bytes + bytes <= bytesMax);
  }

  answer(
    id: number,
    { status, body }: Reply,
    notifies = false,
    bodyBytes = Buffer.byteLength(body),
  ): void {
    const flag = notifies ? '"notifies":true,' : "";
    const json = String(body);
    const text = `{"id":${id},${flag}"status":${status},"body":${json}}`;
    // All but the body is ASCII. Measuring the whole text would make V8 copy it.
    const bytes = text.length - json.length + bodyBytes + 1;
    const last = this.#messages.at(-1);
    if (last === undefined) this.#window = this.#currentWindow();
    if (last === undefined || last.bytes + bytes > this.#context.limits.calls.answerBytesMax)
      this.#messages.push({ answers: text, bytes });
    else {
      last.answers += `,${text}`;
      last.bytes += bytes;
    }
    this.#added(bytes);
  }

  jobChanged(name: string): void {
    this.#changedJobs.add(name);
    this.#added(name.length);
  }

  notice(event: string, json: string): void {
    this.flush();
    this.#socket.writer.send(event, json);
  }

  /** Writes everything now, even if the kernel is behind. */
  flush(): void {
    if (this.#bytes === 0) return;
    const { writer } = this.#socket;
    const messages = this.#messages.splice(0);
    this.#bytes = 0;
    if (messages.length + this.#changedJobs.size > 1) writer.cork();
    const position = JSON.stringify(positionOf(this.#context.service));
    const window = this.#window;
    const head = `"position":${position}${window === undefined ? "" : `,"window":${window}`}`;
    for (const { answers } of messages)
      writer.sendRequested("answers", `{${head},"answers":[${answers}]}`);
    for (const name of this.#changedJobs)
      writer.sendRequested("job:changed", JSON.stringify({ name }));
    if (this.#changedJobs.size > 0) this.#changedJobs.clear();
  }

  #added(bytes: number): void {
    this.#bytes += bytes;
    this.#socket.writer.countWaiting(bytes);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#context.ports.eventLoop.soon(this.#flushUnlessBehind);
  }

  readonly #flushUnlessBehind = (): void => {
    this.#isScheduled = false;
    try {
      if (!this.#socket.writer.isBehind) this.flush();
    } catch (error) {
      this.#socket.failed(error);
    }
  };
}
