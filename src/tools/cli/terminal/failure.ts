/** Puts the errors of the SDK into words, with advice for a user of the CLI. */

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

/** The message for an error about `subject`. */
export function failureText(subject: string, error: Failure, hint?: string): string {
  const what = isFromPeerPort(error)
    ? "the endpoint is a node's peer port; use its API port, which is 7001 by default"
    : detailOf(error);
  const help = hint ?? error.hint ?? hintFor(error);
  return `${subject}: ${what} (${error.code})${help ? `; ${help}` : ""}`;
}
