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

/** Writes a message to stderr. Each argument is exactly one line, whatever characters it contains. */
export function say(...lines: readonly string[]): void {
  console.error(lines.map(printable).join("\n"));
}

/** Says in one line why the verb ends, and returns how. */
export function fail(exit: Exit, message: string): Exit {
  console.error(`${styled(process.stderr, "red", "keyhold:")} ${printable(message)}`);
  return exit;
}

/** An error that the SDK returned. */
export type Failure = { readonly code: string; readonly detail?: string; readonly title?: string };

/** What helps after an error, where the error itself does not say it. */
const hints: Readonly<Record<string, string>> = {
  unreachable: "start a local cluster with `keyhold dev`, or select yours with --endpoints, KEYHOLD_ENDPOINTS or --context",
  no_leader: "a quorum of voters must be running; see `keyhold status`",
  revision_mismatch: "read the key again, then retry with its current revision",
  outcome_unknown: "the write may have been applied, so check before you retry",
  precondition_required: "pass --if-revision, or for a new key use `put --create` or `txn --if-absent`",
  approval_required: "use `keyhold staged`; approval requires authentication and a second principal",
  quota_exceeded: "delete unused keys; `keyhold status` shows storage use",
  lock_held: "wait for it with --wait 1m, or inspect it with `keyhold lock show`",
  not_caught_up: "retry when the node has caught up; `keyhold status` shows its lag",
  instance_unknown: "start the node and retry; `keyhold status` shows whether it is reachable",
  unauthenticated:
    "pass a token or @FILE with --token, KEYHOLD_TOKEN or `keyhold context set --token`; the initial token is in the file admin-token in one node's data directory",
  permission_denied: "`keyhold whoami` lists your permissions",
  compacted: "`keyhold status -o json` shows the oldest available revision as compactRevision",
  not_found: "the node and the CLI may be different versions",
  method_not_allowed: "the node and the CLI may be different versions",
  bad_response: "check that the endpoint is a Keyhold node",
};

/** Hints for errors that share their code with others. Each pattern also matches the wording of nodes older than 0.2.0. */
const hintsByDetail = [
  [/certificate (verification failed|is refused)/, "pass the CA that signed the node's certificate with --ca"],
  [/requires a comment on every write|asks each write for a comment/, "add a comment with -m"],
] as const;

/** Says in one line what went wrong with `subject`, and returns how the verb ends. */
export function failWith(subject: string, error: Failure): Exit {
  const what = error.detail ?? error.title ?? "failed";
  const help = hintsByDetail.find(([words]) => words.test(what))?.[1] ?? hints[error.code];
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
