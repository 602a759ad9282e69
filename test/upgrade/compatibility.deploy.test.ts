/** Compares what this checkout offers to programs with what each release offered. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { clusterVersionSupported } from "../../src/machine/versions.ts";
import { projectRoot } from "../kit/project-root.ts";
import { keyholdMain } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { endAll, keyhold, startDev } from "../src/cli/command.ts";
import { send } from "./fixture.ts";
import { builtRelease, hasNewestClusterVersion, testedReleases } from "./releases.ts";
import { breaks, cliSurface, helpSurface, sdkSurface, specOf, specSurface } from "./surface.ts";

/** Differences that no program can notice. */
const harmless = [
  // The wording of messages is not stable.
  /^client:errorTable\.\w+\.meaning /,
  // Only the SDK can call this constructor, because it takes the client's internal transport.
  /^client:Hold\(\d\)/,
  // These two were declared internal. A hold has private fields, so only the SDK can make one.
  /^client:Hold\.(beginWork is gone|lossOf\(0\)\.\w+ is now required)$/,
  // Its argument is a client from the same package, whose own surface is compared.
  /^openfeature:KeyholdProvider\(0\)\.config\./,
  // It is still sent on a watch that is opened as the first release opened it.
  /^Watch\w+\.seq may be missing$/,
  // `?raw=true` still returns the bytes, as an alias of the operation that now declares them.
  /^GET \/v1\/config\/\{key\} 200\(\*\/\*\) is gone$/,
  // Only further branches of a union require these. The released branches remain.
  /^postgres:claimFence\(1\)\.(raw|\$queryRaw) is now required$/,
];
const harmful = (found: string[]) => found.filter((one) => !harmless.some((is) => is.test(one)));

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
  now.transcript = await transcriptOf(keyholdMain);
}, 240_000);

afterAll(async () => {
  await endAll();
  rmSync(directory, { recursive: true, force: true });
});

describe.each(testedReleases)("a program written for %s", (commit) => {
  beforeAll(() => void builtRelease(commit), 900_000);

  test("finds its routes, parameters and fields in the spec", () => {
    const old = specSurface(specOf(builtRelease(commit).root));
    expect(old.size).toBeGreaterThan(1000);
    expect(harmful(breaks(old, now.spec))).toEqual([]);
  });

  test("finds its exports, methods and options in the SDK", () => {
    const old = sdkSurface(builtRelease(commit).root);
    expect(old.size).toBeGreaterThan(1000);
    expect(harmful(breaks(old, now.sdk))).toEqual([]);
  });

  test("finds its commands and flags in the CLI", () => {
    const old = helpSurface(builtRelease(commit).main);
    expect(old.size).toBeGreaterThan(100);
    expect(breaks(old, now.cli)).toEqual([]);
  });

  // The first release had no commands for clients.
  test.skipIf(commit === "af68e87")("reads the same output from a pipe", async () => {
    expect(now.transcript).toMatchObject(await transcriptOf(builtRelease(commit).main));
  });

  // Until 0.2.0, every snapshot had only keys, and a restore checked no cluster version.
  const kinds = { af68e87: [], fa7984d: [[]] }[commit] ?? [[], ["--keys-only"]];
  for (const flags of kinds)
    test(`saves a snapshot that the current release restores ${flags}`, async () => {
      const { main } = builtRelease(commit);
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

      const members = ["--members", "n1=http://127.0.0.1:7101|http://127.0.0.1:7001"];
      const restore = (to: string) => [
        "snapshot",
        "restore",
        file,
        "--to",
        join(root, to),
        ...members,
      ];
      const { stdout } = await keyhold(["snapshot", "inspect", file]);
      expect(stdout).toContain(`cluster version ${clusterVersionSupported}`);
      expect(stdout.includes("full, with history")).toBe(kinds.length === 2 && flags.length === 0);
      expect(await keyhold(restore("new"))).toMatchObject({ status: 0 });
      if (kinds.length === 1) return;
      if (hasNewestClusterVersion(commit) || (commit === "c00a11f8" && flags.length > 0)) {
        expect(await keyhold(restore("old"), { main })).toMatchObject({ status: 0 });
        return;
      }
      const refused = await keyhold(restore("old"), { main });
      // 0.2.0 and 0.3.0 get a header that makes them take a file of keys for a full snapshot.
      const isMisread = flags.length > 0 && ["fbefeb12", "3398e793"].includes(commit);
      expect(refused.stderr).toMatch(isMisread ? /changed while/ : /upgrade Keyhold/);
      expect(refused.status).not.toBe(0);
    });
});

describe("the comparison reports", () => {
  const spec = specOf(projectRoot());

  test.each([
    ["a renamed route", "\n  /v1/leases:", "\n  /v1/lease:", "POST /v1/leases is gone"],
    [
      "a field that became optional",
      "[lagEntries, behindEntries]",
      "[lagEntries]",
      "may be missing",
    ],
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
