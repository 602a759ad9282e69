import { createInterface } from "node:readline";
import { styleText } from "node:util";
import { type Exit, exitOf } from "./exit-codes.ts";
import { plural, printable, wrapMessage } from "./text.ts";

/**
 * Whether to use color and animation on `stream`: it is a terminal, and the user has not opted out
 * (https://no-color.org).
 */
export function supportsColor(stream: NodeJS.WriteStream): boolean {
  return (
    stream.isTTY === true &&
    (process.env["NO_COLOR"] ?? "") === "" &&
    process.env["TERM"] !== "dumb"
  );
}

/** Styles `text` if `stream` supports color. */
export function styled(
  stream: NodeJS.WriteStream,
  format: Parameters<typeof styleText>[0],
  text: string,
): string {
  // By itself, Node.js would check stdout whatever the stream is, and obey an empty NO_COLOR.
  return supportsColor(stream) && stream.hasColors({ ...process.env, NO_COLOR: undefined })
    ? styleText(format, text, { validateStream: false })
    : text;
}

/** Wraps one line for stderr, if that is a terminal. One whose size was never set has 0 columns. */
export function fitted(line: string): string {
  const { isTTY, columns } = process.stderr;
  return isTTY && columns > 0 ? wrapMessage(line, columns).join("\n") : line;
}

/**
 * Writes a message to stderr. In a pipe or a file, each argument is exactly one line, whatever
 * characters it contains.
 */
export function say(...lines: readonly string[]): void {
  console.error(lines.map(printable).map(fitted).join("\n"));
}

/** Prints an error like `say`, and returns `exit`. */
export function fail(exit: Exit, message: string): Exit {
  const label = "keyhold:";
  const text = fitted(`${label} ${printable(message)}`);
  console.error(styled(process.stderr, "red", label) + text.slice(label.length));
  return exit;
}

/** An error that the SDK returned. */
export type Failure = {
  readonly code: string;
  readonly subcode?: string;
  readonly detail?: string;
  readonly title?: string;
  /** Advice that the CLI has added, in place of the one for the code. */
  readonly hint?: string;
};

/** Hints for errors whose own message does not say what to do. */
const hints: Readonly<Record<string, string>> = {
  unreachable:
    "start a local cluster with `keyhold dev`, or select yours with --endpoints, KEYHOLD_ENDPOINTS or --context",
  no_leader: "a quorum of voters must be running; see `keyhold doctor`",
  revision_mismatch: "read it again, then retry with its current revision",
  outcome_unknown: "the write may have been applied, so check before you retry",
  precondition_required:
    "pass --if-revision, or for a new key use `put --create` or `txn --if-absent`",
  approval_required:
    "a principal other than the proposer must approve, which requires authentication; see `keyhold request --help`",
  quota_exceeded:
    "delete unused keys, but finish any rollback first; `keyhold status` shows storage use",
  lock_held: "wait for it with --wait 1m, or inspect it with `keyhold lock show`",
  not_caught_up: "retry when the node has caught up; `keyhold status` shows its lag",
  instance_unknown: "start the node and retry; `keyhold status` shows whether it is reachable",
  unauthenticated:
    "pass a token or @FILE with --token, KEYHOLD_TOKEN or `keyhold context set --token`, or run `keyhold login`; for a context's token, unset KEYHOLD_ENDPOINTS or set KEYHOLD_CONTEXT=NAME; an administrator can create a token with `keyhold token create`; the initial token is in the file admin-token in one node's data directory",
  permission_denied: "`keyhold whoami` lists your permissions",
  compacted: "`keyhold status -o json` shows the oldest available revision as compactRevision",
  not_found:
    "remove any extra path, such as /ui, from the endpoint; otherwise the node and the CLI may be different versions",
  method_not_allowed: "the node and the CLI may be different versions",
  bad_response: "check that the endpoint is a Keyhold node",
};

/** Hints for errors that share their code with others. */
const hintsBySubcode: Readonly<Record<string, string>> = {
  comment_required: "add a comment with -m",
  rules_omitted: "to remove a rule on purpose, use `keyhold policy update --remove RULE`",
  identity_changed: "another administrator has just changed it; review that, and try again",
  history_too_short:
    "`keyhold history KEY` lists the versions that remain; `--restore` rolls back a single key",
  history_at_risk: "`keyhold snapshot save` keeps a copy of those versions",
  needs_parts: "on the command line, pass --in-parts, which is not atomic",
  purged: "`keyhold history KEY` shows who purged it",
  empty_at_time: "to delete a prefix on purpose, use `keyhold del --prefix`",
  certificate_rejected: "pass the CA that signed the node's certificate with --ca",
  handshake_failed: "if the node runs without TLS, use http:// instead of https://",
  not_current: "`keyhold status` shows whether the nodes are reachable and have a quorum",
};

