import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { endAll, keyhold, startDev } from "./command.ts";

const directory = mkdtempSync(join(tmpdir(), "keyhold-purge-"));
let endpoints: string;
let client: KeyholdClient;
beforeAll(async () => {
  ({ endpoints } = await startDev(1, ["--data-dir", join(directory, "data")]));
  client = createClient({ endpoints: [endpoints], requestTimeoutMs: 50_000 });
}, 150_000);
afterAll(async () => {
  client?.close();
  await endAll();
  rmSync(directory, { recursive: true });
});

const run = (line: string) =>
  keyhold(line.split(" "), { env: { KEYHOLD_ENDPOINTS: endpoints, NO_COLOR: "1" } });

test("a purged value is missing from the history, a restore and a later snapshot file", async () => {
  const leaked = unwrap(await client.config.put("db/password", "hunter2")).modRevision;
  unwrap(await client.config.put("db/password", "rotated"));
  const isInSnapshot = async (name: string) => {
    const file = join(directory, name);
    expect(await run(`snapshot save ${file}`)).toMatchObject({ status: 0 });
    const text = readFileSync(file, "latin1");
    const decoded = text.match(/[A-Za-z0-9+/]{8,}/g).map((part) => Buffer.from(part, "base64"));
    return [text, ...decoded].some((part) => part.includes("hunter2"));
  };
  expect(await isInSnapshot("before")).toBe(true);

  expect((await run(`purge db/password ${leaked}`)).stderr).toContain("pass --yes");
  expect(await run(`purge db/password ${leaked} --yes -o table`)).toMatchObject({
    status: 0,
    stdout: "1 version of db/password purged\n",
    stderr: expect.stringContaining("Rotate a leaked secret anyway."),
  });
  expect(await isInSnapshot("after")).toBe(false);
  expect((await run("history db/password -o table")).stdout).toContain("(purged at ");
  expect((await run(`history db/password --restore ${leaked}`)).stderr).toContain("was purged");
}, 120_000);

test("a large folder is deleted and rolled back with --in-parts, which the rejection names", async () => {
  const writes = Array.from({ length: 1_001 }, (_, i) => ({ key: `big/${i}`, value: i }));
  let revision = 0;
  while (writes.length > 0)
    ({ revision } = unwrap(await client.config.transact({ writes: writes.splice(0, 64) })));

  expect((await run("del --prefix big/ --yes")).stderr).toContain("pass --in-parts");
  expect(await run("del --prefix big/ --yes --in-parts -o table")).toMatchObject({
    stdout: expect.stringContaining("keys under big/ deleted up to revision"),
    stderr: expect.stringMatching(/^This is not atomic.*\n128 keys done\n/),
  });
  const { stdout, stderr } = await run(`rollback big/ --to ${revision} --in-parts -o json`);
  expect(stderr).toMatch(/^This is not atomic.*\n64 of 1,?001 keys done\n/);
  expect(stderr).toContain(`--to ${revision} --in-parts`);
  expect(JSON.parse(stdout).restored).toHaveLength(1_001);
}, 120_000);
