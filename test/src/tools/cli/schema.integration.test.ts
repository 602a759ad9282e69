import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Ended, endAll, keyhold as run, startDev } from "./command.ts";

const directory = mkdtempSync(join(tmpdir(), "keyhold-schema-"));
let env: Record<string, string> = {};

beforeAll(async () => {
  const dev = await startDev(1, ["--data-dir", join(directory, "data")]);
  env = {
    KEYHOLD_ENDPOINTS: dev.endpoints,
    XDG_CONFIG_HOME: directory,
    NO_COLOR: "1",
  };
}, 120_000);

afterAll(async () => {
  await endAll();
  rmSync(directory, { recursive: true, force: true });
});

const keyhold = (...args: readonly string[]): Promise<Ended> => run(args, { env, cwd: directory });

test("a schema is checked, set, shown, enforced and deleted", { timeout: 120_000 }, async () => {
  writeFileSync(join(directory, "pool.json"), '{"required":["size"]}');
  await keyhold("put", "pools/a", "{}");
  const broken = {
    status: 2,
    stderr: expect.stringContaining("must have required property 'size'"),
  };
  expect(await keyhold("schema", "check", "pools/", "pool.json")).toMatchObject(broken);
  const refused = await keyhold("schema", "set", "pools/", "pool.json");
  expect(refused).toMatchObject(broken);
  expect(refused.stderr).toContain("--force");
  expect(
    await keyhold("schema", "set", "pools/", "pool.json", "--force", "-m", "sizes"),
  ).toMatchObject({
    status: 0,
    stdout: "created the schema for pools/\n",
  });
  expect(await keyhold("schema", "check", "pools/")).toMatchObject(broken);
  expect(await keyhold("put", "pools/b", "{}")).toMatchObject(broken);
  expect(await keyhold("put", "pools/a", '{"size":1}')).toMatchObject({ status: 0 });
  expect(await keyhold("schema", "check", "pools/")).toMatchObject({ status: 0 });
  expect((await keyhold("schema", "get", "pools/")).stdout).toBe('{"required":["size"]}\n');
  expect((await keyhold("schema", "ls")).stdout).toMatch(/^pools\/ .* sizes *$/m);
  writeFileSync(join(directory, "pools.json"), '{"pools/c":{},"pools/d":{"size":1}}');
  expect(await keyhold("apply", "pools.json", "--dry-run")).toMatchObject(broken);
  expect(await keyhold("apply", "pools.json")).toMatchObject(broken);
  expect((await keyhold("ls", "pools/", "-o", "raw")).stdout).toBe("pools/a\n");
  expect(await keyhold("schema", "rm", "pools/")).toMatchObject({ status: 0 });
  expect(await keyhold("put", "pools/b", "{}")).toMatchObject({ status: 0 });
});

test("a policy is set, shown, enforced and deleted", { timeout: 120_000 }, async () => {
  const set = [
    "policy",
    "set",
    "flags/",
    "--needs-condition",
    "--keys",
    "1",
    "--keep-versions",
    "50",
    "--keep-for",
    "1d",
    "-m",
    "few",
  ];
  expect(await keyhold(...set)).toMatchObject({
    status: 0,
    stdout: "created the policy for flags/\n",
  });
  expect((await keyhold("policy", "get", "flags/")).stdout).toBe(
    '{"preconditionRequired":true,"keysMax":1,"keptVersionsMax":50,"keptMsMax":86400000}\n',
  );
  expect(await keyhold("put", "flags/a", "1")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("precondition_required"),
  });
  expect(await keyhold("put", "flags/a", "1", "--create")).toMatchObject({ status: 0 });
  expect(await keyhold("put", "flags/b", "1", "--create")).toMatchObject({
    status: 7,
    stderr: expect.stringContaining("prefix_full"),
  });
  expect(await keyhold("policy", "set", "flags/")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("policy rm flags/"),
  });
  expect((await keyhold("policy", "ls")).stdout).toMatch(
    /^flags\/ +1 +1 +\{.*"keysMax":1,"keptVersionsMax":50,"keptMsMax":86400000\} *$/m,
  );
  expect(await keyhold("policy", "rm", "flags/")).toMatchObject({ status: 0 });
  expect(await keyhold("put", "flags/b", "1")).toMatchObject({ status: 0 });
});

test("a policy violation comes with a hint for the CLI", { timeout: 120_000 }, async () => {
  await keyhold("put", "strict/a", "1");
  await keyhold("policy", "set", "strict/", "--needs-condition", "--needs-comment");
  expect((await keyhold("del", "strict/a")).stderr).toContain("; pass --if-revision");
  expect((await keyhold("put", "strict/b", "1", "--create")).stderr).toContain(
    "; add a comment with -m",
  );
  await keyhold("policy", "set", "reviewed/", "--needs-approval");
  expect(await keyhold("put", "reviewed/a", "1")).toMatchObject({
    status: 8,
    stderr: expect.stringContaining("approval requires authentication"),
  });
  expect((await keyhold("policy", "set", "reviewed/", "--needs-comment")).stderr).toContain(
    "use `keyhold policy update --remove RULE`",
  );
});
