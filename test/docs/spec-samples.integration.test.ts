/** Runs the request samples of the OpenAPI spec as they are written, with sh and curl. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { document } from "../../openapi/generated/document.ts";
import { startGuardedApi } from "../kit/api/guarded-api.ts";
import { startApi, type TestApi } from "../kit/api/harness.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { needs, upTo } from "./sample-needs.ts";

type Operation = {
  readonly operationId: string;
  readonly "x-permission": string;
  readonly "x-codeSamples"?: readonly { readonly source: string }[];
};

const samples = Object.values(document["paths"] as Record<string, Record<string, Operation>>)
  .flatMap((item) => Object.values(item))
  .flatMap(({ operationId: id, "x-permission": permission, "x-codeSamples": sources = [] }) =>
    sources.map(({ source }) => ({ id, permission, source })),
  );

/** A stream has no end, so it succeeds once it prints something other than an error. */
async function run(source: string, { url }: TestApi, cwd: string) {
  const env = { PATH: process.env["PATH"], KEYHOLD: url };
  const child = spawn("sh", ["-c", source], { cwd, env, detached: true });
  let output = "";
  let isStreaming = false;
  child.stderr.resume();
  child.stdout.on("data", (chunk) => {
    output += chunk;
    if (isStreaming || !/ -N /.test(source) || output.startsWith("{")) return;
    isStreaming = true;
    process.kill(-Number(child.pid));
  });
  const [code] = await once(child, "close");
  return { ok: isStreaming || code === 0, output };
}

/** These name other nodes. The test's node has no network, and must only understand the request. */
const needsMembers = /\/v1\/cluster\/(members\/|transfer)/;

test("every request sample succeeds on a store that has what it names", async () => {
  expect(samples.length).toBeGreaterThan(70);
  const cwd = temporaryDirectory();
  // The first schema starts a process from the sources, which takes seconds on a busy machine.
  const shared = await startApi({ limits: { requestTimeoutMs: 60_000 } });
  onTestFinished(() => shared.stop());
  await upTo(shared, 5);

  const failed: string[] = [];
  for (const { id, source } of samples) {
    const steps = needs.filter(([pattern]) => pattern.test(source));
    const api = steps.length === 0 ? shared : await startApi();
    try {
      for (const [, prepare] of steps) await prepare(api);
      const { ok, output } = await run(source, api, cwd);
      const isUnderstood = needsMembers.test(source) && /"status":409|"not_member"/.test(output);
      if (!ok && !isUnderstood) failed.push(`${id}: ${output}`);
    } finally {
      if (api !== shared) await api.stop();
    }
  }
  expect(failed).toEqual([]);
});

test("the sample in the spec's introduction takes a lock and writes a key", async () => {
  const api = await startApi();
  onTestFinished(() => api.stop());
  const [source] = document.info.description.match(/(?<=```sh\n)[^`]*/);
  const { output } = await run(source, api, temporaryDirectory());
  expect(output).toMatch(/^{"name":"deploy","fence":1,.*{"key":"app\/theme","created":true/s);
});

test("every request sample that needs a token fails without one", async () => {
  const cwd = temporaryDirectory();
  const { on } = await startGuardedApi();
  onTestFinished(() => on.stop());

  const passed: string[] = [];
  for (const { id, permission, source } of samples)
    if (permission !== "open" && (await run(source, on, cwd)).ok) passed.push(id);
  expect(passed).toEqual([]);
});
