/** What the list of clients says about `keyhold env` and `keyhold render`. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { until } from "../../../kit/until.ts";
import { must, withTestCluster } from "../../../openapi/client/test-cluster-clients.ts";
import { endAll, Running } from "./command.ts";

const connect = withTestCluster();
afterEach(endAll);

function site(prefix: string) {
  const { config, cluster } = connect();
  const rows = async () => (await must(cluster.clients({ prefix }))).items;
  return {
    rows,
    put: (name: string, value: unknown) => must(config.put(prefix + name, value)),
    remove: (name: string) => must(config.delete(prefix + name)),
    run: (...args: string[]) =>
      new Running(args, { env: { KEYHOLD_ENDPOINTS: connect.endpoints().join() } }),
    settled: () => until(async () => (await rows()).find(({ state }) => state !== "behind")),
  };
}

const printPort = [
  process.execPath,
  "-e",
  "console.log(process.env.PORT); setInterval(() => {}, 1e3)",
];

test("env is current once it has restarted its program, and rejects keys that make no variables", async () => {
  const { put, remove, run, settled } = site("env/");
  await put("port", 1);
  const env = run("env", "env/", "--", ...printPort);
  expect(await settled()).toMatchObject({
    state: "current",
    name: expect.stringContaining(`process ${env.child.pid}`),
  });
  await put("port", 2);
  expect((await settled()).state).toBe("current");
  await until(() => env.stdout.includes("2"));

  await put("binary", Uint8Array.of(0, 255));
  expect((await settled()).rejected).toEqual([{ key: "env/binary", fallback: "default" }]);
  await remove("binary");
  expect((await settled()).state).toBe("current");
});

test("env is behind while it waits for the keys to settle", async () => {
  const { put, run, rows, settled } = site("settle/");
  await put("port", 1);
  run("env", "settle/", "--settle", "1h", "--", ...printPort);
  await settled();
  await put("port", 2);
  expect(await rows()).toMatchObject([{ state: "behind" }]);
});

test.each(["none", "SIGHUP"])(
  "env with --on-change %s is behind while its program has other variables than the keys give",
  async (action) => {
    const { put, run, settled } = site(`${action}/`);
    await put("port", 1);
    const program = [
      "sh",
      "-c",
      'trap "echo signalled" HUP; echo started; while :; do sleep 1; done',
    ];
    const env = run(
      "env",
      `${action}/`,
      "--on-change",
      action,
      "--settle",
      "1ms",
      "--",
      ...program,
    );
    expect((await settled()).state).toBe("current");
    await until(() => env.stdout.includes("started"));
    await put("port", 2);
    if (action === "SIGHUP") await until(() => env.stdout.includes("signalled"));
    expect((await run("clients", `${action}/`, "--wait", "1s").ended()).status).toBe(124);
    await put("port", 1);
    expect((await settled()).state).toBe("current");
  },
);

test("env keeps its program when its keys are moved away, and starts none without keys", async () => {
  const { put, run, settled } = site("moved/");
  await put("port", 1);
  const env = run("env", "moved/", "--", ...printPort);
  await until(() => env.stdout === "1\n");
  expect((await run("mv", "moved/", "elsewhere/").ended()).status).toBe(0);
  expect((await settled()).rejected).toEqual([{ key: "moved/port", fallback: "last_valid" }]);
  expect([env.stdout, env.hasEnded]).toEqual(["1\n", false]);
  expect(await run("env", "moved/", "--", "echo", "started").ended()).toMatchObject({
    status: 3,
    stdout: "",
  });
});

test("env rejects a broken reference until it is fixed", async () => {
  const { put, run, settled } = site("ref/");
  await put("port", 1);
  run("env", "ref/", "--", ...printPort);
  await settled();
  await put("port", { $ref: "keyhold:ref/other" });
  expect(await settled()).toMatchObject({
    rejected: [{ key: "ref/port", fallback: "last_valid" }],
    incomplete: true,
  });
  await put("other", 2);
  expect((await settled()).state).toBe("current");
});

test("render rejects a change until its file is written and reloaded", async () => {
  const { put, remove, run, settled } = site("render/");
  const [template, out, broken] = ["t", "out", "broken"].map((name) =>
    join(temporaryDirectory(), name),
  );
  writeFileSync(template, "{{ render/port }}");
  await put("port", 1);
  run("render", template, "-o", out, "--", "test", "!", "-e", broken);
  expect(await settled()).toMatchObject({ state: "current", keys: ["render/port"] });
  await remove("port");
  expect((await settled()).rejected).toEqual([{ key: "render/port", fallback: "last_valid" }]);

  writeFileSync(broken, "");
  await put("port", 2);
  expect((await settled()).state).toBe("rejected");
  rmSync(broken);
  // The file stays the same, so the reload command does not run.
  await put("port", 2);
  expect((await settled()).state).toBe("rejected");
  await put("port", 3);
  expect([(await settled()).state, readFileSync(out, "utf8")]).toEqual(["current", "3"]);
});

test("render reloads at its start, and for a change that its file already has", async () => {
  const { put, run, settled } = site("found/");
  const [template, out] = ["t", "out"].map((name) => join(temporaryDirectory(), name));
  writeFileSync(template, "{{ found/port }}");
  // As an earlier run leaves it, whether its reload command has succeeded or not.
  writeFileSync(out, "1");
  await put("port", 1);
  expect((await run("render", template, "-o", out, "--once", "--", "false").ended()).status).toBe(
    1,
  );
  const render = run("render", template, "-o", out, "--", "cat", out);
  expect((await settled()).state).toBe("current");
  await put("port", 1);
  expect((await settled()).state).toBe("current");
  writeFileSync(out, "2");
  await put("port", 2);
  expect((await settled()).state).toBe("current");
  await expect.poll(() => render.stdout).toBe("12");
});

test("the programs of env and render inherit the cluster that a flag chose", async () => {
  await site("inherit/").put("port", 1);
  const [template, out] = ["t", "out"].map((name) => join(temporaryDirectory(), name));
  writeFileSync(template, "{{ inherit/port }}");
  const endpoints = connect.endpoints().join();
  for (const command of [
    ["env", "inherit/"],
    ["render", template, "--once", "-o", out],
  ]) {
    const args = [...command, "--endpoints", endpoints, "--", "printenv", "KEYHOLD_ENDPOINTS"];
    expect((await new Running(args).ended()).stdout).toBe(`${endpoints}\n`);
  }
});

test("render without a reload command is current if it finds its file up to date", async () => {
  const { put, run, settled } = site("file/");
  const [template, out] = ["t", "out"].map((name) => join(temporaryDirectory(), name));
  writeFileSync(template, "{{ file/port }}");
  writeFileSync(out, "1");
  await put("port", 1);
  run("render", template, "-o", out);
  expect((await settled()).state).toBe("current");
});

test("render --once does not report, so no deployment waits for it", async () => {
  const { put, run, rows } = site("once/");
  const [template, out] = ["t", "out"].map((name) => join(temporaryDirectory(), name));
  writeFileSync(template, "{{ once/port }}");
  await put("port", 1);
  run("render", template, "--once", "-o", out, "--", "sleep", "600");
  await until(() => existsSync(out));
  expect(await rows()).toMatchObject([{ state: "unknown" }]);
});

test.each([
  [7, false],
  [0, true],
])("if its program exits with %i after a change, env has closed: %s", async (status, closed) => {
  const prefix = `exit${status}/`;
  const { put, run, settled } = site(prefix);
  await put("port", 1);
  const env = run(
    "env",
    prefix,
    "--",
    "sh",
    "-c",
    `[ $PORT = 1 ] && exec sleep 600; exit ${status}`,
  );
  await settled();
  await put("port", 2);
  expect((await env.ended()).status).toBe(status);
  const { cluster } = connect();
  const gone = await until(async () => (await must(cluster.clients({ prefix }))).departed?.[0]);
  expect(gone.departure.closed).toBe(closed);
});
