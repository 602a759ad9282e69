/**
 * This file writes what is for people, on stderr: one line that says what happened, and the way out. Data goes to stdout, by `output.ts`.
 */
import { styleText } from "node:util";
import { type Exit, exitOf } from "./exit-codes.ts";
import { printable } from "./text.ts";

/** Whether colours and moving pictures fit `stream`: a terminal, whose user has not asked for neither (https://no-color.org). */
export function isColoured(stream: NodeJS.WriteStream): boolean {
  return stream.isTTY === true && (process.env["NO_COLOR"] ?? "") === "" && process.env["TERM"] !== "dumb";
}

/** `text` in a colour or weight, where `stream` shows them. */
export function styled(stream: NodeJS.WriteStream, format: Parameters<typeof styleText>[0], text: string): string {
  return isColoured(stream) ? styleText(format, text) : text;
}

/** Tells people how it goes on. */
export function say(message: string): void {
  console.error(printable(message));
}

/** Says in one line why the verb ends, and returns how. */
export function fail(exit: Exit, message: string): Exit {
  console.error(`${styled(process.stderr, "red", "keyhold:")} ${printable(message)}`);
  return exit;
}

/** An error that the SDK returned. */
export type Failure = { readonly code: string; readonly detail?: string; readonly title?: string };

/** What helps after an error, where the error itself does not say it. */
const wayOut: Readonly<Record<string, string>> = {
  unreachable: "start a cluster (keyhold dev), or name yours: --endpoints, KEYHOLD_ENDPOINTS, --context",
  no_leader: "a majority of the nodes must be up; see keyhold status",
  revision_mismatch: "read it again, and decide anew",
  outcome_unknown: "it may have been written: read before you write again",
  precondition_required: "--if-revision says it; for a new key, put has --create and txn --if-absent",
  approval_required: "keyhold staged approve takes the token of another principal, and nodes that ask for tokens",
  quota_exceeded: "delete what is not needed; see keyhold status",
  lock_held: "wait for it with --wait 1m, or see keyhold lock show",
  not_caught_up: "wait and try again; keyhold status shows how far it is",
  instance_unknown: "start the node and try again; keyhold status shows whether it answers",
  unauthenticated:
    "name a token, or @ and its file: --token, KEYHOLD_TOKEN, or keyhold context set --token; the first one is in the data folder of a node",
  permission_denied: "keyhold whoami shows what you may do",
  compacted: "the oldest revision that is kept is shown by keyhold status -o json (compactRevision)",
  not_found: "the node is older or newer than this command",
  method_not_allowed: "the node is older or newer than this command",
  bad_response: "is the endpoint a Keyhold node?",
};

/** The same for errors that share their code with others, and are known by words of their detail. */
const wayOutByWords = [
  ["certificate is refused", "name the CA that signed it: --ca"],
  ["certificate verification failed", "name the CA that signed it: --ca"],
  ["requires a comment on every write", "give one with -m"],
  // The wording of nodes older than 0.2.0.
  ["asks each write for a comment", "give one with -m"],
] as const;

/** Says in one line what went wrong with `subject`, and returns how the verb ends. */
export function failWith(subject: string, error: Failure): Exit {
  const what = error.detail ?? error.title ?? "failed";
  const help = wayOutByWords.find(([words]) => what.includes(words))?.[1] ?? wayOut[error.code];
  return fail(exitOf(error.code), `${subject}: ${what} (${error.code})${help === undefined ? "" : `; ${help}`}`);
}

/** What stands under the flags in the help of a verb: how it is used. */
export function examples(...lines: readonly string[]): string {
  return `\n${lines.length === 1 ? "Example" : "Examples"}:\n${lines.map((line) => `  ${line}`).join("\n")}`;
}

/** Shows on a terminal how many of `total` things are done; elsewhere nothing. Call it with each new count. */
export function showProgress(total: number): (done: number) => void {
  if (!isColoured(process.stderr) || total < 20) return () => {};
  return (done) => process.stderr.write(done === total ? "\r\u001b[K" : `\r${done} of ${total}`);
}
