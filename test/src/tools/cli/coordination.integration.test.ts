import { afterAll, beforeAll, expect, test } from "vitest";
import { createTestCluster, type TestCluster } from "../../../../src/server/test-cluster.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { endAll, Running, keyhold as run } from "./command.ts";

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(async () => {
  await endAll();
  await cluster.stop();
});

/** Runs `script` as the subcommand's program, with the CLI available as `keyhold`. */
function keyhold(line: string, script?: string) {
  const program = ["--", "sh", "-ec", `keyhold() { "$NODE" "$MAIN" "$@"; }; ${script}`];
  const env = {
    KEYHOLD_ENDPOINTS: cluster.endpoints.join(),
    NO_COLOR: "1",
    NODE: process.execPath,
    MAIN: keyholdMain,
  };
  return run([...line.split(" "), ...(script === undefined ? [] : program)], { env });
}

async function outputOf(line: string, script?: string): Promise<string> {
  const { status, stdout, stderr } = await keyhold(line, script);
  expect(status, `${line}: ${stderr}`).toBe(0);
  return stdout.trim();
}

test("a program is the leader, or a group member, for as long as it runs", async () => {
  expect(
    await outputOf("elect run boss", "keyhold elect proclaim ready; keyhold elect leader boss"),
  ).toMatch(/the leader of boss is ready \(fence/);
  expect(await keyhold("elect leader boss")).toMatchObject({
    status: 3,
    stdout: "boss has no leader\n",
  });
  expect(await outputOf("group join workers w1 --value here", "keyhold group ls workers")).toMatch(
    /w1 +here/,
  );
});

test("a program holds several locks, and its guard is invalid after it exits", async () => {
  const script =
    'keyhold lock ls two/ -o raw; H=$KEYHOLD_LOCK@$KEYHOLD_FENCE; echo "$H"; keyhold put guarded 1 --if-held "$H"';
  const [first, second, hold] = (await outputOf("lock run two/a --also two/b", script)).split("\n");
  expect([first, second]).toEqual(["two/a", "two/b"]);
  expect((await keyhold(`del guarded --if-held ${hold}`)).stderr).toContain("not_holder");
});

test("a party that has timed out does not pass alone when it comes again", async () => {
  const line = "barrier gate --parties 2";
  const timedOut = { status: 4, stderr: expect.stringContaining("Fewer than 2 parties") };
  const count = () => outputOf("get gate -o raw");
  expect(await keyhold(`${line} --wait 0s`)).toMatchObject(timedOut);
  expect(await keyhold(`${line} --wait 0s`)).toMatchObject(timedOut);
  expect(await count()).toBe("0");

  const both = await Promise.all([outputOf(line), outputOf(line)]);
  expect(both.toSorted()).toEqual(["passed gate as 1 of 2", "passed gate as 2 of 2"]);
});

test("a party that is killed while it waits no longer counts", async () => {
  const env = { KEYHOLD_ENDPOINTS: cluster.endpoints.join() };
  const watches = async () => {
    const metrics = await (await fetch(`${cluster.endpoints[0]}/metrics`)).text();
    return Number(/^keyhold_watches (\d+)$/m.exec(metrics)?.[1]);
  };
  const [before, soon] = [await watches(), { timeout: 30_000 }];
  const party = new Running(["barrier", "killed", "--parties", "2"], { env });
  await expect.poll(() => outputOf("get killed -o raw"), soon).toBe("1");
  // Its long poll is a watch.
  await expect.poll(watches, soon).toBeGreaterThan(before);
  party.child.kill("SIGKILL");
  await expect.poll(() => outputOf("get killed -o raw"), soon).toBe("0");
});

test.each([
  "lock run heir",
  "elect run heir",
  "group join heirs h1",
  "job once heir --rerun --tick 1",
  "env heir/",
])("the program of `%s` uses the cluster that a flag has chosen", async (line) => {
  await outputOf("put heir/NAME chosen");
  const program = [process.execPath, keyholdMain, "get", "heir/NAME", "-o", "raw"];
  const args = [...line.split(" "), "--endpoints", cluster.endpoints.join(), "--", ...program];
  const ended = await run(args, { env: { KEYHOLD_ENDPOINTS: "http://127.0.0.1:1" } });
  expect([ended.status, ended.stdout.trim()]).toEqual([0, "chosen"]);
});

test.each(["lock run", "elect run"])(
  "`%s` reports a broken lock once, and exits with 75",
  async (line) => {
    const name = line.replace(" ", "-");
    for (const rest of ["true", "exec sleep 600"])
      expect(
        await keyhold(
          `${line} ${name} --ttl 3s`,
          `keyhold lock break ${name} >/dev/null 2>&1; ${rest}`,
        ),
      ).toEqual({
        status: 75,
        stdout: "",
        stderr: expect.stringMatching(
          /^keyhold: the (program ended with code 0|lock .* was lost).*\n$/,
        ),
      });
  },
);

test("a wait that times out names the lock that is held, and its holder", async () => {
  const script = "! keyhold lock run busy/a --also busy/b --wait 100ms -- true 2>&1";
  expect(await outputOf("lock run busy/b --owner ann", script)).toMatch(
    /"busy\/b" is held by ann with fence \d+/,
  );
});

test("values are rolled out, approved, compared and rolled back, until the history is compacted", async () => {
  const before = await outputOf("put app/size 1 -o raw");
  await outputOf("rollout start app/size 2 --steps 5:1h,50");
  expect(await outputOf("rollout show app/size -o raw")).toBe("5");
  await outputOf("rollout promote app/size");
  expect(await outputOf("history app/size")).toContain("1, and 2 for 5%");
  const latest = await outputOf("put app/new 3 -o raw");
  expect(await outputOf(`history app/size --diff ${before}`)).toMatch(/\(all\) +1 +2/);
  expect((await keyhold(`rollback app/size --to ${before}`)).stderr).toContain("For a single key");
  expect(await outputOf(`rollback app/ --to ${before} --yes`)).toMatch(
    /app\/size +restored\napp\/new +deleted/,
  );
  await outputOf(`compact ${latest}`);
  expect((await keyhold(`rollback app/ --to ${before}`)).stderr).toContain("compacted");
});
