/**
 * A node's standard output. It never makes the node wait: lines queue up to a limit, and beyond it
 * the oldest are dropped.
 */
import { spawn } from "node:child_process";
import { fstatSync, write, writeSync } from "node:fs";

const queuedBytesMax = 1024 * 1024;
const retryMs = 20;
/** How long an exit waits for the reader. */
const finishMs = 1000;
/** How long an exit waits for a file. */
const finishFileMs = 5000;

export class LogOutput {
  readonly #onResumed: (droppedLines: number) => void;
  /**
   * A pipe, socket or terminal is written at once and without blocking, so that the last line
   * before a crash is not lost. A file has no such mode. It is written on the thread pool, where it
   * holds at most one thread.
   */
  readonly #isFile = fstatSync(1).isFile();
  /**
   * The bytes that are being written. They are never dropped for newer lines, because their start
   * may be out already.
   */
  #current: Buffer | undefined;
  readonly #queue = new Set<Buffer>();
  #queuedBytes = 0;
  #dropped = 0;
  #reported = 0;
  #isFinished = false;

  /** `onResumed` is called when the output has caught up after lines were dropped. It may log. */
  constructor(onResumed: (droppedLines: number) => void) {
    this.#onResumed = onResumed;
    unblock(process.stderr);
  }

  /** The number of lines dropped since the start. */
  get dropped(): number {
    return this.#dropped;
  }

  write(line: string): void {
    const bytes = Buffer.from(line);
    for (const oldest of this.#queue) {
      if (this.#queuedBytes + bytes.length <= queuedBytesMax) break;
      this.#remove(oldest);
      this.#dropped++;
    }
    this.#queue.add(bytes);
    this.#queuedBytes += bytes.length;
    if (this.#current === undefined) this.#flush();
  }

  /**
   * Blocks until the queue is written, or for `finishMs`. Call it when the process is about to
   * exit, before writing to stderr.
   */
  finish(): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    unblock(process.stderr);
    if (this.#isFile) killUnlessExited(finishFileMs);
    if (this.#isFile && this.#current !== undefined) {
      // The write's callback cannot run any more. The pause only keeps the lines in order.
      sleep(retryMs);
      this.#current = undefined;
    }
    const deadlineMs = performance.now() + finishMs;
    while (!this.#writeNow() && performance.now() < deadlineMs) sleep(1);
  }

  #flush(): void {
    if (this.#isFile && !this.#isFinished) this.#writeInBackground();
    else if (!this.#writeNow()) setTimeout(() => this.#flush(), retryMs).unref();
  }

  /** Returns false if the reader cannot take the rest yet. */
  #writeNow(): boolean {
    unblock(process.stdout);
    for (let bytes = this.#next(1); bytes !== undefined; bytes = this.#next(1)) {
      try {
        this.#written(bytes, writeSync(1, bytes));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === "EAGAIN") return false;
        this.#failed(bytes);
      }
    }
    return true;
  }

  #writeInBackground(): void {
    const bytes = this.#next(Number.POSITIVE_INFINITY);
    if (bytes === undefined) return;
    write(1, bytes, (error, count) => {
      if (this.#isFinished) return;
      if (error === null) this.#written(bytes, count);
      else this.#failed(bytes);
      this.#writeInBackground();
    });
  }

  /**
   * Lines go to a pipe one at a time, because only a short write cannot be interleaved with those
   * of other processes.
   */
  #next(linesMax: number): Buffer | undefined {
    if (this.#current !== undefined || this.#queue.size === 0) return this.#current;
    const lines: Buffer[] = [];
    for (const line of this.#queue) {
      this.#remove(line);
      if (lines.push(line) === linesMax) break;
    }
    this.#current = Buffer.concat(lines);
    return this.#current;
  }

  #written(bytes: Buffer, count: number): void {
    if (count === bytes.length && this.#queue.size === 0 && this.#reported < this.#dropped) {
      // `#current` is still set, so the report only joins the queue.
      this.#onResumed(this.#dropped - this.#reported);
      this.#reported = this.#dropped;
    }
    this.#current = count < bytes.length ? bytes.subarray(count) : undefined;
  }

  /** The reader has gone, or the disk is full. */
  #failed(bytes: Buffer): void {
    for (const byte of bytes) if (byte === 0x0a) this.#dropped++;
    this.#current = undefined;
  }

  #remove(line: Buffer): void {
    this.#queue.delete(line);
    this.#queuedBytes -= line.length;
  }
}

/**
 * Node.js makes a terminal blocking, and any process that shares a pipe can make the pipe blocking
 * at any time. There is no public function that undoes it. A file has no handle.
 */
function unblock(stream: NodeJS.WriteStream): void {
  if (process.platform === "win32") return;
  (
    stream as { readonly _handle?: { setBlocking?(isBlocking: boolean): void } }
  )._handle?.setBlocking?.(false);
}

/**
 * Only another process can end one that is stuck in a write. Otherwise a node that has stopped
 * would never be restarted.
 */
function killUnlessExited(withinMs: number): void {
  const program = `
    process.stdin.on("close", () => process.exit()).resume();
    setTimeout(() => process.ppid === ${process.pid} && process.kill(${process.pid}, "SIGKILL"), ${withinMs});`;
  try {
    const env = { LD_LIBRARY_PATH: process.env["LD_LIBRARY_PATH"] };
    const killer = spawn(process.execPath, ["--eval", program], {
      cwd: "/",
      env,
      stdio: ["pipe", "ignore", "ignore"],
    });
    killer.on("error", () => undefined);
  } catch {
    // The exit goes ahead without it.
  }
}

function sleep(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}
