import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { assert, expect, onTestFinished, test, vi } from "vitest";
import type { ClusterStatus } from "../../../../../openapi/client/index.ts";
import { err } from "../../../../../src/core/base/result.ts";
import { resolveConnection } from "../../../../../src/tools/cli/cluster/connection.ts";
import { readFindings } from "../../../../../src/tools/cli/doctor/reads.ts";
import { viewFrom } from "../../../../../src/tools/shared/doctor/view.ts";
import { startApi } from "../../../../kit/api/harness.ts";
import { runInProcess } from "../in-process.ts";

test("doctor reports a ready member whose linearizable reads time out", async () => {
  const { service, url, stop } = await startApi();
  onTestFinished(stop);
  const { members } = service.status();
  service.show({
    members: members.map((one) => ({ ...one, address: { ...one.address, apiUrl: url } })),
  });
  const findings = async () => {
    const { stdout } = await runInProcess([url], "doctor", ["-o", "json"]);
    return JSON.parse(stdout).filter(({ what }) => what.includes("linearizable"));
  };
  expect(await findings()).toEqual([]);

  using read = vi.spyOn(service, "read");
  read.mockResolvedValueOnce(err({ kind: "noLeader", isLeaderKnown: true }));
  expect(await findings()).toMatchObject([
    { level: "warning", what: "n1 cannot serve a linearizable read (no_leader)" },
  ]);
  expect(read.mock.calls[0]?.[1]).toMatchObject({ consistency: "linearizable" });
});

/** A node or a proxy that responds with `status` and `body`. It records the credentials it gets. */
async function responding(status: number, body: object) {
  const credentials: unknown[] = [];
  const server = createServer(({ headers }, response) => {
    credentials.push(headers.authorization);
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, credentials };
}

async function findingsAt(apiUrl: string, env: Record<string, string>) {
  const { url, stop } = await startApi();
  onTestFinished(stop);
  const status = (await (await fetch(`${url}/v1/cluster`)).json()) as ClusterStatus;
  const own = { ...status, members: status.members.map((one) => ({ ...one, apiUrl })) };
  const connection = resolveConnection({}, env);
  assert(connection.ok);
  return readFindings(viewFrom(own, [own]), connection.value, 10_000);
}

test("the read carries the password of the member's endpoint, however that is spelled", async () => {
  const { host, credentials } = await responding(200, {});
  const KEYHOLD_ENDPOINTS = `http://other:secret@127.0.0.1:1,HTTP://user:password@${host}/`;
  await findingsAt(`http://${host}`, { KEYHOLD_ENDPOINTS });
  expect(credentials).toEqual([`Basic ${btoa("user:password")}`]);
});

test("the caller's rate limit is no fault of the member", async () => {
  const code = "rate_limited";
  const problem = { type: `urn:keyhold:problem:${code}`, title: "", status: 429, code, detail: "" };
  const url = `http://${(await responding(429, problem)).host}`;
  expect(await findingsAt(url, { KEYHOLD_ENDPOINTS: url })).toEqual([
    {
      level: "ok",
      what: "reads on n1 were not checked: you have reached your rate limit",
      help: "",
    },
  ]);
});
