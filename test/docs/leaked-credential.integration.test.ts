/** Runs the manual's steps for a leaked credential. */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { issue } from "../../src/node/security/ca/issuer.ts";
import { startGuardedApi } from "../kit/api/guarded-api.ts";
import { until } from "../kit/until.ts";
import { provider } from "../src/node/security/jwt/provider.ts";
import { credentialsOf, lab, valid } from "../src/node/security/tls/lab.ts";
import { runbooksOf } from "./pages.ts";
import { Shell } from "./shell.ts";

const hasJq = process.env["CI"] === "true" || spawnSync("bash", ["-c", "type jq"]).status === 0;
const steps = runbooksOf("docs/operations/authentication.md");

test.skipIf(!hasJq).each([
  ["token", "invoices", "keyhold token revoke invoices"],
  ["certificate", "invoices", "keyhold principal rm invoices"],
  ["JWT", "jwt:ann", "keyhold principal rm jwt:ann"],
])(
  "the steps end what a leaked %s has left, and show its changes",
  { timeout: 180_000 },
  async (kind, name, endAccess) => {
    const tls = { credentials: await credentialsOf("n1"), certificates: "optional" };
    const { on, admin: adminToken, principal } = await startGuardedApi({ tls });
    onTestFinished(() => on.stop());
    const token = await principal(
      [
        { kind: "config", verbs: ["read", "write", "delete"], prefix: "" },
        { kind: "lock", verbs: ["read", "acquire", "break"], prefix: "" },
      ],
      name,
    );
    const clientOf = (credential: object) => {
      const client = createClient({ endpoints: [on.url], ca: lab.cert, ...credential });
      onTestFinished(() => client.close());
      return client;
    };
    const certificate = await issue(
      lab,
      { name, uris: [`keyhold:client/${name}`], hosts: [] },
      valid,
    );
    const leaked = clientOf(
      { token: { token }, certificate, JWT: { token: provider.tokenOf() } }[kind],
    );
    const admin = clientOf({ token: adminToken });
    const shell = new Shell(on.url);
    const run = async (commands: string): Promise<string> => {
      const { code, output, errors } = await shell.run(
        commands,
        commands.replaceAll("invoices", name),
      );
      expect(code, errors).toBe(0);
      return output;
    };
    writeFileSync(join(shell.directory, "ca.crt"), lab.cert);
    await run(`set -o pipefail; export KEYHOLD_CA_FILE=ca.crt KEYHOLD_TOKEN=${adminToken}`);

    const terms = { ttlMs: 600_000, waitMs: 600_000 };
    const owners = async () =>
      (await unwrap(admin.leases.list())).items.map((lease) => lease.principal);
    for (const key of ["untouched", "flag", "removed"]) await unwrap(admin.config.put(key, 1));
    await unwrap(leaked.config.put("changed", 2));
    await unwrap(leaked.config.delete("removed"));
    await unwrap(leaked.config.rollouts.start("flag", 2, { steps: [{ percent: 5 }] }));
    await unwrap(leaked.locks.acquire("held", terms));
    const hold = await unwrap(admin.locks.acquire("granted", terms));
    await unwrap(admin.locks.acquire("awaited", terms));
    const waits = ["granted", "awaited"].map((lock) => leaked.locks.acquire(lock, terms));
    await until(async () => (await owners()).length === 5);

    await run(endAccess);
    const isDeleted = kind !== "token";
    expect(await leaked.config.put("changed", 3)).toMatchObject({
      error: { code: "unauthenticated" },
    });
    await hold.release();
    const left = (await unwrap(admin.leases.list())).items.filter(
      (lease) => lease.principal === name,
    );
    expect(left.map(({ holdings: [one] }) => `${one.kind} ${one.name}`).sort()).toEqual(
      isDeleted ? ["lock held"] : ["lock granted", "lock held", "waiter awaited"],
    );

    await run(steps.get("leak-leases"));
    expect(await owners()).toEqual(["admin"]);
    // If a poll was in flight, this error comes as the cause of an unknown outcome.
    // The next poll of a valid JWT is told that its principal is gone.
    const rejected = /Send a valid token|its principal \S+ does not exist/;
    for (const wait of waits) expect((await wait).error?.detail).toMatch(rejected);
    const changes = await run(steps.get("leak-changes"));
    for (const key of ["changed", "flag", "removed"]) expect(changes).toContain(key);
    expect(changes).not.toContain("untouched");
    if (!isDeleted) await run("keyhold rollout abort flag");
    expect((await unwrap(admin.config.list({ rolloutsOnly: true }))).items).toEqual([]);
  },
);
