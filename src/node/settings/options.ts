/**
 * Every setting of a node. The flags, the help text and docs/reference/settings.md are generated
 * from this table.
 */

import { leaseTtlMsMin, valueBytesMax } from "../../core/machine/limits.ts";
import { membersMax } from "../../core/raft/limits.ts";
import { nodeIdPattern } from "../../core/raft/types.ts";
import { mapBytesMin } from "../storage/budget.ts";

type CommonSpec = {
  readonly env: string;
  readonly description: string;
};
/** The declaration of one option. */
export type OptionSpec = CommonSpec &
  (
    | {
        readonly kind: "text";
        readonly flag: string;
        readonly pattern: RegExp;
        readonly bound: string;
        readonly default: string;
      }
    | {
        readonly kind: "secret";
        readonly pattern: RegExp;
        readonly bound: string;
        readonly default: string;
      }
    | {
        readonly kind: "integer";
        readonly flag: string;
        readonly min: number;
        readonly max: number;
        readonly unit: string;
        readonly default: number;
      }
    | {
        readonly kind: "choice";
        readonly flag: string;
        readonly choices: readonly string[];
        readonly default: string;
      }
    | { readonly kind: "boolean"; readonly flag: string; readonly default: boolean }
    | {
        /** A `list` is JSON text. In a config file, it may be a list in the file's own syntax. */
        readonly kind: "members" | "urls" | "list";
        readonly flag: string;
        readonly bound: string;
        readonly default: string;
      }
  );

const MIB = 1024 * 1024;
const file = { kind: "text", pattern: /^[^\0]*$/, bound: "empty, or a path", default: "" } as const;
const word = {
  kind: "text",
  pattern: /^[\x21-\x7e]{0,1024}$/,
  bound: "empty, or text without spaces",
  default: "",
} as const;
const location = {
  kind: "text",
  pattern: /^(?![\w+.-]+:\/)[^\0]*$|^s3:\/\/[\w.-]{3,63}(\/[\w.=/-]*)?$/,
  bound: "empty, a path, or s3://bucket/prefix with letters, digits and _ . = - /",
  default: "",
} as const;
const storeId = {
  kind: "text",
  pattern: /^([0-9a-f]{16})?$/,
  bound: "empty, or a store id of 16 hex digits",
  default: "",
} as const;
/** Any text is valid, because these variables may be meant for another program. */
const credential = { kind: "secret", pattern: /^/, bound: "text", default: "" } as const;

/**
 * Every option of a node. Durations are milliseconds, sizes are bytes. `secret` ones have no flag:
 * `ps` shows flags.
 */
