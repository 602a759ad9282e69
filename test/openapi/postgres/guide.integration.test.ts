/** Runs the Express app of the lock guide. Only its ports and its wait for the lock differ. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { fencedPostgres } from "../../../openapi/postgres/fenced-postgres.ts";
import { toJavaScript } from "../../docs/example-runner.ts";
import { root } from "../../docs/pages.ts";
import { Running } from "../../docs/shell.ts";
import { freePorts } from "../../kit/ports.ts";
import { until } from "../../kit/until.ts";
import { lacks } from "../../programs.ts";
import { guideBlock, startKeyhold, startProxy, useDatabases } from "./database.ts";

describe.skipIf(lacks("postgres", "pgbouncer"))("the guide's handler", () => {
  const createDatabase = useDatabases();

  test("responds to committed, busy, lost and unknown as its table says, and exits on SIGTERM", async () => {
    const { address, admin, pool, payments, untilBlocked } = await createDatabase();
    const { cluster, client } = await startKeyhold();
    const { port: proxyPort, faults } = await startProxy(address.port);
    const [port] = await freePorts(1);
    // Inside the checkout, so that the app finds the built SDK and its libraries.
    const cwd = mkdtempSync(join(root, "dist/guide-"));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    const code = guideBlock("ts")
      .replaceAll(/http:\/\/127\.0\.0\.1:700\d/g, cluster.endpoints[0])
      .replaceAll(/\b3000\b/g, `${port}`);
    writeFileSync(join(cwd, "app.mjs"), toJavaScript(code));
    const env = {
      PGHOST: address.host,
      PGPORT: `${proxyPort}`,
      PGUSER: address.user,
      PGDATABASE: address.database,
    };
    const app = new Running(process.execPath, ["app.mjs"], { cwd, env });
    onTestFinished(() => app.stop());
    await until(() => app.output.includes("listening"));
    const post = async (id: string) => {
      const response = await fetch(`http://127.0.0.1:${port}/orders/${id}/pay`, { method: "POST" });
      return [response.status, await response.json()];
    };
    const options = { ttlMs: 60_000, waitMs: 60_000 };

    expect(await post("plain")).toEqual([200, { paid: true }]);

    // The lock is broken while the transaction is open.
    const blocker = await admin.connect();
    await blocker.query("BEGIN; LOCK TABLE payments");
    const broken = post("broken");
    await untilBlocked();
    await cluster.breakLock("orders/broken");
    expect(await broken).toEqual([503, { error: "postgres_failed" }]);
    blocker.release(true);

    await unwrap(client.locks.acquire("orders/busy", options));
    expect(await post("busy")).toEqual([409, { error: "wait_timeout" }]);

    faults.begin = async () => {
      await cluster.breakLock("orders/lost");
      await client.locks.using("orders/lost", options, (hold) =>
        fencedPostgres(pool).transaction(hold, () => undefined),
      );
    };
    expect(await post("lost")).toEqual([503, { error: "stale_fence" }]);
    faults.begin = undefined;

    faults.commit = "close";
    expect(await post("unknown")).toEqual([504, { error: "outcome_unknown" }]);
    expect(await payments()).toEqual(["plain", "unknown"]);
    faults.commit = undefined;
    expect(await post("unknown")).toEqual([200, { paid: true }]);
    expect(await payments()).toEqual(["plain", "unknown"]);

    app.child.kill("SIGTERM");
    await until(() => app.hasExited);
    expect(app.child.exitCode, app.errors).toBe(0);
  });
});
