import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { notReadyReasons } from "../../src/core/service/cluster/readiness.ts";
import { anchorsOf, root } from "../docs/pages.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { lacks, program } from "../programs.ts";

const rulesFile = join(root, "deploy/monitoring/alerts.yaml");
const rules = parse(readFileSync(rulesFile, "utf8"))
  .groups.flatMap((group) => group.rules)
  .filter((rule) => rule.alert);

const constant = (value: number) => `${value}+0x130`;
const rising = (perMinute: number) => `0+${perMinute}x60`;
/** A histogram in which `slow` of 100 observations a minute take between `le` and 10 seconds. */
const histogram = (name: string, le: number, slow: number) => ({
  [`${name}_bucket{le="${le}"}`]: rising(100 - slow),
  [`${name}_bucket{le="10"}`]: rising(100),
  [`${name}_bucket{le="+Inf"}`]: rising(100),
});

const notReady = (reason: string, values = constant(1)) => ({
  [`keyhold_not_ready{reason="${reason}"}`]: values,
});
const disk = (totalMib: number, freeMib: number) => ({
  keyhold_disk_size_bytes: constant(totalMib * 2 ** 20),
  keyhold_disk_free_bytes: constant(freeMib * 2 ** 20),
});
const rotatedAt = (minute: number) => ({
  'keyhold_encryption_key_info{key_id="old"}': `1+0x${minute - 1} stale`,
  'keyhold_encryption_key_info{key_id="new"}': `_x${minute} 1+0x60`,
});

/** One sample a minute from a node that is just short of every threshold. */
const healthy = {
  up: constant(1),
  keyhold_node_info: constant(1),
  keyhold_raft_has_leader: constant(1),
  ...notReady("no_leader", constant(0)),
  ...disk(20_000, 2_000),
  'keyhold_encryption_key_info{key_id="old"}': constant(1),
  keyhold_members: constant(3),
  keyhold_peers_connected: constant(2),
  keyhold_raft_leader_changes_total: "1+1x4 6+0x55",
  'keyhold_member_lag_entries{member="n3"}': constant(1_000),
  'keyhold_member_lagging{member="n3"}': constant(0),
  keyhold_proposals_total: rising(100),
  'keyhold_proposal_failures_total{reason="no_leader"}': rising(2),
  'keyhold_proposal_failures_total{reason="overloaded"}': rising(2),
  ...histogram("keyhold_commit_duration_seconds", 0.5, 0),
  ...histogram("keyhold_log_fsync_duration_seconds", 0.1, 0),
  keyhold_connections_over_limit_total: "0+0x20 9+0x39",
  keyhold_requests_shed_total: "0+0x20 9+0x39",
  keyhold_state_bytes: constant(80),
  keyhold_state_bytes_max: constant(100),
  keyhold_quarantined: constant(0),
  keyhold_state_mismatch: constant(0),
  keyhold_state_repairs_total: constant(1),
  keyhold_entries_skipped_total: constant(0),
  keyhold_backups_unconfirmed: constant(2),
  keyhold_foreign_peers: "0+0x20 1 1 1 0+0x36",
  keyhold_backup_rival_stores: "0+0x20 1 1 1 0+0x36",
  keyhold_certificate_days_left: constant(14),
  keyhold_tokens_expiring: constant(0),
  'keyhold_jobs{health="ok"}': constant(5),
  'keyhold_jobs{health="failing"}': "0+0x20 1 1 1 0+0x36",
  'keyhold_job_health{job_name="report",health="ok"}': "1+0x20 stale _ _ 1+0x36",
  'keyhold_job_health{job_name="report",health="failing"}': "_x21 1 1 1 stale",
  keyhold_clients_rejecting: "0+0x20 1 1 1 0+0x36",
  keyhold_backup_interval_seconds: constant(60),
  keyhold_backup_last_success_timestamp_seconds: "-120+60x130",
};
const gone = Object.fromEntries(
  Object.entries(healthy).map(([name, values]) => [name, `${Number.parseFloat(values)} stale`]),
);
const down = { ...gone, up: "1 0+0x59" };

type Case = {
  name?: string;
  n1?: object;
  all?: object;
  at?: string;
  fires: Record<string, string[]>;
};
const onNode = (alert: string, n1: object): Case => ({ n1, fires: { [alert]: ["n1"] } });
const onCluster = (alert: string, all: object): Case => ({ all, fires: { [alert]: [""] } });