export const options = {
  nodeId: {
    kind: "text",
    env: "KEYHOLD_NODE_ID",
    flag: "--node-id",
    pattern: nodeIdPattern,
    bound: "1 to 64 characters of a-z 0-9 . _ -, starting with a letter or digit",
    default: "n1",
    description:
      "The name of this node. With `KEYHOLD_PEERS` it defaults to the host name, and a node that joins gets a new member ID " +
      "under it, so a name can return after a removal. Otherwise the name is the member ID, which is never reused.",
  },
  dataDir: {
    kind: "text",
    env: "KEYHOLD_DATA_DIR",
    flag: "--data-dir",
    pattern: /^[^\0]+$/,
    bound: "a path",
    default: ".keyhold/n1",
    description:
      "The data directory, which holds the Raft log and the state. Give each node its own, on a local disk.",
  },
  encryptionKeyFile: {
    ...file,
    env: "KEYHOLD_ENCRYPTION_KEY_FILE",
    flag: "--encryption-key-file",
    description:
      "Master keys for encryption at rest: 64 hex digits per line, current key first. Give every node the same keys, before its first start.",
  },
  apiHost: {
    kind: "text",
    env: "KEYHOLD_API_HOST",
    flag: "--api-host",
    pattern: /^[0-9A-Za-z.:_-]+$/,
    bound: "an address or host name to listen on",
    default: "127.0.0.1",
    description:
      "The address on which the API listens. Beyond loopback it needs TLS and authentication, or `KEYHOLD_INSECURE`.",
  },
  apiPort: {
    kind: "integer",
    env: "KEYHOLD_API_PORT",
    flag: "--api-port",
    min: 0,
    max: 65535,
    unit: "port",
    default: 7001,
    description: "The port for REST and Socket.IO. With 0 the system picks one.",
  },
  allowedHosts: {
    kind: "text",
    env: "KEYHOLD_ALLOWED_HOSTS",
    flag: "--allowed-hosts",
    pattern:
      /^$|^(\[[0-9A-Fa-f:.]+\]|[0-9A-Za-z._-]+)(:\d{1,5})?( *, *(\[[0-9A-Fa-f:.]+\]|[0-9A-Za-z._-]+)(:\d{1,5})?)*$/,
    bound: "host or host:port, separated by commas",
    default: "",
    description:
      "Other names by which clients reach this node, such as proxies and services. Any other `Origin` is rejected, " +
      "and without TLS so is any other `Host`.",
  },
  peerHost: {
    kind: "text",
    env: "KEYHOLD_PEER_HOST",
    flag: "--peer-host",
    pattern: /^[0-9A-Za-z.:_-]+$/,
    bound: "an address or host name to listen on",
    default: "127.0.0.1",
    description:
      "The address on which the node listens for its peers. Beyond loopback it needs a peer certificate or secret.",
  },
  peerPort: {
    kind: "integer",
    env: "KEYHOLD_PEER_PORT",
    flag: "--peer-port",
    min: 1,
    max: 65535,
    unit: "port",
    default: 7101,
    description:
      "The port for Raft traffic, separate from the API so that a firewall can restrict it.",
  },
  auth: {
    kind: "choice",
    env: "KEYHOLD_AUTH",
    flag: "--auth",
    choices: ["off", "required"],
    default: "off",
    description:
      "With `required`, every request needs a token and is authorized by roles. The first start writes an " +
      "administrator's token to `admin-token` in the data directory. Use the same value on all nodes.",
  },
  turnOff: {
    kind: "text",
    env: "KEYHOLD_TURN_OFF",
    flag: "--turn-off",
    pattern: /^$|^(encryption|authentication)( *, *(encryption|authentication))?$/,
    bound: "empty, encryption, authentication, or both with a comma",
    default: "",
    description:
      "Lets this node run without encryption at rest or authentication although its cluster requires it. Set it only " +
      "while you turn that off, node by node.",
  },
  adminTokenFile: {
    ...file,
    env: "KEYHOLD_ADMIN_TOKEN_FILE",
    flag: "--admin-token-file",
    description:
      "A file with the first administrator token, instead of a generated one. It is ignored once the cluster has had " +
      "an administrator token.",
  },
  jwtIssuer: {
    ...word,
    env: "KEYHOLD_JWT_ISSUER",
    flag: "--jwt-issuer",
    description:
      "The required `iss` claim. Set issuer, audience and keys together, identically on all nodes. It needs " +
      "`KEYHOLD_AUTH=required`.",
  },
  jwtAudience: {
    ...word,
    env: "KEYHOLD_JWT_AUDIENCE",
    flag: "--jwt-audience",
    description:
      "A value that the `aud` claim must include, so that JWTs for other services are rejected.",
  },
  jwtKeys: {
    kind: "text",
    env: "KEYHOLD_JWT_KEYS",
    flag: "--jwt-keys",
    pattern:
      /^(https:\/\/[^\s/@]+(\/\S*)?|http:\/\/(localhost|127\.0\.0\.1|\[::1\])(:\d+)?(\/\S*)?|(?!.*:\/\/)[^\0]*)$/,
    bound: "empty, a path, or an https URL (http on loopback)",
    default: "",
    description:
      "The JWK Set with the issuer's public keys. Changes take effect without a restart.",
  },
  jwtPrincipalClaim: {
    kind: "text",
    env: "KEYHOLD_JWT_PRINCIPAL_CLAIM",
    flag: "--jwt-principal-claim",
    pattern: /^[\x21-\x7e]{1,256}$/,
    bound: "the name of a claim",
    default: "sub",
    description: "The claim that names the principal. Use one that users cannot choose.",
  },
  jwtPrincipalPrefix: {
    kind: "text",
    env: "KEYHOLD_JWT_PRINCIPAL_PREFIX",
    flag: "--jwt-principal-prefix",
    pattern: /^([A-Za-z0-9][\w.:@+-]{0,31})?$/,
    bound: "empty, or up to 32 characters that can begin a principal",
    default: "jwt:",
    description:
      "Prepended to that claim, so that the issuer's user `admin` is not Keyhold's `admin`.",
  },
  jwtAuthorizedParties: {
    kind: "text",
    env: "KEYHOLD_JWT_AUTHORIZED_PARTIES",
    flag: "--jwt-authorized-parties",
    pattern: /^[\x20-\x7e]{0,4096}$/,
    bound: "empty, or client IDs, separated by spaces or commas",
    default: "",
    description:
      "With single sign-on, the clients besides the audience whose JWTs get roles from groups. If set, a JWT with an " +
      "`azp` claim must name one of these clients, or the audience.",
  },
  jwtExtraIssuers: {
    kind: "list",
    env: "KEYHOLD_JWT_EXTRA_ISSUERS",
    flag: "--jwt-extra-issuers",
    bound: "a JSON list of objects with issuer, audience, keys and principalPrefix",
    default: "",
    description:
      "Further issuers, such as Kubernetes and GitHub Actions, each with its own audience, keys and principals.",
  },
  oidcScopes: {
    kind: "text",
    env: "KEYHOLD_OIDC_SCOPES",
    flag: "--oidc-scopes",
    pattern: /^(([!#-+\--~]+[ ,])*openid([ ,][!#-+\--~]+)*)?$/,
    bound: "empty, or scopes that include openid, separated by spaces or commas",
    default: "",
    description:
      "Turns on single sign-on, with the JWT audience as the client ID. The console and `keyhold login` request these scopes.",
  },
  oidcGroupsClaim: {
    kind: "text",
    env: "KEYHOLD_OIDC_GROUPS_CLAIM",
    flag: "--oidc-groups-claim",
    pattern: /^[\x21-\x7e]{1,256}$/,
    bound: "the name of a claim",
    default: "groups",
    description:
      "With single sign-on, the claim that lists a person's groups. A member of `ops` has the roles of the principal `group:ops`. Dots lead into a nested claim.",
  },
  oidcClientSecret: {
    kind: "secret",
    env: "KEYHOLD_OIDC_CLIENT_SECRET",
    pattern: /^[\x20-\x7e]{0,4096}$/,
    bound: "empty, or one line of printable ASCII",
    default: "",
    description:
      "The client secret, if the provider requires one. Nodes send it only to the provider.",
  },
  oidcClientSecretFile: {
    ...file,
    env: "KEYHOLD_OIDC_CLIENT_SECRET_FILE",
    flag: "--oidc-client-secret-file",
    description: "A file with the client secret. Changes take effect without a restart.",
  },
  oidcDialect: {
    kind: "choice",
    env: "KEYHOLD_OIDC_DIALECT",
    flag: "--oidc-dialect",
    choices: ["auto", "standard", "entra", "google"],
    default: "auto",
    description:
      "How to ask the provider for a refresh token and a new sign-in. `auto` recognizes Entra and Google by the issuer.",
  },
  etcdApi: {
    kind: "boolean",
    env: "KEYHOLD_ETCD_API",
    flag: "--etcd-api",
    default: false,
    description:
      "Serves etcd's JSON gateway at `/v3`, on the same keys, leases and locks as `/v1`.",
  },
  peers: {
    kind: "urls",
    env: "KEYHOLD_PEERS",
    flag: "--peers",
    bound: "host, host:port or peer URLs, separated by commas",
    default: "",
    description:
      "All nodes, or one DNS name that resolves to all of them; identical on every node. A node then forms the cluster, " +
      "joins it or resumes, whichever applies.",
  },
  clusterSize: {
    kind: "integer",
    env: "KEYHOLD_CLUSTER_SIZE",
    flag: "--cluster-size",
    min: 0,
    max: membersMax,
    unit: "voters",
    default: 0,
    description: "The number of voters wanted. With 0 it is the length of `KEYHOLD_PEERS`.",
  },
  clusterSizeFile: {
    ...file,
    env: "KEYHOLD_CLUSTER_SIZE_FILE",
    flag: "--cluster-size-file",
    description: "A file that contains the cluster size. A change takes effect without a restart.",
  },
  advertisePeerUrl: {
    ...word,
    env: "KEYHOLD_ADVERTISE_PEER_URL",
    flag: "--advertise-peer-url",
    description:
      "Where other nodes reach this node's peer port. The default host is this node's entry in `KEYHOLD_PEERS`, else the " +
      "address that it listens on, else its host name.",
  },
  advertiseApiUrl: {
    ...word,
    env: "KEYHOLD_ADVERTISE_API_URL",
    flag: "--advertise-api-url",
    description:
      "Where other nodes and clients reach this node's API. The default host is found in the same way.",
  },
  role: {
    kind: "choice",
    env: "KEYHOLD_ROLE",
    flag: "--role",
    choices: ["voter", "learner"],
    default: "voter",
    description:
      "With `learner`, a new node joins as a read replica, which the autopilot never promotes.",
  },
  autopilot: {
    kind: "boolean",
    env: "KEYHOLD_AUTOPILOT",
    flag: "--autopilot",
    default: true,
    description:
      "With `KEYHOLD_PEERS`, the leader promotes new nodes and replaces dead voters, and a node that it removed rejoins.",
  },
  autopilotDeadMs: {
    kind: "integer",
    env: "KEYHOLD_AUTOPILOT_DEAD_MS",
    flag: "--autopilot-dead-ms",
    min: 1000,
    max: 86_400_000,
    unit: "ms",
    default: 30_000,
    description:
      "How long a voter must be silent before a spare replaces it, or a cluster above its size removes it.",
  },
  initialCluster: {
    kind: "members",
    env: "KEYHOLD_INITIAL_CLUSTER",
    flag: "--initial-cluster",
    bound: "id=peerUrl|apiUrl, members separated by commas",
    default: "",
    description:
      "The founding members, identical on each of them. If empty, a new node forms a cluster of one, unless it has " +
      "a peer secret or a peer port beyond loopback. After the first start you may omit it, but not name other members.",
  },
  join: {
    kind: "urls",
    env: "KEYHOLD_JOIN",
    flag: "--join",
    bound: "peer URLs of members (http://host:port or https://host:port), separated by commas",
    default: "",
    description:
      "Members of an existing cluster that a new node contacts. Together with an initial cluster, it acts as `KEYHOLD_PEERS`.",
  },
  clusterName: {
    kind: "text",
    env: "KEYHOLD_CLUSTER_NAME",
    flag: "--cluster-name",
    pattern: /^[A-Za-z0-9._-]{1,64}$/,
    bound: "1 to 64 characters of A-Z a-z 0-9 . _ -",
    default: "keyhold",
    description:
      "Part of the cluster ID; identical on all founding members. A data directory created under another name is rejected.",
  },
  peerSecret: {
    kind: "secret",
    env: "KEYHOLD_PEER_SECRET",
    pattern: /^$|^[\x21-\x7e]{32,1024}(\s+[\x21-\x7e]{32,1024})?$/,
    bound: "empty, or 32 to 1024 printable characters without spaces, or two such secrets",
    default: "",
    description:
      "Shared secret that authenticates peers. It is never sent, and it does not encrypt. A second secret, after a " +
      "space or on the next line, is accepted from peers too, for a rotation. Without a secret or " +
      "certificate, nodes on loopback share one generated in `~/.local/state/keyhold/peer-secret`.",
  },
  peerSecretFile: {
    ...file,
    env: "KEYHOLD_PEER_SECRET_FILE",
    flag: "--peer-secret-file",
    description: "A file that contains the peer secret. Surrounding whitespace is ignored.",
  },
  clusterCaFile: {
    ...file,
    env: "KEYHOLD_CLUSTER_CA_FILE",
    flag: "--cluster-ca-file",
    description:
      "The CA that signs peer certificates. Nodes also trust it when they call each other's API.",
  },
  peerCertFile: {
    ...file,
    env: "KEYHOLD_PEER_CERT_FILE",
    flag: "--peer-cert-file",
    description:
      "This node's peer certificate, with the alternative name `URI:keyhold:node/ID`, or with no Keyhold URI and the host" +
      " of its peer URL. Members with `https://` peer URLs use mutual TLS and need no secret.",
  },
  peerKeyFile: {
    ...file,
    env: "KEYHOLD_PEER_KEY_FILE",
    flag: "--peer-key-file",
    description: "The private key of the peer certificate.",
  },
  apiCertFile: {
    ...file,
    env: "KEYHOLD_API_CERT_FILE",
    flag: "--api-cert-file",
    description:
      "The API's certificate, which may be the peer certificate. With it the API serves only HTTPS.",
  },
  apiKeyFile: {
    ...file,
    env: "KEYHOLD_API_KEY_FILE",
    flag: "--api-key-file",
    description: "The private key of the API certificate.",
  },
  apiClientCaFile: {
    ...file,
    env: "KEYHOLD_API_CLIENT_CA_FILE",
    flag: "--api-client-ca-file",
    description: "The CA that signs client certificates. With it every client must present one.",
  },
  peerBufferBytesMax: {
    kind: "integer",
    env: "KEYHOLD_PEER_BUFFER_BYTES_MAX",
    flag: "--peer-buffer-bytes-max",
    min: MIB,
    max: 1024 * MIB,
    unit: "bytes",
    default: 32 * MIB,
    description:
      "Send buffer for each peer. Beyond it messages are dropped, and Raft sends them again.",
  },
  insecure: {
    kind: "boolean",
    env: "KEYHOLD_INSECURE",
    flag: "--insecure",
    default: false,
    description:
      "Allows listening beyond loopback without TLS or authentication, and peers without a secret. Only for trusted " +
      "networks.",
  },
  tickMs: {
    kind: "integer",
    env: "KEYHOLD_TICK_MS",
    flag: "--tick-ms",
    min: 5,
    max: leaseTtlMsMin / 4,
    unit: "ms",
    default: 20,
    description:
      "The Raft tick. Ticks also renew waiters' leases, so one is at most a quarter of the shortest TTL.",
  },
  heartbeatTicks: {
    kind: "integer",
    env: "KEYHOLD_HEARTBEAT_TICKS",
    flag: "--heartbeat-ticks",
    min: 1,
    max: 100,
    unit: "ticks",
    default: 5,
    description:
      "The heartbeat interval (100 ms by default). If the tick or the election timeout is set, the default is 3.",
  },
  electionTicks: {
    kind: "integer",
    env: "KEYHOLD_ELECTION_TICKS",
    flag: "--election-ticks",
    min: 3,
    max: 1000,
    unit: "ticks",
    default: 50,
    description:
      "The election timeout (1 s by default). Keep it above process pauses and disk stalls, and at least three " +
      "heartbeats of every node. A crashed leader is detected sooner, when its connections close.",
  },
  readLeases: {
    kind: "boolean",
    env: "KEYHOLD_READ_LEASES",
    flag: "--read-leases",
    default: false,
    description:
      "Lets the leader serve linearizable reads without a quorum round trip. This relies on clock rates, and makes " +
      "every failover take a full election timeout.",
  },
  mapBytesMax: {
    kind: "integer",
    env: "KEYHOLD_MAP_BYTES_MAX",
    flag: "--map-bytes-max",
    min: mapBytesMin,
    max: 1024 * 1024 * MIB,
    unit: "bytes",
    default: 8192 * MIB,
    description:
      "The size of the LMDB map, which determines the storage quota. It reserves address space, not disk space.",
  },
  logSegmentBytes: {
    kind: "integer",
    env: "KEYHOLD_LOG_SEGMENT_BYTES",
    flag: "--log-segment-bytes",
    min: MIB,
    max: 1024 * MIB,
    unit: "bytes",
    default: 16 * MIB,
    description:
      "The size of each preallocated log file. Smaller files free disk space sooner; larger ones are created less often.",
  },
  logCacheBytesMax: {
    kind: "integer",
    env: "KEYHOLD_LOG_CACHE_BYTES_MAX",
    flag: "--log-cache-bytes-max",
    min: 0,
    max: 4096 * MIB,
    unit: "bytes",
    default: 32 * MIB,
    description:
      "Cache of up to 4,096 recent log entries, for followers that are nearly caught up.",
  },
  stateCheckIntervalMs: {
    kind: "integer",
    env: "KEYHOLD_STATE_CHECK_INTERVAL_MS",
    flag: "--state-check-interval-ms",
    min: 0,
    max: 604_800_000,
    unit: "ms",
    default: 300_000,
    description:
      "Pause between two comparisons of the replicas' state, while this node is the leader. 0 disables them.",
  },
  logEntriesMax: {
    kind: "integer",
    env: "KEYHOLD_LOG_ENTRIES_MAX",
    flag: "--log-entries-max",
    min: 100,
    max: 1_000_000_000,
    unit: "entries",
    default: 100_000,
    description:
      "A longer log is compacted to half of this. One entry holds up to 32 concurrent writes. A follower that is further behind receives a snapshot.",
  },
  logBytesMax: {
    kind: "integer",
    env: "KEYHOLD_LOG_BYTES_MAX",
    flag: "--log-bytes-max",
    min: MIB,
    max: 64 * 1024 * MIB,
    unit: "bytes",
    default: 256 * MIB,
    description:
      "A larger log is compacted to half of this. Up to twice as much is kept while followers catch up.",
  },
  uncommittedBytesMax: {
    kind: "integer",
    env: "KEYHOLD_UNCOMMITTED_BYTES_MAX",
    flag: "--uncommitted-bytes-max",
    min: MIB,
    max: 1024 * MIB,
    unit: "bytes",
    default: 32 * MIB,
    description: "A leader with this much uncommitted log rejects writes with `overloaded`.",
  },
  pendingProposalsMax: {
    kind: "integer",
    env: "KEYHOLD_PENDING_PROPOSALS_MAX",
    flag: "--pending-proposals-max",
    min: 1,
    max: 1_000_000,
    unit: "requests",
    default: 10_000,
    description:
      "Writes in flight on this node. More are rejected at once, so that a queue cannot hide an outage.",
  },
  pendingBytesMax: {
    kind: "integer",
    env: "KEYHOLD_PENDING_BYTES_MAX",
    flag: "--pending-bytes-max",
    min: MIB,
    max: 4096 * MIB,
    unit: "bytes",
    default: 64 * MIB,
    description: "Total size of the writes in flight on this node.",
  },
  pendingReadsMax: {
    kind: "integer",
    env: "KEYHOLD_PENDING_READS_MAX",
    flag: "--pending-reads-max",
    min: 1,
    max: 1_000_000,
    unit: "requests",
    default: 20_000,
    description: "Reads in flight on this node.",
  },
  requestTimeoutMs: {
    kind: "integer",
    env: "KEYHOLD_REQUEST_TIMEOUT_MS",
    flag: "--request-timeout-ms",
    min: 100,
    max: 600_000,
    unit: "ms",
    default: 5000,
    description:
      "After this time a request fails with `no_leader` or `outcome_unknown`. The default outlasts two failovers.",
  },
  longPollMsMax: {
    kind: "integer",
    env: "KEYHOLD_LONG_POLL_MS_MAX",
    flag: "--long-poll-ms-max",
    min: 0,
    max: 60_000,
    unit: "ms",
    default: 60_000,
    description:
      "The longest that a short poll of an acquire or a barrier stays open. Keep it below your proxy's idle timeout. It does not limit a request without `holdMs`.",
  },
  valueBytesMax: {
    kind: "integer",
    env: "KEYHOLD_VALUE_BYTES_MAX",
    flag: "--value-bytes-max",
    min: 1024,
    max: valueBytesMax,
    unit: "bytes",
    default: valueBytesMax,
    description: "The largest value that this node accepts.",
  },
  backlogMax: {
    kind: "integer",
    env: "KEYHOLD_BACKLOG_MAX",
    flag: "--backlog-max",
    min: 64,
    max: 1_000_000,
    unit: "requests",
    default: 512,
    description: "Load shedding starts when this many requests have been waiting for a second.",
  },
  addressConnectionsPercent: {
    kind: "integer",
    env: "KEYHOLD_ADDRESS_CONNECTIONS_PERCENT",
    flag: "--address-connections-percent",
    min: 1,
    max: 100,
    unit: "percent",
    default: 75,
    description:
      "The share of the node's connections that one client address may use. Set 100 behind a single proxy.",
  },
  principalRequestsPerSecond: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_REQUESTS_PER_SECOND",
    flag: "--principal-requests-per-second",
    min: 0,
    max: 1_000_000,
    unit: "requests",
    default: 0,
    description:
      "Rate limit for each principal on this node; 0 is unlimited. Renewals and releases are always served.",
  },
  principalBytesPerSecond: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_BYTES_PER_SECOND",
    flag: "--principal-bytes-per-second",
    min: 0,
    max: 4096 * MIB,
    unit: "bytes",
    default: 0,
    description:
      "Rate limit for each principal's requests, responses and watch events; 0 is unlimited.",
  },
  principalWatchesMax: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_WATCHES_MAX",
    flag: "--principal-watches-max",
    min: 0,
    max: 1_000_000,
    unit: "watches",
    default: 0,
    description: "Open watches for each principal on this node; 0 is unlimited.",
  },
  principalWaitersMax: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_WAITERS_MAX",
    flag: "--principal-waiters-max",
    min: 0,
    max: 1_000_000,
    unit: "requests",
    default: 0,
    description: "Waiting lock acquires for each principal on this node; 0 is unlimited.",
  },
  watchesMax: {
    kind: "integer",
    env: "KEYHOLD_WATCHES_MAX",
    flag: "--watches-max",
    min: 0,
    max: 1_000_000,
    unit: "watches",
    default: 20_000,
    description: "Open watches on this node, including `GET /v1/watch` streams.",
  },
  watchesPerConnectionMax: {
    kind: "integer",
    env: "KEYHOLD_WATCHES_PER_CONNECTION_MAX",
    flag: "--watches-per-connection-max",
    min: 1,
    max: 10_000,
    unit: "watches",
    default: 100,
    description: "Open watches on one Socket.IO connection.",
  },
  backupTo: {
    ...location,
    env: "KEYHOLD_BACKUP_TO",
    flag: "--backup-to",
    description:
      "Where the leader writes scheduled backups: an existing directory or `s3://bucket/prefix`, for this cluster alone. Set it on every node.",
  },
  backupIntervalMs: {
    kind: "integer",
    env: "KEYHOLD_BACKUP_INTERVAL_MS",
    flag: "--backup-interval-ms",
    min: 1000,
    max: 31 * 24 * 3_600_000,
    unit: "ms",
    default: 3_600_000,
    description: "The time between two scheduled backups.",
  },
  backupKeep: {
    kind: "integer",
    env: "KEYHOLD_BACKUP_KEEP",
    flag: "--backup-keep",
    min: 1,
    max: 1000,
    unit: "backups",
    default: 24,
    description:
      "How many confirmed backups of this store are kept. With one node, or without replica comparisons, verified " +
      "backups count.",
  },
  restoreFrom: {
    ...location,
    env: "KEYHOLD_RESTORE_FROM",
    flag: "--restore-from",
    description:
      "A snapshot, or a directory or `s3://` prefix with backups, that a new cluster starts from. A node that has data, or finds its cluster, ignores it.",
  },
  recoverStore: {
    ...storeId,
    env: "KEYHOLD_RECOVER_STORE",
    flag: "--recover-store",
    description:
      "A store that has lost its quorum. Once all nodes run with this setting, they found a new cluster from its best surviving log.",
  },
  abandonStore: {
    ...storeId,
    env: "KEYHOLD_ABANDON_STORE",
    flag: "--abandon-store",
    description:
      "A store whose backups a new cluster may leave out: it starts empty, or from older data.",
  },
  takeOverFrom: {
    ...storeId,
    env: "KEYHOLD_TAKE_OVER_FROM",
    flag: "--take-over-from",
    description:
      "The old store, which a restore, a recovery or an empty start replaces. The new store takes `KEYHOLD_BACKUP_TO` over, which stops the old nodes that list that location. It must name the store that owns the location, so it acts once.",
  },
  backupS3Endpoint: {
    kind: "text",
    env: "KEYHOLD_BACKUP_S3_ENDPOINT",
    flag: "--backup-s3-endpoint",
    pattern: /^$|^https?:\/\/(\[[0-9A-Fa-f:.]+\]|[0-9A-Za-z._-]+)(:\d{1,5})?(\/[\w./-]*)?$/,
    bound: "empty, or an http:// or https:// URL without credentials",
    default: "",
    description:
      "The S3-compatible endpoint for `s3://` locations. Empty means `AWS_ENDPOINT_URL_S3`, then `AWS_ENDPOINT_URL`, then Amazon S3.",
  },
  backupS3Region: {
    kind: "text",
    env: "KEYHOLD_BACKUP_S3_REGION",
    flag: "--backup-s3-region",
    pattern: /^[\w-]{1,64}$/,
    bound: "1 to 64 letters, digits, _ or -",
    default: "us-east-1",
    description: "The region of the bucket.",
  },
  backupS3Addressing: {
    kind: "choice",
    env: "KEYHOLD_BACKUP_S3_ADDRESSING",
    flag: "--backup-s3-addressing",
    choices: ["path", "virtual"],
    default: "path",
    description: "Whether requests name the bucket in the path or in the host name.",
  },
  backupS3InstanceRole: {
    kind: "boolean",
    env: "KEYHOLD_BACKUP_S3_INSTANCE_ROLE",
    flag: "--backup-s3-instance-role",
    default: false,
    description:
      "Get credentials from the EC2 instance metadata service, if no other source is set.",
  },
  awsAccessKeyId: {
    ...credential,
    env: "AWS_ACCESS_KEY_ID",
    description: "The access key for `s3://` locations.",
  },
  awsSecretAccessKey: {
    ...credential,
    env: "AWS_SECRET_ACCESS_KEY",
    description: "The secret of that access key.",
  },
  awsSessionToken: {
    ...credential,
    env: "AWS_SESSION_TOKEN",
    description: "The session token, if the access key is temporary.",
  },
  shutdownGraceMs: {
    kind: "integer",
    env: "KEYHOLD_SHUTDOWN_GRACE_MS",
    flag: "--shutdown-grace-ms",
    min: 0,
    max: 600_000,
    unit: "ms",
    default: 5000,
    description:
      "How long a node may take to stop after SIGTERM. It ends the watches of 100 clients at once and of 100 more each " +
      "second, or faster if that would take over four fifths of this time. Requests in flight then get half a second to " +
      "finish, and the remaining time to send their responses. Keep it below your supervisor's kill timeout.",
  },
  logLevel: {
    kind: "choice",
    env: "KEYHOLD_LOG_LEVEL",
    flag: "--log-level",
    choices: ["trace", "debug", "info", "warn", "error", "fatal", "silent"],
    default: "info",
    description:
      "The log goes to standard output and never contains values or secrets. `debug` logs every request.",
  },
  logFormat: {
    kind: "choice",
    env: "KEYHOLD_LOG_FORMAT",
    flag: "--log-format",
    choices: ["json", "text"],
    default: "json",
    description: "JSON lines, or text for reading in a terminal.",
  },
} as const satisfies Record<string, OptionSpec>;

