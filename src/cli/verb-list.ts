/**
 * This file lists the verbs of `keyhold`, in the order of its help. What a verb does, and its flags, are in a file that is imported only when
 * it is asked for: that is what makes a simple verb start at once.
 */
import type { Verb } from "./verb.ts";

const verbsOf = (group: string, verbs: readonly Omit<Verb, "group">[]) => verbs.map((verb) => ({ ...verb, group }));

/** All verbs. */
export const verbs: readonly Verb[] = [
  ...verbsOf("Config:", [
    { name: "get", summary: "print the value of a key", load: () => import("./verbs/get.ts") },
    { name: "put", aliases: ["set"], summary: "set the value of a key", load: () => import("./verbs/put.ts") },
    { name: "patch", summary: "update part of a JSON value", load: () => import("./verbs/patch.ts") },
    { name: "txn", summary: "write several keys in one conditional transaction", load: () => import("./verbs/txn.ts") },
    { name: "add", summary: "add to a counter atomically", load: () => import("./verbs/add.ts") },
    { name: "del", aliases: ["rm"], summary: "delete keys", load: () => import("./verbs/del.ts") },
    { name: "cp", summary: "copy a key or a prefix", load: () => import("./verbs/copy.ts") },
    { name: "mv", summary: "rename a key or a prefix", load: () => import("./verbs/copy.ts") },
    { name: "ls", summary: "list keys and their values", load: () => import("./verbs/ls.ts") },
    { name: "history", summary: "list, compare or restore the versions of keys", load: () => import("./verbs/history.ts") },
    { name: "rollback", summary: "roll a prefix back to an earlier revision or time", load: () => import("./verbs/rollback.ts") },
    { name: "rollout", summary: "roll out a new value gradually", load: () => import("./verbs/rollout.ts") },
    { name: "staged", summary: "propose, approve or reject changes", load: () => import("./verbs/staged.ts") },
    { name: "watch", summary: "stream changes as they are committed", load: () => import("./verbs/watch.ts") },
    { name: "edit", summary: "edit a value in your editor", load: () => import("./verbs/edit.ts") },
    { name: "export", summary: "export keys as YAML", load: () => import("./verbs/export.ts") },
    { name: "diff", summary: "compare a file with the stored keys", load: () => import("./verbs/diff.ts") },
    { name: "apply", summary: "update keys to match a file", load: () => import("./verbs/apply.ts") },
    { name: "import", summary: "create missing keys from a file or from Redis", load: () => import("./verbs/import.ts") },
    { name: "schema", summary: "validate the values under a prefix with JSON Schema", load: () => import("./verbs/schema.ts") },
    { name: "policy", summary: "set write rules, quotas and retention for a prefix", load: () => import("./verbs/policy.ts") },
    { name: "bridge", summary: "mirror keys into Redis", load: () => import("./verbs/bridge.ts") },
  ]),
  ...verbsOf("Coordination:", [
    { name: "lock", summary: "run a program under a lock, or inspect locks", load: () => import("./verbs/lock.ts") },
    { name: "elect", summary: "run a program as the elected leader, or show the leader", load: () => import("./verbs/elect.ts") },
    { name: "group", summary: "run a program as a group member, or list members", load: () => import("./verbs/group.ts") },
    { name: "barrier", summary: "wait until all parties have arrived", load: () => import("./verbs/barrier.ts") },
    { name: "env", summary: "run a program with keys as environment variables", load: () => import("./verbs/env.ts") },
    { name: "render", summary: "render a template to a file and keep it up to date", load: () => import("./verbs/render.ts") },
    { name: "lease", summary: "grant, renew, list and revoke leases", load: () => import("./verbs/lease.ts") },
  ]),
  ...verbsOf("Cluster:", [
    { name: "status", summary: "show each node's role, term, lag and storage use", load: () => import("./verbs/status.ts") },
    { name: "doctor", summary: "diagnose cluster problems and suggest fixes", load: () => import("./verbs/doctor.ts") },
    { name: "member", summary: "add, promote, replace and remove nodes", load: () => import("./verbs/member.ts") },
    { name: "transfer", summary: "transfer leadership to another node", load: () => import("./verbs/transfer.ts") },
    { name: "snapshot", summary: "back up the store, or restore it to a new cluster", load: () => import("./snapshot-verb.ts") },
    { name: "compact", summary: "discard history before a revision", load: () => import("./verbs/compact.ts") },
    {
      name: "context",
      summary: "save connection settings and switch between clusters",
      load: () => import("./verbs/context.ts"),
    },
  ]),
  ...verbsOf("Access control:", [
    { name: "whoami", summary: "show your principal, roles and permissions", load: () => import("./verbs/whoami.ts") },
    { name: "can", summary: "check whether you have a permission", load: () => import("./verbs/can.ts") },
    { name: "role", summary: "manage roles and their permissions", load: () => import("./verbs/role.ts") },
    { name: "principal", summary: "manage users and service accounts", load: () => import("./verbs/principal.ts") },
    { name: "token", summary: "create, list and revoke tokens", load: () => import("./verbs/token.ts") },
    { name: "audit", summary: "show the audit log", load: () => import("./verbs/audit.ts") },
  ]),
  ...verbsOf("Nodes:", [
    {
      name: "dev",
      summary: "run a local cluster for development",
      load: () => import("./dev-verb.ts"),
    },
    { name: "server", summary: "run one node of a cluster", load: () => import("./server-verb.ts") },
    {
      name: "certs",
      summary: "create TLS certificates for nodes and clients",
      load: () => import("./certs-verb.ts"),
    },
    { name: "recover", summary: "regain administrator access after losing all tokens", load: () => import("./recover-verb.ts") },
    { name: "config", summary: "validate or print a node's settings", load: () => import("./config-verb.ts") },
    { name: "completion", summary: "print a shell completion script", load: () => import("./completion-verb.ts") },
  ]),
];