/** Another CA would not help with these. Only an error's detail has the code from TLS. */
function certificateHint({ subcode, detail = "" }: Failure): string | undefined {
  if (detail.includes("client certificate was rejected: CERT_HAS_EXPIRED"))
    return "renew your client certificate (KEYHOLD_CERT_FILE), or its CA if that has expired";
  if (subcode !== "certificate_rejected") return undefined;
  if (detail.includes("CERT_HAS_EXPIRED"))
    return "renew the node's certificate, or its CA if that has expired; the node needs no restart";
  if (detail.includes("CERT_NOT_YET_VALID"))
    return "the node's certificate or its CA is not valid yet; check this machine's clock";
  if (detail.includes("ERR_TLS_CERT_ALTNAME_INVALID"))
    return "use a host name or address that the node's certificate has";
  return undefined;
}

function hintFor(error: Failure): string | undefined {
  // The token is valid, so another one is not the answer. The detail says what to do.
  if (error.code === "unauthenticated" && "principal" in error) return undefined;
  if (error.code === "unauthenticated" && /token (has )?expired/.test(error.detail ?? ""))
    return "an administrator can create a token with `keyhold token create`; after single sign-on, run `keyhold login`";
  if ("pending" in error) return "`keyhold request ls` lists the requests that wait";
  const { code, subcode = "" } = error;
  // The subcode of `unreachable` may be the code with which another node has responded.
  const isResponse = code === "unreachable" && subcode !== "" && subcode !== "tls_failed";
  return certificateHint(error) ?? hintsBySubcode[subcode] ?? hints[isResponse ? subcode : code];
}

/** Such an error advises the operator of another node, and would mislead a client. */
function isFromPeerPort(error: Failure): boolean {
  return "protocolVersion" in error || ["certificate_refused", "tls_required"].includes(error.code);
}

/** The node's advice about a token is for a caller that writes its own HTTP requests. */
function detailOf({ code, detail, title }: Failure): string {
  if (code === "unauthenticated" && detail?.includes("Authorization: Bearer"))
    return "The token is missing, malformed or revoked. If a JWT was rejected, the node's log has the reason.";
  return detail ?? title ?? "failed";
}

/** Prints an SDK error about `subject`, with a hint, and returns the matching exit code. */
export function failWith(subject: string, error: Failure, hint?: string): Exit {
  const what = isFromPeerPort(error)
    ? "the endpoint is a node's peer port; use its API port, which is 7001 by default"
    : detailOf(error);
  const help = hint ?? error.hint ?? hintFor(error);
  return fail(exitOf(error.code), `${subject}: ${what} (${error.code})${help ? `; ${help}` : ""}`);
}

/** Formats the examples that follow the flags in a subcommand's help. */
export function examples(...lines: readonly string[]): string {
  return `\n${lines.length === 1 ? "Example" : "Examples"}:\n${lines.map((line) => `  ${line}`).join("\n")}`;
}

/** Returns a function that updates a progress counter on a terminal, and does nothing elsewhere. */
export function showProgress(total: number): (done: number) => void {
  if (!supportsColor(process.stderr) || total < 20) return () => {};
  // The cursor returns to the start of the line, so that a message replaces the counter.
  return (done) => process.stderr.write(done === total ? "\r\u001b[K" : `\r${done} of ${total}\r`);
}

/**
 * Warns that a change in parts is not atomic, and returns a function that reports its progress at
 * most once a second.
 */
export function announceParts(resume: string, total?: number): (keys: number) => void {
  say(`This is not atomic: clients see the states in between. If it stops, resume with: ${resume}`);
  let reportedAtMs = Number.NEGATIVE_INFINITY;
  return (keys) => {
    if (performance.now() - reportedAtMs < 1_000) return;
    reportedAtMs = performance.now();
    say(
      total === undefined
        ? `${plural(keys, "key")} done`
        : `${keys} of ${plural(total, "key")} done`,
    );
  };
}

/** Ends the line on which a terminal has echoed `^C`. A shell does so only if the signal kills. */
export function endEchoedLine(signal: NodeJS.Signals): void {
  if (signal === "SIGINT" && process.stderr.isTTY) process.stderr.write("\n");
}

/** Asks a question on the terminal. Anything but a yes, including the end of input, is a no. */
export async function confirm(question: string): Promise<boolean> {
  process.stderr.write(`${fitted(`${printable(question)} [y/N]`)} `);
  // The terminal edits the line itself, so Ctrl-C stays a signal.
  const lines = createInterface({ input: process.stdin, terminal: false });
  const { value = "", done } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  // Unlike Enter, Ctrl-D does not end the line.
  if (done && process.stderr.isTTY) process.stderr.write("\n");
  return /^y(es)?$/i.test(String(value).trim());
}
