/** Compares what this checkout offers to programs with what the last release offered. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { clusterVersionSupported } from "../../src/core/machine/versions.ts";
import { projectRoot } from "../kit/project-root.ts";
import { keyholdMain } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { endAll, keyhold, startDev } from "../src/tools/cli/command.ts";
import { send } from "./fixture.ts";
import { builtRelease } from "./releases.ts";
import {
  breaks,
  cliSurface,
  helpSurface,
  nodeSurface,
  sdkSurface,
  specOf,
  specSurface,
} from "./surface.ts";

/** Differences that no program can notice. */
const harmless = [
  // The wording of messages is not stable.
  /^client:errorTable\.\w+\.meaning /,
  // Only the SDK can make a hold, because it has private fields and takes the internal transport.
  /^client:Hold(\(\d\)|\.lossOf\(0\))/,
  // Its argument is a client from the same package, whose own surface is compared.
  /^openfeature:KeyholdProvider\(0\)\.config\./,
];

/** The breaks for each row of the changelog's table of removed forms. */
const removed = {
  "The option `strict` of `live.ready`": /\.config\.live\(\)\.ready\(0\)\.strict is gone$/,
};

/** What scripts read: values, names, JSON and exit codes. Tables and messages are for people. */
const script = [
  "put app/name shop -o json",
  "put app/port 8080 -o json",
  'put app/db {"host":"a","pool":[1,2]} -o json',
  "put app/port 9090 -m moved -o json",
  "add app/count --by 2 -o raw",
  "get app/name",
  "get app/port",
  "get app/port --revision 2",
  "get app/db -o json",
  "get app/name -o raw",
  "get app/none",
  "ls app/ -o raw",
  "ls app/ -o json",
  "ls app/ --keys -o jsonl",
  "history app/port -o json",
  "env app/ -- printenv NAME PORT",
  "lock run job -- printenv KEYHOLD_FENCE",
  "lock run job -- false",
  "del app/name -o json",
  "ls app/ -o raw",
  "get",
];

const directory = mkdtempSync(join(tmpdir(), "keyhold-compatibility-"));

/** Runs the script with one CLI against a new node of this checkout. */
async function transcriptOf(main: string) {
  const dev = await startDev(1, ["--data-dir", mkdtempSync(join(directory, "data-"))]);
  const env = { KEYHOLD_ENDPOINTS: dev.endpoints, XDG_CONFIG_HOME: directory };
  const transcript = [];
  for (const line of script) {
    const { status, stdout } = await keyhold(line.split(" "), { main, env });
    const parse = (text: string) =>
      JSON.parse(text, (name, value) => (/At(Ms)?$|^storeId$/.test(name) ? typeof value : value));
    const output = line.endsWith("-o json")
      ? parse(stdout)
      : line.endsWith("-o jsonl")
        ? stdout.trim().split("\n").map(parse)
        : stdout;
    transcript.push({ line, status, output });
  }
  await dev.end();
  return transcript;
}

const now = {};
beforeAll(async () => {
  now.spec = specSurface(specOf(projectRoot()));
  now.sdk = sdkSurface(projectRoot());
  now.cli = await cliSurface();
  now.node = await nodeSurface(keyholdMain);
  now.transcript = await transcriptOf(keyholdMain);
}, 240_000);

afterAll(async () => {
  await endAll();
  rmSync(directory, { recursive: true, force: true });
});

describe("a program written for the last release", () => {
  test("meets exactly the breaks that the changelog lists", { timeout: 240_000 }, async () => {
    const { root, main } = builtRelease();
    const old = {
      spec: specSurface(specOf(root)),
      sdk: sdkSurface(root),
      cli: helpSurface(main),
      node: await nodeSurface(main),
    };
    for (const surface of Object.values(old)) expect(surface.size).toBeGreaterThan(100);
    const found = Object.entries(old)
      .flatMap(([name, surface]) => breaks(surface, now[name]))
      .filter((one) => !harmless.some((is) => is.test(one)));
    const rows = Object.keys(removed);
    expect(found.filter((one) => !rows.some((row) => removed[row].test(one)))).toEqual([]);
    expect(rows.filter((row) => !found.some((one) => removed[row].test(one)))).toEqual([]);

    const changelog = readFileSync(join(projectRoot(), "CHANGELOG.md"), "utf8");
    const [, table] = /^\| Removed \|.*\n.*\n((?:\|.*\n)+)/m.exec(changelog);
    expect([...table.matchAll(/^\| (.*?) \|/gm)].map(([, form]) => form)).toEqual(rows);
  });

  test("reads the same output from a pipe", async () => {
    expect(now.transcript).toMatchObject(await transcriptOf(builtRelease().main));
  });

  test.for([[], ["--keys-only"]])(
    "saves a snapshot that this release restores %j",
    async (flags) => {
      const { main } = builtRelease();
      const root = mkdtempSync(join(directory, "snapshot-"));
      const dev = await startDev(1, ["--data-dir", join(root, "data")]);
      const env = { KEYHOLD_ENDPOINTS: dev.endpoints, XDG_CONFIG_HOME: directory };
      await until("the cluster version has risen", 30_000, async () => {
        const { body } = await send(dev.endpoints, "GET /v1/cluster");
        return body.clusterVersion === clusterVersionSupported || undefined;
      });
      await send(dev.endpoints, "PUT /v1/config/app/name", "line\u2028separator");
      const file = join(root, "saved");
      const saved = await keyhold(["snapshot", "save", file, ...flags], { main, env });
      await dev.end();
      expect(saved).toMatchObject({ status: 0 });

      const { stdout } = await keyhold(["snapshot", "inspect", file]);
      expect(stdout).toContain(`cluster version ${clusterVersionSupported}`);
      expect(stdout.includes("full, with history")).toBe(flags.length === 0);
      const members = ["--members", "n1=http://127.0.0.1:7101|http://127.0.0.1:7001"];
      const restore = (to) => ["snapshot", "restore", file, "--to", join(root, to), ...members];
      expect(await keyhold(restore("new"))).toMatchObject({ status: 0 });
      const refused = await keyhold(restore("old"), { main });
      expect(refused).toMatchObject({
        status: 2,
        stderr: expect.stringMatching(/upgrade Keyhold/),
      });
    },
  );
});

describe("the comparison reports", () => {
  const spec = specOf(projectRoot());

  test.each([
    ["a renamed route", "\n  /v1/leases:", "\n  /v1/lease:", "POST /v1/leases is gone"],
    ["a field that became optional", "required: [lagEntries]", "required: []", "may be missing"],
    ["a changed status", "status: { const: 409 }", "status: { const: 400 }", "is never number:409"],
    ["a stricter limit", /maxLength: \d+/g, "maxLength: 2", "has a stricter maxLength"],
  ])("%s", (_, find, replacement, message) => {
    expect(breaks(now.spec, specSurface(spec.replace(find, replacement))).join()).toContain(
      message,
    );
  });

  test("a method or a flag that is gone", () => {
    for (const [surface, path] of [
      [now.sdk, "client:createClient().config.put(2).comment"],
      [now.cli, "keyhold lock run --ttl"],
    ]) {
      const without = new Map(surface);
      without.delete(path);
      expect(breaks(surface, without)).toEqual([`${path} is gone`]);
    }
  });
});
