/**
 * Measures the cost of security features on puts, adding tokens, TLS and encryption at rest in that
 * order.
 */

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { at } from "../../src/base/at.ts";
import { adminTokenFileIn } from "../../src/cli/dev/data-directory.ts";
import { newKey } from "../../src/security/encryption/keyring.ts";
import { TestCluster } from "../cluster/test-cluster.ts";
import { closedLoop } from "./closed-loop.ts";
import { HttpClient } from "./http-client.ts";
import { createWork } from "./work.ts";

/** The number of rounds and clients, and the warmup and measurement seconds. */
export type ProtectionCostOptions = {
  readonly rounds: number;
  readonly clients: number;
  readonly seconds: number;
  readonly warmup: number;
};

const valueBytes = 256;

/** A long election timeout, so that an election on a busy machine does not distort the result. */
const environment = { KEYHOLD_LOG_LEVEL: "warn", KEYHOLD_ELECTION_TICKS: "150" };
const guarded = { ...environment, KEYHOLD_AUTH: "required" };

type Guarded = { readonly cluster: TestCluster; readonly headers: Readonly<Record<string, string>> };

/** Prints each round, then each secured cluster's median relative to the unsecured one. */
export async function runProtectionCost(options: ProtectionCostOptions): Promise<void> {
  await using openCluster = await TestCluster.start({ environment });
  await using tokenCluster = await TestCluster.start({ environment: guarded });
  await using tlsCluster = await TestCluster.start({ environment: guarded, tls: true });
  const keyFile = join(at(openCluster.nodes, 0).dataDir, "..", "master.key");
  writeFileSync(keyFile, newKey().toString("hex"), { mode: 0o600 });
  await using encryptedCluster = await TestCluster.start({
    environment: { ...guarded, KEYHOLD_ENCRYPTION_KEY_FILE: keyFile },
    tls: true,
  });
  const rows = [
    { name: "open", cluster: openCluster, headers: {} },
    { name: "tokens", ...(await signIn(tokenCluster)) },
    { name: "tokens, TLS", ...(await signIn(tlsCluster)) },
    { name: "tokens, TLS, encrypted folders", ...(await signIn(encryptedCluster)) },
  ].map((row) => ({ ...row, costs: [] as Cost[] }));
  for (let round = 0; round < options.rounds; round += 1) {
    // After the first round, only the connections need warming up.
    for (const row of rows) row.costs.push(await measure(row, round === 0 ? options : { ...options, warmup: 1 }));
    print(rows.map(({ name, costs }) => `${name}: ${text(at(costs, round))}`).join("; "));
  }
  for (const { name, costs } of rows.slice(1)) {
    const ratio = (of: keyof Cost) => median(costs.map((cost, round) => cost[of] / at(at(rows, 0).costs, round)[of])).toFixed(2);
    print(
      `${name}: ${ratio("perSecond")} times the puts of the open cluster, ${ratio("cpuUs")} times its processor time for each`,
    );
  }
}

/** Authenticates as the first admin, whose token is on one of the nodes. */
async function signIn(cluster: TestCluster): Promise<Guarded> {
  const dataDirs = cluster.nodes.map(({ dataDir }) => dataDir);
  const file = await adminTokenFileIn(dataDirs, new AbortController().signal);
  if (file === undefined) throw new Error(`no admin was made in ${join(at(dataDirs, 0), "..")}`);
  return { cluster, headers: { authorization: `Bearer ${readFileSync(file, "utf8").trim()}` } };
}

export type Cost = { readonly cpuUs: number; readonly perSecond: number };

export async function measure({ cluster, headers }: Guarded, { clients, seconds, warmup }: ProtectionCostOptions): Promise<Cost> {
  const http = cluster.urls.map((url) => new HttpClient(url, headers));
  const put = createWork("put", { bytes: valueBytes });
  const report = await closedLoop((client) => put(at(http, client % http.length), client), {
    clients,
    warmupSeconds: warmup,
    seconds,
    use: () => cluster.nodes.reduce((sum, node) => sum + node.cpuSeconds(), 0),
  });
  for (const client of http) client.close();
  if (report.errors > 0) throw new Error(`${report.errors} puts failed: ${report.firstError}`);
  const puts = report.latenciesMs.length;
  return { cpuUs: ((report.after - report.before) * 1e6) / puts, perSecond: puts / report.seconds };
}

export function median(numbers: readonly number[]): number {
  return at(
    numbers.toSorted((a, b) => a - b),
    numbers.length >> 1,
  );
}

function text({ cpuUs, perSecond }: Cost): string {
  return `${cpuUs.toFixed(0)} us, ${perSecond.toFixed(0)}/s`;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
