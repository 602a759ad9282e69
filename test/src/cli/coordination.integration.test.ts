import { afterAll, beforeAll, expect, test } from "vitest";
import { createTestCluster, type TestCluster } from "../../../src/server/test-cluster.ts";
import { keyholdMain } from "../../kit/test-node.ts";
import { endAll, keyhold as run } from "./command.ts";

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

test("a barrier wait that timed out can be resumed", async () => {
  const [resume] =
    /--resume \S+/.exec((await keyhold("barrier gate --parties 2 --wait 0s")).stderr) ?? [];
  const both = [`barrier gate --parties 2 ${resume}`, "barrier gate --parties 2"].map((line) =>
    outputOf(line),
  );
  expect(await Promise.all(both)).toEqual(["passed gate as 1 of 2", "passed gate as 2 of 2"]);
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
  expect(await outputOf(`rollback app/ --to ${before}`)).toMatch(
    /app\/size +restored\napp\/new +deleted/,
  );
  await outputOf(`compact ${latest}`);
  expect((await keyhold(`rollback app/ --to ${before}`)).stderr).toContain("compacted");
});
