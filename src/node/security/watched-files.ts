import { messageOf } from "../../core/base/assert.ts";
import { err, type Result } from "../../core/base/result.ts";
import { type FileCalls, inProcess, readWithMode } from "../system/files.ts";

export type WatchedOptions<Value> = {
  readonly paths: readonly string[];
  /** Whether to reject a file that all users can access. */
  readonly isSecret?: boolean;
  /** Receives the contents in the order of `paths`. */
  readonly parse: (
    texts: readonly string[],
  ) => Result<Value, string> | Promise<Result<Value, string>>;
  /**
   * Returns an error if a reloaded value must not replace the current one. It is not called for the
   * initial value.
   */
  readonly validate?: (value: Value) => string | undefined | Promise<string | undefined>;
  readonly onReplaced: (value: Value) => void;
  /**
   * The new contents are invalid, and the old value stays in use. Polling reports the same contents
   * only once.
   */
  readonly onRejected: (why: string) => void;
};

/** Slow polling is enough, because certificates are replaced days before they expire. */
const pollMs = 5_000;

/**
 * A value parsed from files, and reloaded when they change. It polls and compares contents, because
 * orchestrators replace a directory by swapping a symbolic link, which `fs.watch` does not report.
 */
export class WatchedFiles<Value> {
  readonly #options: WatchedOptions<Value>;
  readonly #listeners: ((value: Value) => void)[] = [];
  readonly #timer: NodeJS.Timeout;
  #current: Value;
  #reloading = Promise.resolve();
  #isPolling = false;
  #currentText: string;
  /**
   * Invalid contents from the last poll. They are reported only if seen twice, because some files
   * may not be written yet.
   */
  #invalidText: string | undefined;
  /**
   * Invalid contents that were reported. They are still rechecked, because a certificate may become
   * valid later.
   */
  #reportedText: string | undefined;

  private constructor(
    options: WatchedOptions<Value>,
    { value, text }: { readonly value: Value; readonly text: string },
  ) {
    this.#options = options;
    this.#current = value;
    this.#currentText = text;
    this.#timer = setInterval(() => void this.#poll(), pollMs).unref();
  }

  static async open<Value>(
    options: WatchedOptions<Value>,
  ): Promise<Result<WatchedFiles<Value>, string>> {
    // A start has nothing else to do, so it may wait, for example for a FIFO.
    const texts = await read(options, inProcess);
    if (!texts.ok) return texts;
    const parsed = await options.parse(texts.value);
    if (!parsed.ok) return err(`${options.paths.join(", ")}: ${parsed.error}`);
    return {
      ok: true,
      value: new WatchedFiles(options, { value: parsed.value, text: textOf(texts.value) }),
    };
  }

  get current(): Value {
    return this.#current;
  }

  onChange(listener: (value: Value) => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Reloads now. Invalid contents are reported immediately, because an operator is waiting for the
   * result.
   */
  reload(): Promise<void> {
    return this.#enqueue(true);
  }

  close(): void {
    clearInterval(this.#timer);
  }

  async #poll(): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    await this.#enqueue(false);
    this.#isPolling = false;
  }

  /** One at a time, so that a slow check of older contents cannot replace newer ones. */
  #enqueue(isRequested: boolean): Promise<void> {
    const reload = () => this.#check(isRequested);
    this.#reloading = this.#reloading.then(reload, reload);
    return this.#reloading;
  }

  async #check(isRequested: boolean): Promise<void> {
    const texts = await read(this.#options);
    const text = texts.ok ? textOf(texts.value) : texts.error;
    if (text === this.#currentText) return;
    const parsed = texts.ok ? await this.#acceptable(texts.value) : texts;
    if (!parsed.ok) {
      const shouldReport =
        isRequested || (this.#invalidText === text && this.#reportedText !== text);
      this.#invalidText = text;
      if (shouldReport) {
        this.#reportedText = text;
        this.#options.onRejected(parsed.error);
      }
      return;
    }
    this.#currentText = text;
    this.#current = parsed.value;
    this.#options.onReplaced(parsed.value);
    for (const listener of this.#listeners) listener(parsed.value);
  }

  async #acceptable(texts: readonly string[]): Promise<Result<Value, string>> {
    const parsed = await this.#options.parse(texts);
    const why = parsed.ok ? await this.#options.validate?.(parsed.value) : undefined;
    return why === undefined ? parsed : err(why);
  }
}

async function read(
  { paths, isSecret }: Pick<WatchedOptions<unknown>, "paths" | "isSecret">,
  through?: FileCalls,
): Promise<Result<readonly string[], string>> {
  try {
    const files = await Promise.all(paths.map((path) => readWithMode(path, through)));
    const open =
      isSecret && process.platform !== "win32"
        ? paths[files.findIndex(({ mode }) => mode & 0o007)]
        : undefined;
    if (open !== undefined)
      return err(`${open}: the file is accessible to all users; run chmod o-rwx ${open}`);
    return { ok: true, value: files.map(({ text }) => text) };
  } catch (error) {
    return err(messageOf(error));
  }
}

function textOf(texts: readonly string[]): string {
  return texts.join("\0");
}
