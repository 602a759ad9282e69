import type { KeyholdService } from "../../src/service/service.ts";
import type { Reply } from "../contract/reply.ts";
import type { RouteContext } from "../http/context.ts";
import type { CallSocket } from "../watch/context.ts";
import type { CallWindows } from "./call-windows.ts";

/** The value of the `Keyhold-Position` header. */
export function positionOf(service: Pick<KeyholdService, "position">): string {
  const { storeId, appliedIndex } = service.position();
  return `${storeId}.${appliedIndex}`;
}

/**
 * Gathers a socket's answers into one message for each event-loop iteration. While the kernel is
 * behind, they keep gathering. So the socket's buffer empties regularly if the client reads at all,
 * and answers alternate with the output of watches.
 *
 * A notice never overtakes an answer, because the client would not know yet what it refers to.
 */
export class Outbox {
  readonly #socket: CallSocket;
  readonly #context: RouteContext;
  readonly #windows: CallWindows;
  #answers: string[] = [];
  readonly #changedJobs = new Set<string>();
  #bytes = 0;
  #isScheduled = false;

  constructor(socket: CallSocket, windows: CallWindows, context: RouteContext) {
    this.#windows = windows;
    this.#socket = socket;
    this.#context = context;
  }

  /** Whether the result of a read may be added. Other results are small, and always are. */
  fits({ body }: Reply): boolean {
    const { calls, responses } = this.#context.limits;
    const bytes = Buffer.byteLength(body);
    const bytesMax = this.#socket.writer.hasBudget ? calls.unsentBytesMax : responses.smallBytesMax;
    return bytes <= calls.answerBytesMax && this.#bytes + bytes <= bytesMax;
  }

  answer(id: number, { status, body }: Reply, notifies = false): void {
    const flag = notifies ? '"notifies":true,' : "";
    this.#answers.push(`{"id":${id},${flag}"status":${status},"body":${String(body)}}`);
    this.#added(Buffer.byteLength(body));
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
    const answers = this.#answers;
    this.#answers = [];
    this.#bytes = 0;
    if (this.#changedJobs.size > 0) writer.cork();
    if (answers.length > 0) {
      const position = JSON.stringify(positionOf(this.#context.service));
      const { window } = this.#windows;
      const head = `"position":${position}${window === undefined ? "" : `,"window":${window}`}`;
      writer.sendRequested("answers", `{${head},"answers":[${answers.join(",")}]}`);
    }
    for (const name of this.#changedJobs)
      writer.sendRequested("job:changed", JSON.stringify({ name }));
    this.#changedJobs.clear();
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
