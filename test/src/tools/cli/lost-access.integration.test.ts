/** What a running command does when its token loses access, and gets it back. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { until } from "../../../kit/until.ts";
import { endAll, Running } from "./command.ts";

let api: GuardedApi;
let client: KeyholdClient;

beforeAll(async () => {
  api = await startGuardedApi();
  const { service, url } = api.on;
  await until("the version", () => service.status().clusterVersion >= clusterVersionSupported);
  client = createClient({ endpoints: [url], token: api.admin });
});
afterEach(endAll);
afterAll(async () => {
  client.close();
  await api.on.stop();
});

const start = (token: string, ...args: string[]) =>
  new Running(args, { env: { KEYHOLD_ENDPOINTS: api.on.url, KEYHOLD_TOKEN: token } });

test.each(["permission", "token"])(
  "env and render resume after they lose their %s",
  async (name) => {
    const prefix = `${name}/`;
    const grants = [{ kind: "config", verbs: ["read"], prefix }] as const;
    const directory = temporaryDirectory();
    const [tokenFile = "", template = "", out = ""] = ["token", "template", "out"].map((file) =>
      join(directory, file),
    );
    writeFileSync(tokenFile, await api.principal(grants, name));
    writeFileSync(template, `{{ ${prefix}port }}`);
    unwrap(await client.config.put(`${prefix}port`, 1));
    const program = [
      process.execPath,
      "-e",
      "console.log(process.env.PORT); setInterval(() => {}, 1e3)",
    ];
    const env = start(`@${tokenFile}`, "env", prefix, "--", ...program);
    const render = start(`@${tokenFile}`, "render", template, "-o", out);
    const healthy = start(api.admin, "env", prefix, "--", ...program);
    const have = (port: number) =>
      env.stdout.endsWith(`${port}\n`) &&
      existsSync(out) &&
      readFileSync(out, "utf8") === `${port}`;
    const wait = (time: string) => start(api.admin, "clients", prefix, "--wait", time).ended();
    await until(() => have(1) && healthy.stdout !== "");

    if (name === "token") unwrap(await client.identity.revokeToken(name));
    else unwrap(await client.identity.putRole(name, [{ kind: "lock", verbs: ["read"], prefix }]));
    await until(() => [env, render].every(({ stderr }) => stderr.includes("The watch failed")));
    unwrap(await client.config.put(`${prefix}port`, 2));
    await until(() => healthy.stdout.endsWith("2\n"));
    expect(await wait("3s")).toMatchObject({
      status: 124,
      stderr: expect.stringContaining(name === "token" ? "" : "2 clients have lost the permission"),
    });

    if (name === "token") writeFileSync(tokenFile, await api.principal(grants));
    else unwrap(await client.identity.putRole(name, grants));
    await until(() => have(2));
    expect((await wait("20s")).status).toBe(0);
    for (const { stderr } of [env, render]) {
      expect(stderr.match(/The watch failed/g), stderr).toHaveLength(1);
      expect(stderr.match(/has resumed/g), stderr).toHaveLength(1);
    }
  },
);

test("each error names its remedy", { timeout: 120_000 }, async () => {
  const file = join(temporaryDirectory(), "bob.token");
  writeFileSync(file, api.admin);
  const errorOf = async (line: string, token = api.admin) =>
    (await start(token, ...line.split(" ")).ended()).stderr;
  unwrap(await client.config.put("vault/a", 1));
  unwrap(await client.config.policies.set("vault/", { sensitive: true, approvalRequired: true }));
  const { id } = unwrap(await client.config.requests.propose([{ key: "vault/a", value: 2 }]));
  for (const [line, remedy] of [
    ["policy update a/ --keep-for 30", "90d"],
    ["cp vault/ open/", "leave these keys out with --exclude"],
    [`whoami --token ${file}`, `write @${file}`],
    ["audit --action tokenrevoked", "tokenRevoked"],
    [`request approve ${id} ${id}`, `${id}: A principal other than its proposer`],
  ] as const)
    expect.soft(await errorOf(line)).toContain(remedy);

  const malformed = await errorOf("whoami", "khk_wrong");
  expect(malformed).toContain("keyhold token create");
  expect(malformed).not.toContain("Authorization");
  const { token } = unwrap(
    await client.identity.createToken({ principal: "admin", expiresInMs: 1_000 }),
  );
  const expired = await until(async () => (await errorOf("whoami", token)) || undefined);
  expect(expired).toMatch(/expired.*keyhold token create/);
  expect(expired).not.toContain("admin-token");
});

test.each(["deleted", "demoted"])(
  "the wait of a %s principal ends with one error",
  async (name) => {
    const hold = unwrap(await client.locks.acquire(name));
    const token = await api.principal([{ kind: "lock", verbs: ["acquire"], prefix: "" }], name);
    const waiting = start(token, "lock", "run", name, "--wait", "1m", "--", "true");
    await until(async () => unwrap(await client.locks.inspect(name)).queueLength === 1);
    if (name === "deleted") unwrap(await client.identity.deletePrincipal(name));
    else
      unwrap(await client.identity.putRole(name, [{ kind: "lock", verbs: ["read"], prefix: "" }]));
    const { status, stderr } = await waiting.ended();
    expect(stderr).not.toContain("could not withdraw");
    expect(status, stderr).toBe(8);
    await until(async () => unwrap(await client.locks.inspect(name)).queueLength === 0);
    await hold.release();
  },
);