/** What differs in cluster `a`, on one node or on all, and the alerts with their `node_id`. */
const cases: Case[] = [
  { name: "healthy nodes", fires: {} },
  { name: "one node without a leader", n1: { keyhold_raft_has_leader: constant(0) }, fires: {} },
  { name: "a short election", all: { keyhold_raft_has_leader: "1+0x28 0 1+0x30" }, fires: {} },
  { name: "a restart", n1: { up: "1+0x26 0 0 0 1+0x30" }, fires: {} },
  { name: "a pod that was scaled away", n1: gone, fires: {} },
  {
    name: "one node with an old backup listing",
    n1: { keyhold_backup_last_success_timestamp_seconds: constant(0) },
    fires: {},
  },
  { name: "no TLS", all: { keyhold_certificate_days_left: "NaN ".repeat(60).trim() }, fires: {} },
  onNode("KeyholdNodeDown", down),
  onCluster("KeyholdClusterDown", gone),
  { all: down, fires: { KeyholdClusterDown: [""], KeyholdNodeDown: ["n1", "n2"] } },
  onCluster("KeyholdNoLeader", { keyhold_raft_has_leader: constant(0) }),
  ...notReadyReasons.map((reason) => onNode("KeyholdNodeNotReady", notReady(reason))),
  onNode("KeyholdNodeNotReady", {
    ...notReady("no_leader", "1 0 ".repeat(30).trim()),
    ...notReady("apply_lag", "0 1 ".repeat(30).trim()),
  }),
  { name: "a node that joins in four minutes", n1: notReady("joining", "1+0x4 0+0x55"), fires: {} },
  {
    all: notReady("replaced"),
    fires: { KeyholdClusterNotReady: [""], KeyholdNodeNotReady: ["n1", "n2"] },
  },
  {
    all: { ...notReady("no_leader"), keyhold_raft_has_leader: constant(0) },
    fires: { KeyholdNoLeader: [""], KeyholdNodeNotReady: ["n1", "n2"] },
  },
  // n2 runs a release without the metric.
  { all: notReady("no_leader", "_"), ...onNode("KeyholdNodeNotReady", notReady("joining")) },
  {
    n1: { ...gone, up: constant(1), ...notReady("not_added", "_ 1+0x59") },
    fires: { KeyholdNodeWaiting: [""] },
  },
  {
    name: "a small and a large disk at their margins",
    n1: disk(1_000, 256),
    all: disk(4_000_000, 10_240),
    fires: {},
  },
  { name: "a tiny disk that is half empty", n1: disk(200, 100), fires: {} },
  ...[disk(1_000, 255), disk(20_000, 1_999), disk(4_000_000, 10_239), disk(1_000, 0)].map((one) =>
    onNode("KeyholdDiskNearlyFull", one),
  ),
  {
    name: "a key rotation that takes ten minutes",
    n1: rotatedAt(5),
    all: rotatedAt(15),
    fires: {},
  },
  { n1: rotatedAt(5), fires: { KeyholdMasterKeysDiffer: [""] } },
  onNode("KeyholdPeerDown", { keyhold_peers_connected: constant(1) }),
  onCluster("KeyholdFrequentLeaderChanges", { keyhold_raft_leader_changes_total: rising(1) }),
  onCluster("KeyholdMemberLagging", { 'keyhold_member_lag_entries{member="n3"}': constant(1_001) }),
  onCluster("KeyholdMemberLagging", { 'keyhold_member_lagging{member="n3"}': constant(1) }),
  onCluster("KeyholdWritesFailing", {
    'keyhold_proposal_failures_total{reason="no_leader"}': rising(4),
  }),
  onNode("KeyholdSlowCommits", histogram("keyhold_commit_duration_seconds", 0.5, 2)),
  onNode("KeyholdSlowDisk", histogram("keyhold_log_fsync_duration_seconds", 0.1, 2)),
  onNode("KeyholdConnectionLimit", { keyhold_connections_over_limit_total: rising(1) }),
  onNode("KeyholdOverloaded", { keyhold_requests_shed_total: rising(1) }),
  onCluster("KeyholdQuotaNearlyFull", { keyhold_state_bytes: constant(81) }),
  onNode("KeyholdQuarantined", { keyhold_quarantined: constant(1) }),
  onNode("KeyholdStateMismatch", { keyhold_state_mismatch: constant(1) }),
  onNode("KeyholdEntrySkipped", { keyhold_entries_skipped_total: constant(1) }),
  onNode("KeyholdStateRepaired", { keyhold_state_repairs_total: "0+0x20 1+0x39" }),
  {
    ...onNode("KeyholdBackupsUnconfirmed", { keyhold_backups_unconfirmed: constant(3) }),
    at: "125m",
  },
  onNode("KeyholdForeignPeer", { keyhold_foreign_peers: constant(1) }),
  { n1: { keyhold_backup_rival_stores: constant(1) }, fires: { KeyholdRivalStore: [""] } },
  onNode("KeyholdTokenExpiring", { keyhold_tokens_expiring: constant(1) }),
  onNode("KeyholdCertificateExpiring", { keyhold_certificate_days_left: constant(0) }),
  onCluster("KeyholdBackupOverdue", { keyhold_backup_last_success_timestamp_seconds: constant(0) }),
  onCluster("KeyholdBackupOverdue", {
    keyhold_backup_last_success_timestamp_seconds: constant(4e9),
  }),
  onCluster("KeyholdJobUnhealthy", { 'keyhold_jobs{health="failing"}': constant(1) }),
  {
    // The client moves to the other node every three minutes.
    n1: { keyhold_clients_rejecting: "1 1 1 0 0 0 ".repeat(10).trim() },
    all: { keyhold_clients_rejecting: "0 0 0 1 1 1 ".repeat(10).trim() },
    fires: { KeyholdValueRejected: [""] },
  },
];

