/**
 * This file lists the verbs of `keyhold`, in the order of its help. What a verb does, and its flags, are in a file that is imported only when
 * it is asked for: that is what makes a simple verb start at once.
 */
import type { Verb } from "./verb.ts";

const verbsOf = (group: string, verbs: readonly Omit<Verb, "group">[]) => verbs.map((verb) => ({ ...verb, group }));

/** All verbs. */
export const verbs: readonly Verb[] = [
  ...verbsOf("Config:", [
    { name: "get", summary: "print a value", load: () => import("./verbs/get.ts") },
    { name: "put", summary: "write a value", load: () => import("./verbs/put.ts") },
    { name: "patch", summary: "change parts of a JSON value", load: () => import("./verbs/patch.ts") },
    { name: "txn", summary: "write several keys together, on conditions", load: () => import("./verbs/txn.ts") },
    { name: "add", summary: "count: add to a number", load: () => import("./verbs/add.ts") },
    { name: "del", summary: "delete keys", load: () => import("./verbs/del.ts") },
    { name: "ls", summary: "list keys and their values", load: () => import("./verbs/ls.ts") },
    { name: "history", summary: "show the versions of a key; bring one back", load: () => import("./verbs/history.ts") },
    { name: "rollback", summary: "bring a prefix back to a revision", load: () => import("./verbs/rollback.ts") },
    { name: "rollout", summary: "give a new value to some clients first", load: () => import("./verbs/rollout.ts") },
    { name: "staged", summary: "propose a change; approve that of somebody else", load: () => import("./verbs/staged.ts") },
    { name: "watch", summary: "print changes as they are committed", load: () => import("./verbs/watch.ts") },
    { name: "edit", summary: "change a value in your editor", load: () => import("./verbs/edit.ts") },
    { name: "export", summary: "print config as a file", load: () => import("./verbs/export.ts") },
    { name: "diff", summary: "show in what the store differs from a file", load: () => import("./verbs/diff.ts") },
    { name: "apply", summary: "write what a file says", load: () => import("./verbs/apply.ts") },
    { name: "import", summary: "create keys from a file or a Redis; never overwrite", load: () => import("./verbs/import.ts") },
    { name: "schema", summary: "say what the values of a prefix must be", load: () => import("./verbs/schema.ts") },
    { name: "policy", summary: "say what writes to a prefix need, and its room", load: () => import("./verbs/policy.ts") },
    { name: "bridge", summary: "mirror config into a Redis", load: () => import("./verbs/bridge.ts") },
  ]),
  ...verbsOf("Programs:", [
    { name: "lock", summary: "run a program under a lock; look at locks", load: () => import("./verbs/lock.ts") },
    { name: "elect", summary: "run a program while it leads; show who does", load: () => import("./verbs/elect.ts") },
    { name: "group", summary: "run a program as a member; list the members", load: () => import("./verbs/group.ts") },
    { name: "barrier", summary: "wait until all parties have arrived", load: () => import("./verbs/barrier.ts") },
    { name: "env", summary: "run a program with config as its environment", load: () => import("./verbs/env.ts") },
    { name: "render", summary: "keep a file made of a template and config", load: () => import("./verbs/render.ts") },
    { name: "lease", summary: "grant, renew and end leases", load: () => import("./verbs/lease.ts") },
  ]),
  ...verbsOf("Cluster:", [
    { name: "status", summary: "show every node: role, term, lag, room", load: () => import("./verbs/status.ts") },
    { name: "doctor", summary: "say what is wrong, and what to do", load: () => import("./verbs/doctor.ts") },
    { name: "member", summary: "add, promote, replace and remove nodes", load: () => import("./verbs/member.ts") },
    { name: "transfer", summary: "let another node lead", load: () => import("./verbs/transfer.ts") },
    { name: "snapshot", summary: "save the whole store; begin a new cluster with it", load: () => import("./snapshot-verb.ts") },
    { name: "compact", summary: "drop old revisions now", load: () => import("./verbs/compact.ts") },
    { name: "context", summary: "give clusters names, and choose one", load: () => import("./verbs/context.ts") },
  ]),
  ...verbsOf("Access:", [
    { name: "whoami", summary: "show who you are, and what you may do", load: () => import("./verbs/whoami.ts") },
    { name: "can", summary: "ask whether you may do something", load: () => import("./verbs/can.ts") },
    { name: "role", summary: "say what a role grants", load: () => import("./verbs/role.ts") },
    { name: "principal", summary: "give people and programs their roles", load: () => import("./verbs/principal.ts") },
    { name: "token", summary: "create and revoke tokens", load: () => import("./verbs/token.ts") },
    { name: "audit", summary: "show who did what", load: () => import("./verbs/audit.ts") },
  ]),
  ...verbsOf("Nodes:", [
    {
      name: "dev",
      summary: "run a whole cluster on this machine, each node in its own process",
      load: () => import("./dev-verb.ts"),
    },
    { name: "server", summary: "run one node of a cluster", load: () => import("./server-verb.ts") },
    {
      name: "certs",
      summary: "make certificates for the nodes and clients of a small cluster",
      load: () => import("./certs-verb.ts"),
    },
    { name: "recover", summary: "make another admin when the tokens of all are lost", load: () => import("./recover-verb.ts") },
    { name: "config", summary: "look at the settings of a node without starting it", load: () => import("./config-verb.ts") },
    { name: "completion", summary: "let the shell complete verbs, flags and keys", load: () => import("./completion-verb.ts") },
  ]),
];
