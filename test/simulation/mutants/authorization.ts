import type { Mutant } from "./mutant.ts";

/** A mutant that repeats its mistake here can be caught only by its effects. */
const model = "test/src/machine/naive-identity.ts";

export const authorizationMutants: readonly Mutant[] = [
  {
    name: "break-needs-no-permission",
    why: "Any principal can break a lock.",
    caughtBy: "test/src/machine/access/oracle.test.ts",
    edits: [
      {
        file: "src/machine/commands/lock-commands.ts",
        find: 'one("lock", "break", name)',
        replace: "[]",
      },
    ],
  },
  {
    name: "otherwise-branch-needs-no-permission",
    why: "The writes in a transaction's `otherwise` branch are not authorized.",
    caughtBy: "test/src/machine/access/oracle.test.ts",
    edits: [
      {
        file: "src/machine/commands/transaction.ts",
        find: "[...body.writes, ...body.otherwise].flatMap(writePermissions)",
        replace: "body.writes.flatMap(writePermissions)",
      },
    ],
  },
  {
    name: "approval-authorized-on-the-wrong-key",
    why: "Permission for a staged key is enough to write its target.",
    caughtBy: "test/src/machine/access/oracle.test.ts",
    edits: [
      {
        file: "src/machine/commands/change-request-commands.ts",
        find: "putPermissions(key)",
        replace: "putPermissions(stagedRoot + key)",
      },
      { file: model, find: "] : putsOf(key)", replace: "] : putsOf(staged)" },
    ],
  },
  {
    name: "purge-authorized-on-the-wrong-key",
    why: "Permission for one key erases the past of any other.",
    caughtBy: "test/src/machine/access/oracle.test.ts",
    edits: [
      {
        file: "src/machine/commands/history-commands.ts",
        find: "purgePermissions(key)",
        replace: 'purgePermissions("a")',
      },
      {
        file: model,
        find: 'onKey("manage", body.key), onKey("read", body.key)',
        replace: 'onKey("manage", "a"), onKey("read", "a")',
      },
    ],
  },
  {
    name: "job-deleted-without-permission",
    why: "Any principal can delete a job.",
    caughtBy: "test/src/machine/access/oracle.test.ts",
    edits: [
      {
        file: "src/machine/commands/job-controls.ts",
        find: "apply: jobDelete",
        replace: "apply: jobDelete, ...{ permissions: () => [] }",
      },
      {
        file: model,
        find: 'case "jobRetry": case "jobDelete":',
        replace: 'case "jobDelete": return []; case "jobRetry":',
      },
    ],
  },
  {
    name: "exact-permission-opens-a-prefix",
    why: "Permission for one key lists every key with that prefix.",
    caughtBy: "test/src/machine/access/oracle.test.ts",
    edits: [
      {
        file: "src/machine/identity/authorize.ts",
        find: 'found.push("exact" in grant ? { exact: grant.exact } : { prefix: grant.prefix });',
        replace: "found.push({ prefix: nameOfScope(grant) });",
      },
    ],
  },
  {
    name: "apply-does-not-authorize",
    why: "A permission that is revoked while the command is in flight still applies.",
    caughtBy: "test/src/machine/access/oracle.test.ts",
    edits: [
      {
        file: "src/machine/apply.ts",
        find: "if (!authorized.ok) return executeOnce(draft, command, authorized);",
        replace: "if (!authorized.ok) return executeOnce(draft, command, undefined);",
      },
    ],
  },
  {
    name: "history-needs-no-permission",
    why: "Any principal can read a key's history.",
    caughtBy: "test/src/machine/access/oracle.test.ts",
    edits: [
      {
        file: "src/machine/identity/permissions.ts",
        find: 'case "configHistory":',
        replace: 'case "configHistory": if (query.kind !== "config") return nothing;',
      },
    ],
  },
  {
    name: "any-principal-owns-a-lease",
    why: "Any principal that knows a lease id can revoke the lease.",
    caughtBy: "test/src/machine/access/oracle.test.ts",
    edits: [
      {
        file: "src/machine/identity/authorize.ts",
        find: "return principal === null || lease.principal === principal;",
        replace: 'return principal === null || lease.principal !== "";',
      },
    ],
  },
  {
    name: "lease-deletes-without-permission",
    why: "A principal without delete permission deletes a key by attaching a lease.",
    caughtBy: "test/src/machine/access/oracle.test.ts",
    edits: [
      {
        file: "src/machine/commands/config-commands.ts",
        find: 'verb: "delete", exact: key',
        replace: 'verb: "write", exact: key',
      },
    ],
  },
  {
    name: "guard-needs-no-permission",
    why: "A guarded write reveals the fencing token of a lock that the caller cannot read.",
    caughtBy: "test/src/machine/access/oracle.test.ts",
    edits: [
      {
        file: "src/machine/identity/permissions.ts",
        find: '[...required, ...one("lock", "read", guard.name)]',
        replace: "required",
      },
    ],
  },
  {
    name: "challenge-redeemed-twice",
    why: "A recorded peer request can be replayed.",
    caughtBy: "test/src/transport/authentication.test.ts",
    edits: [
      {
        file: "src/transport/authentication.ts",
        find: "if (nowMs - issuedMs > challengeMsMax || this.#redeemed.has(challenge)) return false;",
        replace: "if (nowMs - issuedMs > challengeMsMax) return false;",
      },
    ],
  },
  {
    name: "approved-by-its-author",
    why: "The author of a change can approve it.",
    caughtBy: "test/src/machine/approvals.test.ts",
    edits: [
      {
        file: "src/machine/config/change-requests.ts",
        find: "return principalOf(review.proposer) !== principalOf(review.decidedBy);",
        replace: "return true;",
      },
    ],
  },
];