/** The series of one node, with the target labels that a ServiceMonitor adds. */
function seriesOf(cluster: string, node: string, changes: object) {
  const target = `job="keyhold",namespace="${cluster}",instance="${node}:7001",pod="${node}"`;
  return Object.entries({ ...healthy, ...changes }).map(([selector, values]) => {
    const [name, labels = ""] = selector.split(/[{}]/);
    const own = name === "keyhold_node_info" ? `cluster_id="${cluster}",node_id="${node}"` : labels;
    return { series: `${name}{${target},${own}}`, values };
  });
}

function unitTestOf({ n1 = {}, all = {}, at = "40m", fires }: Case) {
  const nodes = [
    seriesOf("a", "n1", { ...all, ...n1 }),
    seriesOf("a", "n2", all),
    seriesOf("b", "n1", {}),
    seriesOf("b", "n2", {}),
  ];
  const clusterOf = (alert) => (alert === "KeyholdNodeWaiting" ? "" : ',cluster_id="a"');
  const firing = Object.entries(fires).flatMap(([alert, ids]) =>
    ids.map((id) => ({
      labels: `{alertname="${alert}",namespace="a"${clusterOf(alert)}${id && `,node_id="${id}"`}}`,
      value: 1,
    })),
  );
  // Counts every alert that has fired at any time.
  const expr =
    'count by (alertname, namespace, cluster_id, node_id) (max_over_time(ALERTS{alertstate="firing"}[1h]))';
  return {
    interval: "1m",
    input_series: nodes.flat(),
    promql_expr_test: [{ expr, eval_time: at, exp_samples: firing }],
  };
}

function promtool(...args: string[]) {
  const { status, stdout, stderr } = spawnSync(program("promtool"), args, { encoding: "utf8" });
  expect(status, stdout + stderr).toBe(0);
}

test("every alert links to an entry of the runbook, and has a case in which it fires", () => {
  for (const { alert, annotations } of rules) {
    const [page, anchor] = annotations.runbook.split("#");
    expect([...anchorsOf(page)], alert).toContain(anchor);
    expect(readFileSync(join(root, page), "utf8")).toContain(`\`${alert}\``);
    expect(cases.flatMap(({ fires }) => Object.keys(fires))).toContain(alert);
  }
});

function expectPass(unitTest: object, interval = "1m") {
  const file = join(temporaryDirectory(), "test.json");
  writeFileSync(
    file,
    JSON.stringify({ rule_files: [rulesFile], evaluation_interval: interval, tests: [unitTest] }),
  );
  promtool("test", "rules", file);
}

