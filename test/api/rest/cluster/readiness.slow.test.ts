import { expect, onTestFinished, test } from "vitest";
import { createWaitingServer } from "../../../../api/http/waiting-server.ts";
import { createClient } from "../../../../openapi/client/index.ts";
import { surveyOf } from "../../../../src/tools/shared/doctor/survey.ts";
import { startApi } from "../../../kit/api/harness.ts";
import { freePorts } from "../../../kit/ports.ts";

/** The reasons in `/readyz` and in `/metrics`. */
async function reasonsAt(url: string) {
  const { checks } = await (await fetch(`${url}/readyz?verbose`)).json();
  const metrics = await (await fetch(`${url}/metrics`)).text();
  return [
    checks.filter(({ ok }) => !ok).map(({ reason }) => reason),
    [...metrics.matchAll(/^keyhold_not_ready\{reason="(\w+)"\} 1$/gm)].map(([, reason]) => reason),
  ];
}

test.each([
  [[], {}],
  [["no_leader"], { leaderId: null }],
  [["apply_lag"], { commitIndex: 5_000 }],
  [["behind"], { isBehind: true }],
  [["replaced"], { replacedBy: "later" }],
  [["diverged"], { diverged: true }],
  [["no_leader", "quarantined"], { leaderId: null, quarantined: true }],
  [["joining"], { nodeId: "n9" }],
])("/readyz, the metric and the status all give the reasons %j", async (reasons, shown) => {
  const api = await startApi();
  onTestFinished(() => api.stop());
  api.service.show(shown);
  expect(await reasonsAt(api.url)).toEqual([reasons, reasons]);
  const { notReady } = await (await fetch(`${api.url}/v1/cluster`)).json();
  expect(notReady.map(({ reason }) => reason)).toEqual(reasons);
});

test("a waiting node's reason reaches /readyz, the metric and doctor, whatever its text", async () => {
  const [port] = await freePorts(1);
  const url = `http://127.0.0.1:${port}`;
  const server = createWaitingServer({ listen: { host: "127.0.0.1", port } });
  const client = createClient({ endpoints: [url], requestTimeoutMs: 200 });
  onTestFinished(() => Promise.all([client.close(), server.close()]));
  const [reason, backup] = ["empty_beside_backups", { location: "/b", storeId: "s", revision: 4 }];
  server.show({ reason, detail: "reworded", backup });

  await expect.poll(() => reasonsAt(url)).toEqual([[reason], [reason]]);
  expect((await surveyOf(client, [url])).waiting).toEqual([
    { url, reason, cause: "reworded", backup },
  ]);
});

test("the status counts the entries that the node has skipped", async () => {
  const api = await startApi();
  onTestFinished(() => api.stop());
  api.service.show({ skippedEntries: 2 });
  expect(await (await fetch(`${api.url}/v1/cluster`)).json()).toMatchObject({ skippedEntries: 2 });
});
