/**
 * This file uses files while they may be replaced: it looks at them every few seconds, and when asked to, and takes what they hold now if
 * that is right. It compares contents: orchestrators replace folders by links, of which nobody is notified.
 */

import { readFile } from "node:fs/promises";
import { messageOf } from "../base/error-message.ts";
import { err, type Result } from "../base/result.ts";

/** Which files, and what they mean. */
export type WatchedOptions<Value> = {
  readonly paths: readonly string[];
  /** The meaning of their contents, in the order of `paths`, or a sentence about what is wrong. */
  readonly parse: (texts: readonly string[]) => Result<Value, string> | Promise<Result<Value, string>>;
  /** Why a value may not take the place of the one that is in use; undefined when it may. */
  readonly validate?: (value: Value) => string | undefined;
  /** New contents are in use. */
  readonly onReplaced: (value: Value) => void;
  /** New contents are wrong; the old value stays in use. Called once for the same contents. */
  readonly onRejected: (why: string) => void;
};

/** Milliseconds between two looks: certificates are replaced days before they end. */
const lookMs = 5_000;

/** The value of some files, from `open` to `close`. */
export class WatchedFiles<Value> {
  readonly #options: WatchedOptions<Value>;
  readonly #listeners: ((value: Value) => void)[] = [];
  readonly #timer: NodeJS.Timeout;
  #current: Value;
  #reloading = Promise.resolve();
  /** The contents that are in use. */
  #taken: string;
  /** Contents that were wrong when they were last seen: perhaps only some of the files are written yet. */
  #doubtful: string | undefined;
  /** Contents that were reported as wrong. They may become right: a certificate may be valid from tomorrow on. */
  #refused: string | undefined;

  private constructor(options: WatchedOptions<Value>, { value, text }: { readonly value: Value; readonly text: string }) {
    this.#options = options;
    this.#current = value;
    this.#taken = text;
    this.#timer = setInterval(() => void this.#look(false), lookMs).unref();
  }

  /** Resolves with the files in use, or with why they cannot be used. */
  static async open<Value>(options: WatchedOptions<Value>): Promise<Result<WatchedFiles<Value>, string>> {
    const texts = await read(options.paths);
    if (!texts.ok) return texts;
    const parsed = await options.parse(texts.value);
    if (!parsed.ok) return err(`${options.paths.join(", ")}: ${parsed.error}`);
    return { ok: true, value: new WatchedFiles(options, { value: parsed.value, text: textOf(texts.value) }) };
  }

  get current(): Value {
    return this.#current;
  }

  /** Calls `listener` with each value that takes the place of another. */
  onChange(listener: (value: Value) => void): void {
    this.#listeners.push(listener);
  }

  /** Looks at the files now. Settles when that is done; wrong ones are reported at once, for somebody waits for it. */
  reload(): Promise<void> {
    return this.#look(true);
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** One at a time, so that a slow check of older contents cannot replace newer ones. */
  #look(isAsked: boolean): Promise<void> {
    const reload = () => this.#reload(isAsked);
    this.#reloading = this.#reloading.then(reload, reload);
    return this.#reloading;
  }

  async #reload(isAsked: boolean): Promise<void> {
    const texts = await read(this.#options.paths);
    const text = texts.ok ? textOf(texts.value) : texts.error;
    if (text === this.#taken) return;
    const parsed = texts.ok ? await this.#acceptable(texts.value) : texts;
    if (!parsed.ok) {
      const isToldNow = isAsked || (this.#doubtful === text && this.#refused !== text);
      this.#doubtful = text;
      if (isToldNow) {
        this.#refused = text;
        this.#options.onRejected(parsed.error);
      }
      return;
    }
    this.#taken = text;
    this.#current = parsed.value;
    this.#options.onReplaced(parsed.value);
    for (const listener of this.#listeners) listener(parsed.value);
  }

  async #acceptable(texts: readonly string[]): Promise<Result<Value, string>> {
    const parsed = await this.#options.parse(texts);
    const why = parsed.ok ? this.#options.validate?.(parsed.value) : undefined;
    return why === undefined ? parsed : err(why);
  }
}

async function read(paths: readonly string[]): Promise<Result<readonly string[], string>> {
  try {
    return { ok: true, value: await Promise.all(paths.map((path) => readFile(path, "utf8"))) };
  } catch (error) {
    return err(messageOf(error));
  }
}

function textOf(texts: readonly string[]): string {
  return texts.join("\0");
}
