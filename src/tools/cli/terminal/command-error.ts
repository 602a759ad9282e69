/** The one way in which a command fails: it throws a CommandError, which `Command.run` prints. */
import type { Result } from "../../../core/base/result.ts";
import { type Exit, exitCodes, exitOf } from "./exit-codes.ts";
import { type Failure, failureText } from "./failure.ts";
import { fitted, say, styled } from "./messages.ts";
import { printable } from "./text.ts";

const brand: unique symbol = Symbol.for("keyhold.CommandError");

export class CommandError extends Error {
  readonly [brand] = true;
  readonly exitCode: number;
  /** Advice, on a line of its own after the message. */
  hint: string | undefined;
  #isPrinted = false;

  /** The bundle has two copies of this class, and each must know the errors of the other. */
  static override [Symbol.hasInstance](value: unknown): value is CommandError {
    return brand in Object(value);
  }

  /** An empty `message` prints nothing, for a command that has already said why it stops. */
  constructor(exit: Exit | number, message: string, hint?: string) {
    super(message);
    this.exitCode = typeof exit === "number" ? exit : exitCodes[exit];
    this.hint = hint;
  }

  /**
   * Prints the error, unless it has been printed. A command calls this only for an error that it
   * survives, or that must appear before the command has finished its output or its cleanup.
   */
  print(): this {
    if (this.#isPrinted || this.message === "") return this;
    this.#isPrinted = true;
    const label = "keyhold:";
    const text = fitted(`${label} ${printable(this.message)}`);
    console.error(styled(process.stderr, "red", label) + text.slice(label.length));
    if (this.hint !== undefined) say(this.hint);
    return this;
  }
}

/** Throws a CommandError. */
export function fail(exit: Exit | number, message: string, hint?: string): never {
  throw new CommandError(exit, message, hint);
}

/** Converts an SDK error about `subject`. `advice` replaces the usual advice for its code. */
export function errorOf(subject: string, error: Failure, advice?: string): CommandError {
  return new CommandError(exitOf(error.code), failureText(subject, error, advice));
}

/** Throws what `errorOf` returns. */
export function failWith(subject: string, error: Failure, advice?: string): never {
  throw errorOf(subject, error, advice);
}

/** Returns the value of an SDK call, or fails with its error about `subject`. */
export function must<Value>(subject: string, result: Result<Value, Failure>): Value {
  return result.ok ? result.value : failWith(subject, result.error);
}

/** Returns the value of a parser, or fails with a usage error. */
export function valid<Value>(result: Result<Value, string>): Value {
  return result.ok ? result.value : fail("usage", result.error);
}

/** For a `catch` that handles a CommandError. It throws any other error again. */
export function expected(error: unknown): CommandError {
  if (error instanceof CommandError) return error;
  throw error;
}