/**
 * Each node is `CLUSTER INSTANCE`, with one sample a day. `firing` has `ALERT CLUSTER` by the time
 * of evaluation.
 */
function expectOverDays(
  nodes: Record<string, string>,
  up: Record<string, string>,
  firing: Record<string, string[]>,
) {
  const input_series = [
    ...Object.entries(nodes).map(([node, values]) => {
      const [cluster, instance] = node.split(" ");
      return {
        series: `keyhold_node_info{job="k",instance="${instance}",cluster_id="${cluster}",node_id="n1"}`,
        values,
      };
    }),
    ...Object.entries(up).map(([instance, values]) => ({
      series: `up{job="k",instance="${instance}"}`,
      values,
    })),
  ];
  const promql_expr_test = Object.entries(firing).map(([eval_time, alerts]) => ({
    expr: 'count by (alertname, cluster_id) (ALERTS{alertstate="firing"})',
    eval_time,
    exp_samples: alerts.map((one) => ({
      labels: one.replace(/(.*) (.*)/, '{alertname="$1",cluster_id="$2"}'),
      value: 1,
    })),
  }));
  expectPass({ interval: "1d", input_series, promql_expr_test }, "1d");
}

describe.skipIf(lacks("promtool"))("promtool", () => {
  test("an outage of all pods fires for 30 days, also beside another cluster of the same job", () => {
    const nodes = { "a 1": "1 1", "b 2": "1+0x40" };
    expectOverDays(
      nodes,
      { 1: "1 1", 2: "1+0x40" },
      { "3d": ["KeyholdClusterDown a"], "30d": ["KeyholdClusterDown a"], "32d": [] },
    );
  });

  test("a restore ends the alerts of the old cluster, and a later outage fires each alert once", () => {
    const [before, after] = ["a", "b"].map((cluster) => [
      `KeyholdClusterDown ${cluster}`,
      `KeyholdNodeDown ${cluster}`,
    ]);
    const nodes = { "a 1": "1 1", "b 1": "_ _ _ _ _ 1 1" };
    expectOverDays(nodes, { 1: "1 1 0 0 0 1 1 0+0x9" }, { "4d": before, "6d": [], "9d": after });
  });

  const counted = (count: number) =>
    `Cluster a has ${count} scheduled jobs that are failing. To name them, grant read:lock to the token of Prometheus.`;

  test.each([
    ["all", ["billing/x", "shop/y"], []],
    ["one", ["billing/x"], [counted(2)]],
    ["none", [], [counted(2)]],
  ])(
    "two failing jobs fire across a change of leader, if the scrape names %s",
    (_, names, others) => {
      const leading = (node: string, of: (value: number) => string) =>
        seriesOf("a", node, {
          'keyhold_jobs{health="failing"}': of(2),
          ...Object.fromEntries(
            names.map((name) => [`keyhold_job_health{job_name="${name}",health="failing"}`, of(1)]),
          ),
        });
      const alertOf = (summary: string, labels = {}) => ({
        exp_labels: {
          namespace: "a",
          cluster_id: "a",
          health: "failing",
          severity: "warning",
          ...labels,
        },
        exp_annotations: {
          summary,
          runbook: "docs/operations/troubleshooting.md#a-job-is-unhealthy",
        },
      });
      const exp_alerts = [
        ...names.map((name) =>
          alertOf(`The job ${name} of cluster a is failing.`, { job_name: name }),
        ),
        ...others.map((summary) => alertOf(summary)),
      ];
      expectPass({
        interval: "1m",
        input_series: [
          ...leading("n1", (value) => `${value}+0x7 stale`),
          ...leading("n2", (value) => `_x8 ${value}+0x9`),
        ],
        alert_rule_test: [{ eval_time: "10m", alertname: "KeyholdJobUnhealthy", exp_alerts }],
      });
    },
  );

  test("accepts the rules", () => promtool("check", "rules", "--lint-fatal", rulesFile));

  test.each(
    cases.map((one) => [
      one.name ? `nothing fires for ${one.name}` : `only ${Object.keys(one.fires)} fires`,
      one,
    ]),
  )("%s, beside a healthy cluster", (_name, one) => expectPass(unitTestOf(one)));
});
