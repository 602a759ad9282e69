/** What the list of clients says about `keyhold env` and `keyhold render`. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";
import { until } from "../../kit/until.ts";
import { must, withTestCluster } from "../../openapi/client/test-cluster-clients.ts";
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
  "env with --on-change %s is unknown, because the variables stay",
  async (action) => {
    const { put, run, settled } = site(`${action}/`);
    await put("port", 1);
    run("env", `${action}/`, "--on-change", action, "--", ...printPort);
    expect((await settled()).state).toBe("unknown");
  },
);

test("env rejects a broken reference until it is fixed", async () => {
  const { put, run, settled } = site("ref/");
  await put("port", 1);
  run("env", "ref/", "--resolve", "--", ...printPort);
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

test("render is unknown while its file has a text that it has not reloaded", async () => {
  const { put, run, settled } = site("found/");
  const [template, out] = ["t", "out"].map((name) => join(temporaryDirectory(), name));
  writeFileSync(template, "{{ found/port }}");
  // As an earlier run leaves it, whether its reload command has succeeded or not.
  writeFileSync(out, "1");
  await put("port", 1);
  run("render", template, "-o", out, "--", "true");
  expect((await settled()).state).toBe("unknown");
  await put("port", 1);
  expect(await run("clients", "found/", "--wait", "1s").ended()).toMatchObject({
    status: 3,
    stderr: expect.stringContaining("the state of 1 client is unknown"),
  });

  await put("port", 2);
  expect((await settled()).state).toBe("current");
  await put("port", 2);
  expect((await settled()).state).toBe("current");
  writeFileSync(out, "3");
  await put("port", 3);
  expect((await settled()).state).toBe("unknown");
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