/**
 * The variable that names a file of option values (YAML, JSON or TOML, by option name); the only
 * variable outside the table.
 */
export const settingsFileEnv = "KEYHOLD_CONFIG";

/** The name of an option, as in a config file. */
export type OptionName = keyof typeof options;

/**
 * KEYHOLD_ variables that the CLI reads, or sets for the programs that it runs. A node ignores
 * them.
 */
export const commandVariables = {
  KEYHOLD_ENDPOINTS: "Node URLs, separated by commas",
  KEYHOLD_CONTEXT: "The context to use, or `-` for none",
  KEYHOLD_CA_FILE: "The CA of the nodes' certificates; ignored if a context supplies the URLs",
  KEYHOLD_CERT_FILE: "The client certificate, for nodes that require one",
  KEYHOLD_KEY_FILE: "The private key of the client certificate",
  KEYHOLD_TOKEN: "The authentication token, or `@` followed by the path of a file that contains it",
  KEYHOLD_WEBHOOK_URL: "The URL to which `notify` posts, or `@FILE`",
  KEYHOLD_WEBHOOK_SECRET: "The secret with which `notify` signs, or `@FILE`",
  KEYHOLD_LOCK: "Set by `lock run`: the lock name",
  KEYHOLD_FENCE: "Set by `lock run`: the fencing token",
  KEYHOLD_LEASE: "Set by `lock run`: the ID of the lock's lease",
  KEYHOLD_STORE: "Set by `lock run`: the store ID, for the `Keyhold-Store` header",
  KEYHOLD_TICK: "Set by `job run` and `job once`: the tick, in Unix milliseconds",
  KEYHOLD_ATTEMPT: "Set by `job run` and `job once`: the number of the attempt, from 1",
  KEYHOLD_TRIGGERED: "Set by `job run` and `job once`, to 1, if `job trigger` requested the run",
} as const;
