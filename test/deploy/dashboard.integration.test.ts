import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { metricSpecs } from "../../api/metrics/definitions.ts";
import { createClient } from "../../openapi/client/index.ts";
import { createTestCluster } from "../../src/server/test-cluster.ts";
import { root } from "../docs/pages.ts";
import { freePorts } from "../kit/ports.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { lacks, program } from "../programs.ts";

const dashboard = JSON.parse(readFileSync(join(root, "deploy/monitoring/dashboard.json"), "utf8"));
const rulesFile = join(root, "deploy/monitoring/alerts.yaml");

/**
 * Starts a Prometheus that scrapes `urls`, with the labels of a ServiceMonitor, and evaluates the
 * alert rules.
 */
async function startPrometheus(urls: readonly string[]) {
  const directory = temporaryDirectory();
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const targets = urls.map((url, i) => ({
    targets: [new URL(url).host],
    labels: { namespace: "prod", pod: `keyhold-${i}` },
  }));
  const config = {
    global: { scrape_interval: "500ms", evaluation_interval: "1s" },
    rule_files: [rulesFile],
    scrape_configs: [{ job_name: "any-name", static_configs: targets }],
  };
  writeFileSync(join(directory, "config.json"), JSON.stringify(config));
  const flags = [
    `--config.file=${directory}/config.json`,
    `--storage.tsdb.path=${directory}/data`,
    `--web.listen-address=${address}`,
  ];
  const child = spawn(program("prometheus"), [...flags, "--log.level=error"], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  const closed = once(child, "close");
  return {
    async get(path: string, parameters = {}) {
      const body = await (
        await fetch(`http://${address}/api/v1/${path}?${new URLSearchParams(parameters)}`)
      ).json();
      expect(body, JSON.stringify(parameters)).toMatchObject({ status: "success" });
      return body.data;
    },
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await closed;
    },
  };
}

test.skipIf(lacks("prometheus"))(
  "every query of the dashboard returns data for the selected one of two clusters",
  async () => {
    await using cluster = await TestCluster.start({
      environment: { KEYHOLD_BACKUP_TO: temporaryDirectory() },
    });
    await using other = await createTestCluster();
    await using prometheus = await startPrometheus([...cluster.urls, ...other.endpoints]);
    const client = createClient({ endpoints: cluster.urls });
    onTestFinished(() => client.close());
    const { clusterId } = (await client.cluster.status()).value;
    const job = 'a "b" \\n {c}, é';
    await client.jobs.run(job, { tick: 1, rerun: false }, () => {});
    await client.jobs.run(job, { tick: 2, rerun: false }, () => ({ ok: false }));
    const query = async (expr: string) => {
      const text = expr.replaceAll("$cluster", clusterId).replaceAll("$__rate_interval", "1m");
      const { result } = await prometheus.get("query", { query: text });
      return result
        .map(({ metric, value }) => ({ metric, value: Number(value[1]) }))
        .filter(({ value }) => !Number.isNaN(value));
    };
    const targets = dashboard.panels.flatMap(({ title, targets = [] }) =>
      targets.map((target) => ({ title, ...target })),
    );
    expect(targets.length).toBeGreaterThan(30);

    // A rate needs activity between two scrapes, so every attempt makes some.
    const withoutData = async () => {
      await client.config.put("key", 1);
      await Promise.all(
        [1, 2].map(() =>
          client.locks.using("lock", { ttlMs: 10_000, waitMs: 10_000 }, () => undefined),
        ),
      );
      const missing: string[] = [];
      for (const { title, expr, legendFormat } of targets) {
        const labels = [...legendFormat.matchAll(/\{\{(\w+)\}\}/g)].map(([, label]) => label);
        const series = await query(expr);
        if (
          series.length === 0 ||
          series.some(({ metric }) => labels.some((label) => !(label in metric)))
        )
          missing.push(title);
      }
      return missing;
    };
    await expect.poll(withoutData, { interval: 500, timeout: 100_000 }).toEqual([]);

    const valuesOf = async (title: string) =>
      (await query(targets.find((one) => one.title === title).expr)).map(({ value }) => value);
    await expect.poll(() => valuesOf("Connected peers")).toEqual([2, 2, 2]);
    await expect.poll(() => valuesOf("Keys")).toEqual([1]);
    await expect.poll(() => valuesOf("Members not scraped")).toEqual([0]);
    const alerts = async () =>
      (await prometheus.get("alerts")).alerts
        .filter(({ labels }) => labels.alertname === "KeyholdJobUnhealthy")
        .map(({ annotations }) => annotations.summary);
    await expect.poll(alerts).toEqual([`The job ${job} of cluster ${clusterId} is failing.`]);
    const [, metric, label] =
      /^label_values\((\w+), (\w+)\)$/.exec(dashboard.templating.list[1].query) ?? [];
    await expect
      .poll(() => prometheus.get(`label/${label}/values`, { "match[]": metric }))
      .toHaveLength(2);

    // The unit tests of the rules use invented series, so they cannot notice a wrong name.
    const names = await prometheus.get("label/__name__/values");
    const { rules } = parse(readFileSync(rulesFile, "utf8")).groups[0];
    expect(names).toEqual(
      expect.arrayContaining(rules.flatMap(({ expr }) => expr.match(/(?<!:)keyhold_\w+/g) ?? [])),
    );
    const evaluated = (await prometheus.get("rules")).groups[0].rules;
    expect(evaluated.filter(({ health, state }) => health !== "ok" || state === "firing")).toEqual(
      [],
    );
  },
);

test.skipIf(lacks("promtool"))("promtool objects only to names that were released", async () => {
  await using cluster = await createTestCluster();
  const input = await (await fetch(`${cluster.endpoints[0]}/metrics`)).text();
  const { stdout, stderr } = spawnSync(program("promtool"), ["check", "metrics"], {
    input,
    encoding: "utf8",
  });
  const objections = (stdout + stderr).trim().split("\n");
  expect([...new Set(objections.map((line) => line.split(" ")[0]))].sort()).toEqual([
    "keyhold_certificate_days_left",
    "nodejs_active_handles_total",
    "nodejs_active_requests_total",
    "nodejs_active_resources_total",
  ]);
  for (const [, name, labels] of input.matchAll(/^(keyhold_\w+?)(?:_count)?\{(?!le=)(.*)\} /gm))
    if (name in metricSpecs)
      expect([...labels.matchAll(/(\w+)="/g)].map(([, label]) => label)).toEqual(
        metricSpecs[name].labels,
      );
});
