// The name, type and help text of every metric. `/metrics` and docs/reference/metrics.md are both
// built from this table.

/**
 * A counter's name ends in `_total`. `labels` must have few values: never a key, a lock name or a
 * principal. Only jobs are named, because their number is limited.
 */
export type MetricSpec = {
  readonly type: "gauge" | "counter" | "histogram";
  readonly help: string;
  readonly labels: readonly string[];
};

const gauge = (help: string, ...labels: string[]): MetricSpec => ({ type: "gauge", help, labels });
const counter = (help: string, ...labels: string[]): MetricSpec => ({
  type: "counter",
  help,
  labels,
});
const histogram = (help: string, ...labels: string[]): MetricSpec => ({
  type: "histogram",
  help,
  labels,
});

/** The metrics that are read at each scrape, by topic. */
export const metricGroups = {
  Identity: {
    keyhold_build_info: gauge("Always 1; the label is the release of Keyhold", "version"),
    keyhold_node_info: gauge(
      "Always 1; join with it to group other metrics by cluster or node",
      "cluster_id",
      "node_id",
    ),
    keyhold_encryption_key_info: gauge(
      "Always 1; the label is the id of this node's current master key, or none",
      "key_id",
    ),
  },
  "Requests and clients": {
    keyhold_not_ready: gauge("1 for each reason for which /readyz fails", "reason"),
    keyhold_http_request_duration_seconds: histogram(
      "Time from the request headers to the response, by method, route template and status",
      "method",
      "route",
      "status",
    ),
    keyhold_proposals_total: counter(
      "Client writes submitted through this node that have ended, including failed ones",
    ),
    keyhold_proposal_failures_total: counter(
      "Client writes that the cluster could not decide; a failed condition is not counted",
      "reason",
    ),
    keyhold_commit_duration_seconds: histogram(
      "Time from the admission of a client write until it is committed and applied on this node",
    ),
    keyhold_batch_operations_total: counter("Operations received in batches"),
    keyhold_socket_calls_total: counter(
      "Calls received on Socket.IO connections. Each also counts as a request to its REST route",
    ),
    keyhold_connections: gauge("Open client connections"),
    keyhold_connections_max: gauge("The connection limit"),
    keyhold_connections_over_limit_total: counter(
      "Connections over the limit of the node, of an address, or on Socket.IO clients",
    ),
    keyhold_connections_dropped_total: counter("Client connections closed without a response"),
    keyhold_tls_waiting: gauge("Client connections that have not completed the TLS handshake"),
    keyhold_tls_refused_total: counter(
      "Client connections rejected for plain HTTP, a bad certificate or a failed handshake",
    ),
    keyhold_pending_proposals: gauge(
      "Writes in flight on this node; a rising value means overload or a missing quorum",
    ),
    keyhold_pending_reads: gauge("Reads in flight on this node"),
    keyhold_requests_shed_total: counter("Requests rejected by load shedding"),
    keyhold_answers_unsent_bytes: gauge(
      "Bytes of REST responses buffered for clients that have not read them",
    ),
    keyhold_answers_cut_total: counter(
      "Connections closed because the client did not read its response",
    ),
    keyhold_bodies_unfinished_bytes: gauge("Bytes buffered for incomplete request bodies"),
    keyhold_bodies_ended_total: counter(
      "Incomplete requests aborted because buffered bodies reached their memory limit",
    ),
    keyhold_intake_connections: gauge("Client connections paused by the read throttle"),
    keyhold_intake_bytes: gauge("Bytes received on paused connections and not yet parsed"),
    keyhold_intake_cut_total: counter(
      "Paused connections closed because the read throttle reached its memory limit",
    ),
  },
  "Keys, locks and leases": {
    keyhold_keys: gauge("Config keys, as of the last checkpoint"),
    keyhold_locks: gauge("Locks that are held, waited for or delayed, as of the last checkpoint"),
    keyhold_lock_waiters: gauge("Waiters in all lock queues, as of the last checkpoint"),
    keyhold_leases: gauge(
      "Leases, including those of locks and waiters, as of the last checkpoint",
    ),
    keyhold_lock_grants_total: counter("Locks granted in the cluster"),
    keyhold_lock_wait_duration_seconds: histogram(
      "Time from joining a lock's queue to the grant; immediate grants are not included",
    ),
    keyhold_lock_wait_timeouts_total: counter("Waits for a lock that timed out"),
    keyhold_lease_expirations_total: counter("Leases that expired because they were not renewed"),
    keyhold_jobs: gauge(
      "Scheduled jobs that are ok, hung, ahead, overdue or failing; only the leader reports them",
      "health",
    ),
    keyhold_jobs_paused: gauge("Scheduled jobs that are paused; only the leader reports them"),
    keyhold_job_health: gauge(
      "Always 1; the labels are a job's name and its health. Only the leader reports it, for the jobs whose locks the token may read",
      "job_name",
      "health",
    ),
    keyhold_job_last_success_timestamp_seconds: gauge(
      "When a job's last successful run ended, as a Unix time; absent before the first. Only the leader reports it, for the jobs whose locks the token may read",
      "job_name",
    ),
  },
  Watches: {
    keyhold_watches: gauge("Open watches"),
    keyhold_watch_sockets: gauge("Connected Socket.IO clients"),
    keyhold_watch_sending_bytes: gauge(
      "Bytes buffered for Socket.IO clients that have not read them",
    ),
    keyhold_watch_backlog_bytes: gauge("Bytes received from Socket.IO clients and not yet handled"),
    keyhold_clients_rejecting: gauge("Connected clients that report a value that they do not use"),
  },
  Raft: {
    keyhold_raft_has_leader: gauge("1 if this node knows a leader"),
    keyhold_raft_is_leader: gauge("1 if this node is the leader"),
    keyhold_raft_leader_changes_total: counter(
      "Terms in which this node has seen a leader, including the first after its start",
    ),
    keyhold_raft_term: gauge("Current term; frequent increases mean unstable leadership"),
    keyhold_raft_commit_index: gauge("Highest log index known to be committed"),
    keyhold_raft_applied_index: gauge("Highest log index applied to the state"),
    keyhold_raft_log_first_index: gauge("First index in the log"),
    keyhold_raft_log_last_index: gauge("Last index in the log"),
    keyhold_members: gauge("Cluster members, including learners"),
    keyhold_voters: gauge("Cluster members that vote"),
    keyhold_member_lagging: gauge(
      "1 if a member needs more than an election timeout to store a committed entry; only the leader reports it",
      "member",
    ),
    keyhold_member_lag_entries: gauge(
      "Log entries that a member has not acknowledged; only the leader reports it",
      "member",
    ),
    keyhold_state_checks_total: counter(
      "Completed comparisons of this node's whole state with the leader's",
    ),
    keyhold_state_mismatch: gauge(
      "1 if this node's state differs from the leader's or a majority's at the same log index",
    ),
    keyhold_state_repairs_total: counter(
      "Times that a snapshot replaced this node's state because a majority contradicted it",
    ),
    keyhold_cluster_version: gauge("Highest command version that every member supports"),
    keyhold_entries_skipped_total: counter(
      "Committed entries skipped because they contained no valid command",
    ),
    keyhold_snapshots_sending: gauge("Snapshots being sent to other nodes"),
    keyhold_snapshot_sent_bytes: gauge("Bytes sent so far of the outgoing snapshots"),
    keyhold_snapshot_received_bytes: gauge("Bytes received so far of the incoming snapshot"),
  },
  Storage: {
    keyhold_revision: gauge("Latest revision applied on this node"),
    keyhold_compact_revision: gauge("Oldest revision that can still be read"),
    keyhold_state_bytes: gauge("Size of the state, as counted toward the quota"),
    keyhold_state_bytes_max: gauge("Storage quota; writes beyond it are rejected"),
    keyhold_storage_bytes: gauge("Size of the data file"),
    keyhold_storage_used_bytes: gauge("Bytes in use in the data file"),
    keyhold_storage_bytes_max: gauge("Size to which the data file may grow"),
    keyhold_disk_free_bytes: gauge("Space left on the file system of the data directory"),
    keyhold_disk_size_bytes: gauge("Size of the file system of the data directory"),
    keyhold_log_writes_total: counter("Synced writes to the Raft log"),
    keyhold_log_write_seconds_total: counter(
      "Time spent writing and syncing the log; divide by log writes for the mean latency",
    ),
    keyhold_log_fsync_duration_seconds: histogram(
      "Time that the disk takes for one synced write to the Raft log",
    ),
    keyhold_log_entries_total: counter(
      "Entries written to the log; divide by log writes for the mean batch size",
    ),
    keyhold_state_writes_total: counter("Write transactions on the data file"),
    keyhold_state_rows_total: counter("Rows written to the data file"),
    keyhold_quarantined: gauge("1 while this node recovers lost log entries and does not vote"),
  },
  Backups: {
    keyhold_backup_last_success_timestamp_seconds: gauge(
      "Unix time of the newest verified backup that this node can list, or 0",
    ),
    keyhold_backup_interval_seconds: gauge(
      "Time between scheduled backups; this group is absent without KEYHOLD_BACKUP_TO",
    ),
    keyhold_backups_unconfirmed: gauge(
      "Backups made by this node whose state no majority has confirmed yet; they displace no others",
    ),
    keyhold_backup_rival_stores: gauge(
      "Other stores that own this one's backup location, or write backups there beside it",
    ),
    keyhold_backup_failures_total: counter("Failed attempts to make, list or delete backups"),
  },
  Peers: {
    keyhold_peers_connected: gauge("Peers to which this node has an open stream"),
    keyhold_foreign_peers: gauge(
      "Nodes of another cluster that call this node, or respond at the address of a member",
    ),
    keyhold_peers_receiving: gauge("Peers from which this node has an open stream"),
    keyhold_peer_round_trip_seconds: gauge(
      "Latest time from a heartbeat to the peer's response, including queues; only the leader reports it, for the peers that respond",
      "peer",
    ),
    keyhold_peer_sent_bytes_total: counter("Bytes sent to peers"),
    keyhold_peer_buffered_bytes: gauge("Bytes waiting to be sent to peers"),
    keyhold_peer_dropped_frames_total: counter("Messages to peers that were dropped"),
    keyhold_peer_refused_total: counter("Requests rejected on the peer port"),
    keyhold_peer_crowded_out_total: counter("Unauthenticated connections closed on the peer port"),
    keyhold_peer_messages_refused_total: counter("Raft messages from peers that failed validation"),
    keyhold_tokens_expiring: gauge(
      "Tokens in use on this node that expire within 14 days, or have expired",
    ),
    keyhold_certificate_days_left: gauge(
      "Days until the first of this node's certificates expires; NaN without TLS",
    ),
  },
  Logging: {
    keyhold_logger_dropped_lines_total: counter(
      "Log lines that were dropped because standard output did not accept them",
    ),
  },
  "Event loop": {
    nodejs_eventloop_lag_p50_seconds: gauge("Median delay of Raft ticks since the last scrape"),
    nodejs_eventloop_lag_p90_seconds: gauge(
      "90th percentile delay of Raft ticks since the last scrape",
    ),
    nodejs_eventloop_lag_p99_seconds: gauge(
      "99th percentile delay of Raft ticks since the last scrape",
    ),
    nodejs_eventloop_lag_max_seconds: gauge("Longest delay of Raft ticks since the last scrape"),
  },
} as const;

type Groups = typeof metricGroups;

/** The name of a metric in the table. */
export type MetricName = { [Group in keyof Groups]: keyof Groups[Group] }[keyof Groups];

/** The table without its groups. */
export const metricSpecs: Readonly<Record<MetricName, MetricSpec>> = Object.assign(
  {},
  ...Object.values(metricGroups),
);
