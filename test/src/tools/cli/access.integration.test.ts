import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { freeBasePort } from "../../../kit/ports.ts";
import { transcript } from "../../../kit/transcript.ts";
import { until } from "../../../kit/until.ts";
import { type Ended, endAll, Running, keyhold as run, startDev } from "./command.ts";

const directory = mkdtempSync(join(tmpdir(), "keyhold-access-"));
let env: Record<string, string> = {};
let dev: Awaited<ReturnType<typeof startDev>>;

beforeAll(async () => {
  dev = await startDev(1, [
    "--auth",
    "--data-dir",
    join(directory, "data"),
    "--log-level",
    "debug",
  ]);
  env = {
    KEYHOLD_ENDPOINTS: dev.endpoints,
    KEYHOLD_TOKEN: /export KEYHOLD_TOKEN=(\S+)/.exec(dev.stdout)?.[1] ?? "",
    XDG_CONFIG_HOME: join(directory, "settings"),
    NO_COLOR: "1",
  };
}, 120_000);

afterAll(async () => {
  await endAll();
  rmSync(directory, { recursive: true, force: true });
});

const keyhold = (...args: readonly string[]): Promise<Ended> => run(args, { env, cwd: directory });

describe("an administrator's session, and the records that it leaves", transcript, () => {
  test("an admin grants a service its permissions, and revokes them", {
    timeout: 120_000,
  }, async () => {
    expect(await keyhold("whoami", "-o", "raw")).toMatchObject({ status: 0, stdout: "admin\n" });
    expect(
      await keyhold("role", "set", "billing", "read,write:config:billing/*", "acquire:lock"),
    ).toMatchObject({ status: 0 });
    const created = await keyhold(
      "token",
      "create",
      "invoices",
      "--role",
      "billing",
      "--expires",
      "30d",
    );
    expect(created).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/^khk_[0-9a-z]+_[\w-]{43}\n$/),
    });
    writeFileSync(join(directory, "token"), created.stdout);
    const asProgram = (...args: readonly string[]) => keyhold(...args, "--token", "@token");
    expect(await asProgram("put", "billing/rates", "only-in-a-value")).toMatchObject({ status: 0 });
    expect(await asProgram("can", "write", "config", "billing/*")).toMatchObject({
      status: 0,
      stdout: "yes\n",
    });
    expect(await asProgram("can", "write", "config")).toMatchObject({ status: 8, stdout: "no\n" });
    expect(await asProgram("put", "other", "7")).toMatchObject({
      status: 8,
      stderr: expect.stringContaining("permission_denied"),
    });
  });

  test("granted roles and tokens are listed and revoked", { timeout: 120_000 }, async () => {
    const created = await keyhold(
      "token",
      "create",
      "guest",
      "--role",
      "admin",
      "--label",
      "phone",
    );
    const id = created.stdout.split("_")[1] ?? "";
    const [roles, principals, tokens] = await Promise.all(
      ["role", "principal", "token"].map((what) => keyhold(what, "ls")),
    );
    expect(roles?.stdout).toContain("read,write:config:billing/* acquire:lock");
    expect(principals?.stdout).toMatch(/^guest +admin$/m);
    expect(tokens?.stdout).toMatch(new RegExp(`^${id} +guest .* phone *$`, "m"));
    expect(await keyhold("token", "revoke", `khk_${id}_secret`)).toMatchObject({
      status: 2,
      stderr: `keyhold: nothing was revoked: pass only the token's ID, which is ${id}\n`,
    });
    expect(await keyhold("token", "revoke", id)).toMatchObject({ status: 0 });
    const late = await keyhold("whoami", "--token", created.stdout.trim());
    expect(late).toMatchObject({ status: 8, stderr: expect.stringContaining("unauthenticated") });
    expect(await keyhold("principal", "rm", "guest")).toMatchObject({ status: 0 });
    expect(await keyhold("role", "rm", "billing")).toMatchObject({
      status: 4,
      stderr: expect.stringContaining("invoices"),
    });
  });

  test("the audit log names the actor, and exports one record per line", async () => {
    const shown = await keyhold("audit", "--action", "tokenRevoked");
    expect(shown.stdout).toMatch(
      /^NUMBER +TIME +PRINCIPAL +ACTION +TARGET +DETAILS +ADDRESS *\n *\d+ +\S+Z +admin +tokenRevoked +\S+ +guest +127\.0\.0\.1 *\n$/,
    );
    const lines = (await keyhold("audit", "--after", "2", "-o", "jsonl")).stdout.trim().split("\n");
    const numbers = lines.map((line) => (JSON.parse(line) as { readonly number: number }).number);
    expect(numbers).toEqual(numbers.map((_, i) => numbers.length + 2 - i));
  });

  test("audit --follow prints the oldest record first, and survives a token file rotation", async () => {
    const create = async () =>
      (await keyhold("token", "create", "collector", "--role", "admin")).stdout;
    const first = await create();
    writeFileSync(join(directory, "collector"), first);
    const following = new Running(["audit", "--follow", "-o", "raw", "--token", "@collector"], {
      env,
      cwd: directory,
    });
    await expect.poll(() => following.stdout).toMatch(/^1\n2\n/);
    writeFileSync(join(directory, "collector"), await create());
    expect(await keyhold("token", "revoke", first.split("_")[1] ?? "")).toMatchObject({
      status: 0,
    });
    const all = (await keyhold("audit", "-o", "raw")).stdout.trim().split("\n").reverse();
    await expect.poll(() => following.stdout.trim().split("\n")).toEqual(all);
    await following.end();
    expect(await following.ended()).toMatchObject({ status: 0 });
  });

  test("token create keeps existing roles, and audit --after rejects a number past the end of the log", async () => {
    expect(await keyhold("token", "create", "collector", "--role", "billing")).toMatchObject({
      status: 2,
      stdout: "",
      stderr: expect.stringContaining("with different roles (admin)"),
    });
    expect(await keyhold("audit", "--follow", "--after", "1200")).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("the last record is"),
    });
  });

  test("a context stores its cluster's token in a file that only its owner can read", async () => {
    const [endpoints = "", token = ""] = [env["KEYHOLD_ENDPOINTS"], env["KEYHOLD_TOKEN"]];
    expect(await keyhold("context", "set", "prod", endpoints, "--token", token)).toMatchObject({
      status: 0,
    });
    expect(statSync(join(directory, "settings/keyhold/contexts.json")).mode & 0o777).toBe(0o600);
    const others = { XDG_CONFIG_HOME: join(directory, "settings") };
    expect(await run(["whoami", "-o", "raw"], { env: others })).toMatchObject({
      status: 0,
      stdout: "admin\n",
    });
    expect(await run(["whoami", "--token", "@/nowhere"], { env: others })).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("/nowhere"),
    });
  });

  test("an invalid permission is rejected with the list of valid words", async () => {
    const refused = await keyhold("role", "set", "x", "reed:config");
    expect(refused).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("actions: read, write"),
    });
  });

  test("an exact name that looks like a prefix is rejected, with the right spelling", async () => {
    const set = await keyhold("role", "set", "narrow", "read:config:billing/");
    expect(set).toMatchObject({
      status: 2,
      stderr: expect.stringContaining('write "read:config:billing/*"'),
    });
  });

  test("no log level contains a token or a value", () => {
    const logged = dev.stdout + dev.stderr;
    expect(logged).toContain("identity changed");
    expect(logged.match(/khk_[0-9a-z]+_[\w-]{43}/g)).toBe(null);
    expect(logged).not.toContain("only-in-a-value");
  });
});

test("keyhold dev explains how to recover a lost token, and then shows the new token file", {
  timeout: 180_000,
}, async () => {
  const data = join(directory, "lost");
  const args = [
    "dev",
    "--one",
    "--auth",
    "--data-dir",
    data,
    "--base-port",
    String(await freeBasePort(1)),
  ];
  const greeting = async () => {
    const running = new Running(args, {});
    await until(
      "the node is ready",
      60_000,
      () => running.stdout.includes("Press Ctrl-C to stop") || undefined,
    );
    await running.end();
    return running.stdout;
  };
  await greeting();
  rmSync(join(data, "n1", "admin-token"));
  expect(await greeting()).toContain(`npx keyhold recover ${data}/n1\n`);
  expect(await keyhold("recover", join(data, "n1"))).toMatchObject({ status: 0 });
  expect(await greeting()).toContain(`export KEYHOLD_TOKEN=@${data}/n1/recovered-token\n`);
});
