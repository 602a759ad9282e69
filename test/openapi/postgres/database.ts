import { once } from "node:events";
import { connect, createServer } from "node:net";
import { Pool } from "pg";
import { afterAll, beforeAll, onTestFinished, vi } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { createTestCluster } from "../../../src/server/test-cluster.ts";
import { readPage } from "../../docs/pages.ts";
import { addressOf, type Postgres, startPostgres } from "../../kit/postgres.ts";
import { until } from "../../kit/until.ts";

/** The first fenced block in `language` after the heading `heading` of a page. */
export function blockOf(page: string, heading: string, language: string): string {
  const pattern = new RegExp(`^#+ ${heading}$.*?^\`\`\`${language}\\b.*?\\n(.*?)^\`\`\`$`, "ms");
  return pattern.exec(readPage(page))[1];
}

export const guideBlock = (language: string) =>
  blockOf("docs/guides/locks.md", "Take a fenced lock in an Express app", language);

/**
 * Runs a server for the tests of a `describe` block. Returns a function that gives a test its own
 * database, with the tables of the guide.
 */
export function useDatabases() {
  let server: Postgres;
  let count = 0;
  beforeAll(async () => {
    server = await startPostgres();
  });
  afterAll(() => server?.[Symbol.asyncDispose]());

  return async (route: "direct" | "pgbouncer" = "direct") => {
    const name = `test_${++count}`;
    const owner = openPool(addressOf(server.direct));
    await owner.query(`CREATE DATABASE ${name}`);
    // A database has 300 files. Once they are on disk, deleting those of all tests can take minutes.
    onTestFinished(async () => void (await owner.query(`DROP DATABASE ${name} WITH (FORCE)`)));
    const admin = openPool(addressOf(server.direct, name));
    await admin.query(guideBlock("sql"));
    const address = addressOf(server[route], name);
    const rows = async (text: string, values = []) =>
      (await admin.query({ text, values, rowMode: "array" })).rows;
    return {
      address,
      admin,
      pool: openPool(address),
      rows,
      payments: async () => (await rows("SELECT order_id FROM payments ORDER BY 1")).flat(),
      untilBlocked: () =>
        until(async () => (await rows("SELECT FROM pg_locks WHERE NOT granted")).length > 0),
    };
  };
}

/** A pool for the running test. */
export function openPool(options): Pool {
  const pool = new Pool(options).on("error", () => undefined);
  onTestFinished(() => pool.end());
  return pool;
}

/** A Keyhold cluster and its client for the running test. */
export async function startKeyhold() {
  const cluster = await createTestCluster();
  const client = createClient({ endpoints: cluster.endpoints, requestTimeoutMs: 60_000 });
  onTestFinished(async () => {
    client.close();
    await cluster.stop();
  });
  return { cluster, client };
}

/**
 * A port that leads to `port`. With `faults.commit`, the server's response to a commit is dropped,
 * and the connection closes or goes silent. `faults.begin` is awaited before a BEGIN is passed on.
 */
export async function startProxy(port: number) {
  const faults: { commit?: "close" | "silence"; begin?: () => Promise<unknown> } = {};
  const proxy = createServer((client) => {
    const server = connect(port, "127.0.0.1");
    let fault: typeof faults.commit;
    client.on("data", async (chunk) => {
      if (chunk.includes("BEGIN")) await faults.begin?.();
      if (chunk.includes("COMMIT")) fault = faults.commit;
      server.write(chunk);
    });
    server.on("data", (chunk) => {
      if (fault === undefined) client.write(chunk);
      else if (fault === "close") client.destroy();
    });
    for (const socket of [client, server])
      socket
        .on("error", () => undefined)
        .on("close", () => (socket === client ? server : client).destroy());
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  return { port: proxy.address().port, faults };
}

/** The hold is then checked only by the transaction's own steps, until the test advances the time. */
export function stopClock(): void {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
}

/** A pool whose clients have only the documented methods, and what `moreOf` returns. */
export function compatible(pool, moreOf) {
  return {
    totalCount: 0,
    async connect() {
      const client = await pool.connect();
      const bound = ["query", "on", "off", "release"].map((key) => [key, client[key].bind(client)]);
      return { ...Object.fromEntries(bound), ...moreOf(client) };
    },
  };
}

export const holdOf = (fence: number, more = {}) => ({
  name: "a",
  fence,
  storeId: "s1",
  ttlMs: 60_000,
  ...more,
});
export const pay = (id: string) => (tx) =>
  tx.query("INSERT INTO payments VALUES ($1)", [id]).then(() => id);
export const failure = (code: string, more = {}) => ({ ok: false, error: { code, ...more } });

/** Starts a transaction that runs `work`, and stays open until `finish` is called. */
export async function keepOpen(db, hold, work, options = {}) {
  let resume: (() => void) | undefined;
  const waiting = async (tx) => {
    await work(tx);
    await new Promise<void>((resolve) => {
      resume = resolve;
    });
  };
  const result = db.transaction(hold, waiting, options);
  await until(() => resume !== undefined);
  return {
    finish() {
      resume();
      return result;
    },
  };
}
