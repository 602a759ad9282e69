/** What a running command does when its token loses access, and gets it back. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../openapi/client/index.ts";
import { clusterVersionSupported } from "../../../src/machine/versions.ts";
import { type GuardedApi, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";
import { until } from "../../kit/until.ts";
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
