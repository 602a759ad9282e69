import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { endAll, keyhold } from "./command.ts";
import { Terminal } from "./pty.ts";

const directory = mkdtempSync(join(tmpdir(), "keyhold-request-"));
let api: GuardedApi;
let ann: string;
beforeAll(async () => {
  api = await startGuardedApi();
  ann = await api.principal(
    [
      { kind: "config", verbs: ["read"], prefix: "prod/" },
      { kind: "config", verbs: ["write"], prefix: "_staged/prod/" },
    ],
    "ann",
  );
});
afterAll(async () => {
  await endAll();
  await api.on.stop();
  rmSync(directory, { recursive: true });
});

function run(token: string, line: string) {
  const env = { KEYHOLD_ENDPOINTS: api.on.url, KEYHOLD_TOKEN: token, NO_COLOR: "1" };
  return keyhold(line.split(" "), { env });
}

async function outputOf(token: string, line: string): Promise<string> {
  const { status, stdout, stderr } = await run(token, line);
  expect(status, `${line}: ${stderr}`).toBe(0);
  return stdout.trim();
}

test("a file is proposed, amended, reviewed and approved as a whole, and then rolled out", async () => {
  const { admin } = api;
  await outputOf(admin, "put prod/host old");
  await outputOf(admin, "policy set prod/ --needs-approval");
  const file = join(directory, "prod.json");
  writeFileSync(file, '{"host":"new","port":6432,"db":{"$ref":"keyhold:staging/db"}}');
  const apply = `apply ${file} --prefix prod/`;
  expect(await run(ann, `${apply} --propose --dry-run`)).toMatchObject({
    status: 0,
    stderr: expect.stringContaining("A write there changes prod/db without approval"),
  });
  const id = await outputOf(ann, `${apply} --propose -m move -o raw`);
  writeFileSync(file, '{"host":"new","port":6433}');
  const { revision } = JSON.parse(await outputOf(ann, `${apply} --amend ${id} -o json`));

  expect(await outputOf(admin, `request show ${id}`)).toContain(
    `Comment: move\n\nprod/host\n-"old"\n+"new"\n\nprod/port\n+6433\n\nTo approve: keyhold request approve ${id} ${revision}`,
  );
  expect((await run(admin, `request approve ${id} ${id}`)).stderr).toContain("revision_mismatch");
  await outputOf(admin, `request approve ${id} ${revision} -m checked`);
  expect(await outputOf(ann, "history prod/port")).toMatch(
    /6433 .* ann, approved by admin +move; admin: checked/,
  );

  const rollout = await outputOf(ann, "rollout start prod/port 7 --steps 5 --propose -o raw");
  await outputOf(admin, `request approve ${rollout} ${rollout}`);
  expect(await outputOf(ann, "rollout show prod/port -o raw")).toBe("5");

  const other = await outputOf(ann, "request propose prod/a 1 --delete prod/host -o raw");
  expect(await outputOf(ann, "request ls")).toMatch(/ann .* prod\/a, prod\/host/);
  await outputOf(ann, `request withdraw ${other}`);
  expect((await run(admin, `request reject ${other}`)).status).toBe(3);
});

test("on a terminal, approve asks, and an amendment during the question is not approved", async (context) => {
  const answer = async (line: string, text: string, meanwhile = async () => {}) => {
    const env = { KEYHOLD_ENDPOINTS: api.on.url, KEYHOLD_TOKEN: api.admin, NO_COLOR: "1" };
    const terminal = new Terminal(context, `${process.execPath} ${keyholdMain} ${line}`, { env });
    await terminal.shows("[y/N]");
    await meanwhile();
    terminal.type(text);
    await terminal.closed;
    return terminal.screen;
  };
  const id = await outputOf(ann, "request propose prod/asked 1 -o raw");
  const amend = async () =>
    void (await outputOf(ann, `request propose --amend ${id} prod/asked 2`));
  expect(await answer(`request approve ${id}`, "y\n", amend)).toMatch(
    /prod\/asked\s+\+1\s.*\[y\/N\].*prod\/asked\s+-1\s+\+2\s.*nothing was done/s,
  );
  expect((await run(ann, "get prod/asked")).status).toBe(3);
  expect(await answer(`request approve ${id}`, "y\n")).toContain(`approved change request ${id}`);
  expect(await outputOf(ann, "get prod/asked")).toBe("2");
});
