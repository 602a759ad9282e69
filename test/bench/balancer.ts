/** Whether HAProxy, which checks `/readyz` as in the manual, keeps nodes in service under stress. */
import { spawn } from "node:child_process";
import { Console } from "node:console";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import { freePorts } from "../kit/ports.ts";
import { SlowNetwork } from "../kit/slow-network.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { until } from "../kit/until.ts";
import { program } from "../programs.ts";
import { builtRelease } from "../upgrade/releases.ts";
import { closedLoop, percentile } from "./closed-loop.ts";
import { HttpClient } from "./http-client.ts";

type Options = {
  readonly against: string;
  readonly rounds: number;
  readonly seconds: number;
  readonly clients: number;
};

type Trouble = {
  readonly clients: number;
  readonly valueBytes: number;
  readonly roundTripMs?: number;
  readonly killsLeader?: boolean;
};

export async function runBalancer({ against, rounds, seconds, clients }: Options): Promise<void> {
  const troubles: Record<string, Trouble> = {
    surge: { clients, valueBytes: 256 },
    "large values": { clients: 64, valueBytes: 500_000 },
    "400 ms apart": { clients: 64, valueBytes: 256, roundTripMs: 400 },
    "leader kill": { clients: 64, valueBytes: 256, killsLeader: true },
  };
  const builds = { keyhold: undefined, [against]: builtRelease(against).main };
  const rows: object[] = [];
  for (const [name, trouble] of Object.entries(troubles))
    for (let round = 0; round < rounds; round++)
      for (const [build, main] of Object.entries(builds))
        rows.push({ trouble: name, build, ...(await measure(trouble, main, seconds)) });
  new Console(process.stdout).table(rows);
}

/** Half of the clients write, and the others read. Each run has a new cluster. */
async function measure(trouble: Trouble, main: string | undefined, seconds: number) {
  const { clients, valueBytes, roundTripMs, killsLeader } = trouble;
  await using network = new SlowNetwork({ roundTripMs });
  await using cluster = await TestCluster.start({
    environment: {
      KEYHOLD_ELECTION_TICKS: "50",
      KEYHOLD_HEARTBEAT_TICKS: "5",
      KEYHOLD_ADDRESS_CONNECTIONS_PERCENT: "100",
    },
    ...(roundTripMs && { network }),
    ...(main && { main }),
  });
  const leader = await cluster.leader();
  using proxy = await startHaproxy(cluster.urls);
  const http = new HttpClient(proxy.url);
  const put = { method: "PUT", path: "/v1/config/k", body: JSON.stringify("x".repeat(valueBytes)) };
  await until(() =>
    http.send(put).then(
      ({ status }) => status < 300,
      () => false,
    ),
  );

  const killed = killsLeader && delay(seconds * 300).then(() => leader.kill());
  const report = await closedLoop(
    async (client) => {
      const { status } = await http.send(
        client % 2 === 0 ? put : { method: "GET", path: put.path },
      );
      if (status >= 300) throw new Error(`status ${status}`);
    },
    { clients, warmupSeconds: 0, seconds, use: () => undefined },
  );
  await killed;
  http.close();
  return {
    "calls/s": Math.round(report.latenciesMs.length / report.seconds),
    "p99 ms": Math.round(percentile(report.latenciesMs, 0.99)),
    failed: report.errors,
    "nodes taken out": proxy.events.filter((line) => line.includes(" is DOWN")).length,
    "all taken out": proxy.events.filter((line) => line.includes("has no server available")).length,
  };
}

async function startHaproxy(urls: readonly string[]) {
  const [port] = await freePorts(1);
  const directory = mkdtempSync(join(tmpdir(), "keyhold-haproxy-"));
  const file = join(directory, "haproxy.cfg");
  const lines = [
    "global",
    "  log stdout format raw local0 notice",
    "listen nodes",
    `  bind 127.0.0.1:${port}`,
    "  log global",
    "  mode http",
    "  timeout connect 1s",
    "  timeout client 75s",
    "  timeout server 75s",
    "  retries 3",
    "  option redispatch 1",
    "  balance roundrobin",
    "  option httpchk GET /readyz",
    "  default-server check inter 1s fastinter 200ms downinter 200ms rise 1",
    ...urls.map((url, i) => `  server n${i + 1} ${new URL(url).host}`),
  ];
  writeFileSync(file, `${lines.join("\n")}\n`);
  const child = spawn(program("haproxy"), ["-db", "-f", file], {
    stdio: ["ignore", "pipe", "ignore"],
  });
  const events: string[] = [];
  createInterface({ input: child.stdout }).on("line", (line) => events.push(line));
  return {
    url: `http://127.0.0.1:${port}`,
    events,
    [Symbol.dispose]() {
      child.kill();
      rmSync(directory, { recursive: true });
    },
  };
}
