import type { Subcommand } from "./subcommand.ts";

const inGroup = (group: Subcommand["group"], subcommands: readonly Omit<Subcommand, "group">[]) =>
  subcommands.map((subcommand) => ({ ...subcommand, group }));

export const setupGroup = "Core: the CLI itself";

/**
 * All subcommands, in the order of the help: the core, and then the optional features.
 * Each is imported only when it is used, which keeps startup fast.
 */
export const subcommands: readonly Subcommand[] = [
  ...inGroup("Core: locks, leases, elections and jobs", [
    {
      name: "lock",
      summary: "run a program under a lock, or inspect locks",
      load: async () => (await import("./commands/lock.ts")).defineLock,
    },
    {
      name: "lease",
      summary: "grant, renew, list and revoke leases",
      load: async () => (await import("./commands/coordination.ts")).defineLease,
    },
    {
      name: "elect",
      summary: "run a program as the elected leader, or show the leader",
      load: async () => (await import("./commands/coordination.ts")).defineElect,
    },
    {
      name: "job",
      summary: "run a program on a schedule, on one host, or operate jobs",
      load: async () => (await import("./commands/job.ts")).defineJob,
    },
  ]),
  ...inGroup("Core: versioned config and watches", [
    {
      name: "get",
      summary: "print the value of a key",
      load: async () => (await import("./commands/keys.ts")).defineGet,
    },
    {
      name: "put",
      aliases: ["set"],
      summary: "set the value of a key",
      load: async () => (await import("./commands/keys.ts")).definePut,
    },
    {
      name: "del",
      aliases: ["rm"],
      summary: "delete keys",
      load: async () => (await import("./commands/keys.ts")).defineDel,
    },
    {
      name: "ls",
      summary: "list keys and their values",
      load: async () => (await import("./commands/keys.ts")).defineLs,
    },
    {
      name: "watch",
      summary: "stream changes as they are committed",
      load: async () => (await import("./commands/watch.ts")).defineWatch,
    },
    {
      name: "clients",
      summary: "list connected clients, or wait until a change has reached them",
      load: async () => (await import("./commands/clients.ts")).defineClients,
    },
    {
      name: "txn",
      summary: "write several keys in one conditional transaction",
      load: async () => (await import("./commands/txn.ts")).defineTxn,
    },
    {
      name: "patch",
      summary: "update part of a JSON value",
      load: async () => (await import("./commands/updates.ts")).definePatch,
    },
    {
      name: "add",
      summary: "add to a counter atomically",
      load: async () => (await import("./commands/updates.ts")).defineAdd,
    },
    {
      name: "edit",
      summary: "edit a value in your editor",
      load: async () => (await import("./commands/edit.ts")).defineEdit,
    },
    {
      name: "cp",
      summary: "copy a key or a prefix",
      load: async () => (await import("./commands/copy.ts")).defineCopy,
    },
    {
      name: "mv",
      summary: "rename a key or a prefix",
      load: async () => (await import("./commands/copy.ts")).defineCopy,
    },
    {
      name: "history",
      summary: "list, compare or restore the versions of keys",
      load: async () => (await import("./commands/history.ts")).defineHistory,
    },
    {
      name: "rollback",
      summary: "roll a prefix back to an earlier revision or time",
      load: async () => (await import("./commands/rollback.ts")).defineRollback,
    },
    {
      name: "purge",
      summary: "erase past values of a key, such as a leaked secret",
      load: async () => (await import("./commands/history.ts")).definePurge,
    },
  ]),
  ...inGroup("Core: running a cluster", [
    {
      name: "dev",
      summary: "run a local cluster for development",
      load: async () => (await import("./commands/dev.ts")).defineDev,
    },
    {
      name: "server",
      summary: "run one node of a cluster",
      load: async () => (await import("./commands/server.ts")).defineServer,
    },
    {
      name: "config",
      summary: "validate or print a node's settings",
      load: async () => (await import("./commands/server.ts")).defineConfig,
    },
    {
      name: "status",
      summary: "show each node's role, term, lag and storage use",
      load: async () => (await import("./commands/status.ts")).defineStatus,
    },
    {
      name: "doctor",
      summary: "diagnose the cluster, and choose a recovery procedure",
      load: async () => (await import("./commands/doctor.ts")).defineDoctor,
    },
    {
      name: "healthcheck",
      summary: "exit with 0 if the node on this machine is ready, and with 1 if not",
      load: async () => (await import("./commands/healthcheck.ts")).defineHealthcheck,
    },
    {
      name: "ok-to-stop",
      summary: "wait until the cluster can spare this node",
      load: async () => (await import("./commands/ok-to-stop.ts")).defineOkToStop,
    },
    {
      name: "member",
      summary: "add, promote, replace and remove nodes",
      load: async () => (await import("./commands/cluster.ts")).defineMember,
    },
    {
      name: "transfer",
      summary: "transfer leadership to another node",
      load: async () => (await import("./commands/cluster.ts")).defineTransfer,
    },
    {
      name: "snapshot",
      summary: "back up the store, or restore it to a new cluster",
      load: async () => (await import("./commands/snapshot.ts")).defineSnapshot,
    },
    {
      name: "compact",
      summary: "discard history before a revision",
      load: async () => (await import("./commands/cluster.ts")).defineCompact,
    },
    {
      name: "recover",
      summary: "regain administrator access after losing all tokens",
      load: async () => (await import("./commands/recover.ts")).defineRecover,
    },
    {
      name: "recover-cluster",
      summary: "restart a cluster from one node after permanent quorum loss",
      load: async () => (await import("./commands/recover-cluster.ts")).defineRecoverCluster,
    },
  ]),
  ...inGroup("Core: securing a cluster", [
    {
      name: "certs",
      summary: "create TLS certificates for nodes and clients",
      load: async () => (await import("./commands/certs.ts")).defineCerts,
    },
    {
      name: "role",
      summary: "manage roles and their permissions",
      load: async () => (await import("./commands/identity.ts")).defineRole,
    },
    {
      name: "principal",
      summary: "manage users and service accounts",
      load: async () => (await import("./commands/identity.ts")).definePrincipal,
    },
    {
      name: "token",
      summary: "create, list and revoke tokens",
      load: async () => (await import("./commands/identity.ts")).defineToken,
    },
    {
      name: "whoami",
      summary: "show your principal, roles and permissions",
      load: async () => (await import("./commands/identity.ts")).defineWhoami,
    },
    {
      name: "can",
      summary: "check whether you have a permission",
      load: async () => (await import("./commands/identity.ts")).defineCan,
    },
    {
      name: "audit",
      summary: "show the audit log",
      load: async () => (await import("./commands/audit.ts")).defineAudit,
    },
  ]),
  ...inGroup(setupGroup, [
    {
      name: "context",
      summary: "save connection settings and switch between clusters",
      load: async () => (await import("./commands/context.ts")).defineContext,
    },
    {
      name: "completion",
      summary: "print a shell completion script",
      load: async () => (await import("./commands/completion.ts")).defineCompletion,
    },
  ]),
  ...inGroup("Optional: config files", [
    {
      name: "export",
      summary: "export keys as YAML",
      load: async () => (await import("./commands/export.ts")).defineExport,
    },
    {
      name: "diff",
      summary: "compare a file with the stored keys",
      load: async () => (await import("./commands/apply.ts")).defineDiff,
    },
    {
      name: "apply",
      summary: "update keys to match a file",
      load: async () => (await import("./commands/apply.ts")).defineApply,
    },
    {
      name: "import",
      summary: "create missing keys from a file or from Redis",
      load: async () => (await import("./commands/import.ts")).defineImport,
    },
    {
      name: "env",
      summary: "run a program with keys as environment variables",
      load: async () => (await import("./commands/env.ts")).defineEnv,
    },
    {
      name: "render",
      summary: "render a template to a file and keep it up to date",
      load: async () => (await import("./commands/render.ts")).defineRender,
    },
  ]),
  ...inGroup("Optional: schemas, policies, change requests and rollouts", [
    {
      name: "schema",
      summary: "validate the values under a prefix with JSON Schema",
      load: async () => (await import("./commands/schema.ts")).defineSchema,
    },
    {
      name: "policy",
      summary: "set write rules, quotas and retention for a prefix",
      load: async () => (await import("./commands/policy.ts")).definePolicy,
    },
    {
      name: "request",
      summary: "propose, review and approve a set of changes",
      load: async () => (await import("./commands/request.ts")).defineRequest,
    },
    {
      name: "rollout",
      summary: "roll out a new value gradually",
      load: async () => (await import("./commands/rollout.ts")).defineRollout,
    },
  ]),
  ...inGroup("Optional: groups and barriers", [
    {
      name: "group",
      summary: "run a program as a group member, or list members",
      load: async () => (await import("./commands/coordination.ts")).defineGroup,
    },
    {
      name: "barrier",
      summary: "wait until all parties have arrived",
      load: async () => (await import("./commands/coordination.ts")).defineBarrier,
    },
  ]),
  ...inGroup("Optional: single sign-on, notifications and Redis", [
    {
      name: "login",
      summary: "sign in with single sign-on",
      load: async () => (await import("./commands/login.ts")).defineLogin,
    },
    {
      name: "logout",
      summary: "end your login to a cluster",
      load: async () => (await import("./commands/login.ts")).defineLogout,
    },
    {
      name: "notify",
      summary: "post changes to a webhook or to Slack",
      load: async () => (await import("./commands/notify.ts")).defineNotify,
    },
    {
      name: "bridge",
      summary: "mirror keys into Redis",
      load: async () => (await import("./commands/bridge.ts")).defineBridge,
    },
  ]),
];
