/** A node's Prometheus registry. Requests are labelled by route template, never by key, to keep the cardinality bounded. */
import { Counter, collectDefaultMetrics, Gauge, type Metric, Registry } from "prom-client";
import type { KeyholdService, NodeStatus } from "../../src/service/service.ts";
import { type MetricName, metricSpecs } from "./definitions.ts";
import { RequestHistogram } from "./request-histogram.ts";

/** A metric from the table, and how to read its current value. */
export type MetricSource = { readonly name: MetricName; readonly value: () => number };

/** The metrics of one node. */
export type Metrics = {
  /** Adds a metric that is read at each scrape. */
  add(source: MetricSource): void;
  /** The text exposition format. */
  render(): Promise<{ readonly contentType: string; readonly text: string }>;
  /** Records one response. `route` is the path template, or "none". */
  observeRequest(observation: {
    readonly method: string;
    readonly route: string;
    readonly status: number;
    readonly seconds: number;
  }): void;
};

const hourMs = 3_600_000;

const statusGauges = [
  { name: "keyhold_revision", value: (status) => status.revision },
  { name: "keyhold_compact_revision", value: (status) => status.compactRevision },
  { name: "keyhold_raft_term", value: (status) => status.term },
  { name: "keyhold_raft_commit_index", value: (status) => status.commitIndex },
  { name: "keyhold_raft_applied_index", value: (status) => status.appliedIndex },
  { name: "keyhold_raft_log_first_index", value: (status) => status.firstIndex },
  { name: "keyhold_raft_log_last_index", value: (status) => status.lastIndex },
  { name: "keyhold_raft_has_leader", value: (status) => (status.leaderId === null ? 0 : 1) },
  { name: "keyhold_raft_is_leader", value: (status) => (status.role === "leader" ? 1 : 0) },
  { name: "keyhold_members", value: (status) => status.members.length },
  { name: "keyhold_pending_proposals", value: (status) => status.pendingProposals },
  { name: "keyhold_pending_reads", value: (status) => status.pendingReads },
  { name: "keyhold_quarantined", value: (status) => (status.quarantined ? 1 : 0) },
  { name: "keyhold_cluster_version", value: (status) => status.clusterVersion },
  { name: "keyhold_state_bytes", value: (status) => status.stateBytes },
  { name: "keyhold_state_bytes_max", value: (status) => status.stateBytesMax },
  { name: "keyhold_snapshots_sending", value: (status) => status.snapshotsSending.length },
  { name: "keyhold_snapshot_sent_bytes", value: (status) => sentBytes(status) },
  { name: "keyhold_snapshot_received_bytes", value: (status) => status.snapshotReceiving?.bytes ?? 0 },
  { name: "keyhold_watches", value: (status) => status.watches },
] as const satisfies readonly { name: MetricName; value: (status: NodeStatus) => number }[];

function sentBytes(status: NodeStatus): number {
  return status.snapshotsSending.reduce((sum, transfer) => sum + transfer.bytes, 0);
}

/** A sum over the current peers drops when a member leaves. Prometheus would read that as a restart, so only increases count. */
function counterOf(name: string, help: string, value: () => number): Counter {
  let last = 0;
  return new Counter({
    name,
    help,
    registers: [],
    collect() {
      const current = value();
      this.inc(Math.max(0, current - last));
      last = current;
    },
  });
}

/** The metrics of one node, in a registry of its own, because a process may run several nodes. */
export function createMetrics(service: Pick<KeyholdService, "status">): Metrics {
  const registry = new Registry();
  // prom-client's event-loop monitor cannot be disabled, only slowed down. The node registers its own gauges for that.
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: hourMs });
  for (const { name } of registry.getMetricsAsArray())
    if (name.startsWith("nodejs_eventloop_lag_")) registry.removeSingleMetric(name);
  const requests = new RequestHistogram();
  registry.registerMetric(requests as unknown as Metric);
  const add: Metrics["add"] = ({ name, value }) => {
    const { type, help } = metricSpecs[name];
    if (type === "counter") registry.registerMetric(counterOf(`${name}_total`, help, value));
    new Gauge({
      name,
      help: type === "counter" ? `${help} (deprecated: use ${name}_total)` : help,
      registers: [registry],
      collect() {
        this.set(value());
      },
    });
  };
  for (const { name, value } of statusGauges) add({ name, value: () => value(service.status()) });
  // Rendering takes a millisecond or more, so concurrent scrapes share one result.
  let rendering: Promise<string> | undefined;
  const textOf = () => (rendering ??= registry.metrics().finally(() => (rendering = undefined)));
  return {
    add,
    render: async () => ({ contentType: registry.contentType, text: await textOf() }),
    observeRequest: (observation) => requests.observe(observation, observation.seconds),
  };
}
