/**
 * This file lists holes to make in who may do what. The first three are those that etcd had in 2026; each is found by what is told or changed.
 */
import { edit, type Mutant, type Suite } from "./mutant.ts";

const oracle: Suite = { file: "test/machine/access/oracle.test.ts", seeded: true };
const touches = "src/machine/identity/touches";
const authorize = "src/machine/identity/authorize";

/** Found by random attempts under random roles. */
export const accessMutants: readonly Mutant[] = [
  {
    name: "operation-without-a-right",
    why: "one of the ways to a thing asks for no right",
    edits: [edit(touches, 'return one("lock", "break", body.name);', "return nothing;")],
    suite: oracle,
  },
  {
    name: "nested-write-without-a-right",
    why: "what a transaction does when its conditions do not hold is not asked about",
    edits: [edit(touches, "[...body.writes, ...body.otherwise].flatMap(writeTouches)", "body.writes.flatMap(writeTouches)")],
    suite: oracle,
  },
  {
    name: "schema-tells-of-hidden-values",
    why: "whoever sets a schema is told what is wrong with values that it may not read",
    edits: [edit(touches, "return prefix === undefined ? touches :", "return prefix !== undefined ? touches :")],
    suite: oracle,
  },
  {
    name: "right-to-one-name-opens-a-range",
    why: "a list shows all that begins like the one name that may be read",
    edits: [
      edit(
        authorize,
        'found.push("exact" in grant ? { exact: grant.exact } : { prefix: grant.prefix });',
        "found.push({ prefix: nameOfScope(grant) });",
      ),
    ],
    suite: oracle,
  },
  {
    name: "rights-not-asked-in-apply",
    why: "a right that goes while the command is on its way still counts",
    edits: [
      edit(
        "src/machine/apply",
        "if (!authorized.ok) return answerOnce(draft, command, authorized);",
        "if (!authorized.ok) return answerOnce(draft, command, undefined);",
      ),
    ],
    suite: oracle,
  },
  {
    name: "history-without-a-right",
    why: "the versions that a key had are shown to who may not read it",
    edits: [edit(touches, 'case "configHistory":', 'case "configHistory": if (query.kind !== "config") return nothing;')],
    suite: oracle,
  },
  {
    name: "health-key-without-a-right",
    why: "a rollout tells what a key says that its author may not read",
    edits: [edit(touches, 'one("config", "read", healthKey)', "nothing")],
    suite: oracle,
  },
  {
    name: "only-the-first-lock-asked-about",
    why: "the right to one lock takes others along",
    edits: [edit(touches, "body.names.flatMap(", "body.names.slice(0, 1).flatMap(")],
    suite: oracle,
  },
  {
    name: "guard-without-a-right",
    why: "a write tells the fence of a lock that its author may not read",
    edits: [edit(touches, '[...touches, ...one("lock", "read", guard.name)]', "touches")],
    suite: oracle,
  },
  {
    name: "lease-of-anybody",
    why: "who knows the id of a lease may end it, and so the locks of others",
    edits: [
      edit(
        authorize,
        "return principal === null || lease.principal === principal;",
        'return principal === null || lease.principal !== "";',
      ),
    ],
    suite: oracle,
  },
  {
    name: "lease-tells-hidden-names",
    why: "a lease that is shown names keys that its reader has no right to",
    edits: [edit("src/machine/reads/views", 'mayKnow(rights, "config", holding.key)', "holding.key.length > 0")],
    suite: oracle,
  },
  {
    name: "key-ended-without-delete",
    why: "who may only write a key ends it with a lease of its own",
    edits: [edit("src/machine/commands/config-commands", 'verb: "delete", exact: key', 'verb: "write", exact: key')],
    suite: oracle,
  },
  {
    name: "policy-counts-hidden-keys",
    why: "who may read one name is told how much there is under all that begin like it",
    edits: [
      edit(
        "src/machine/reads/answer",
        'covers(rights, { kind: "config", verb: "read", prefix })',
        'covers(rights, { kind: "config", verb: "read", exact: prefix })',
      ),
    ],
    suite: oracle,
  },
  {
    name: "tied-key-taken-over",
    why: "a key can be tied to the lease of another, and ends with it",
    edits: [
      edit(
        "src/machine/leases/due",
        "return lease === undefined || !mayUseLease(rights, lease) ? undefined : lease;",
        "return rights.principal === undefined ? undefined : lease;",
      ),
    ],
    suite: oracle,
  },
];
