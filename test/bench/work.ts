/**
 * The load generator's workloads. Each is one client operation that throws on any failed response.
 */

import { unreachable } from "../../src/core/base/assert.ts";
import type { Call, HttpClient, HttpResponse } from "./http-client.ts";
import { keyNames } from "./key-names.ts";

/** The workload names, as on the command line. */
export const workNames = ["put", "cas", "get", "stale-get", "lock", "contended-lock"] as const;
export type WorkName = (typeof workNames)[number];

/** One operation; `client` is the number of the caller. */
type Work = (http: HttpClient, client: number) => Promise<void>;

/** The data that the workloads write and read. */
type WorkOptions = {
  /** Size of a value. */
  readonly bytes: number;
  /** The number of keys. The default avoids a hot key, yet a warmup writes them all. */
  readonly keys?: number;
};

/** The operation named `name`. */
export function createWork(name: WorkName, { bytes, keys = 1000 }: WorkOptions): Work {
  const value = JSON.stringify("x".repeat(Math.max(0, bytes - 2)));
  const nextName = keyNames(keys);
  const nextKey = () => `/v1/config/${nextName()}`;
  switch (name) {
    case "put":
      return async (http) =>
        void (await expectOk(http, { method: "PUT", path: nextKey(), body: value }));
    case "cas":
      return createCas(value);
    case "get":
      return async (http) => void (await expectFound(http, { method: "GET", path: nextKey() }));
    case "stale-get":
      return async (http) =>
        void (await expectFound(http, { method: "GET", path: `${nextKey()}?consistency=stale` }));
    case "lock":
      return (http, client) => lockCycle(http, `bench/own/${client}`, client);
    case "contended-lock":
      return (http, client) => lockCycle(http, "bench/shared", client);
    default:
      return unreachable(name);
  }
}

/** How many requests one operation is; a lock cycle is an acquire and a release. */
export function requestsPer(name: WorkName): number {
  return name === "lock" || name === "contended-lock" ? 2 : 1;
}

/** Each client writes its own key with If-Match, so there is never a conflict. */
function createCas(value: string): Work {
  const revisions = new Map<number, number>();
  return async (http, client) => {
    const path = `/v1/config/bench/own/${client}`;
    const known = revisions.get(client);
    if (known === undefined) {
      revisions.set(client, revisionOf(await expectOk(http, { method: "PUT", path, body: value })));
      return;
    }
    const answer = await http.send({
      method: "PUT",
      path,
      body: value,
      headers: { "if-match": `"${known}"` },
    });
    if (answer.status !== 200)
      throw new Error(`compare-and-set answered ${answer.status} ${answer.body.slice(0, 200)}`);
    revisions.set(client, revisionOf(answer));
  };
}

async function lockCycle(http: HttpClient, name: string, client: number): Promise<void> {
  const body = JSON.stringify({ ttlMs: 30_000, waitMs: 30_000, owner: `client-${client}` });
  const granted = await expectOk(http, { method: "POST", path: `/v1/locks/${name}/acquire`, body });
  const { leaseId, fence } = JSON.parse(granted.body) as {
    readonly leaseId: string;
    readonly fence: number;
  };
  await expectOk(http, {
    method: "POST",
    path: `/v1/locks/${name}/release`,
    body: JSON.stringify({ leaseId, fence }),
  });
}

function revisionOf(answer: HttpResponse): number {
  return (JSON.parse(answer.body) as { readonly modRevision: number }).modRevision;
}

export async function expectOk(http: HttpClient, call: Call): Promise<HttpResponse> {
  const answer = await http.send(call);
  if (answer.status !== 200 && answer.status !== 201) {
    throw new Error(
      `${call.method} ${call.path} answered ${answer.status} ${answer.body.slice(0, 200)}`,
    );
  }
  return answer;
}

/** A missing key counts as a successful read, since it costs the node the same. */
async function expectFound(http: HttpClient, call: Call): Promise<HttpResponse> {
  const answer = await http.send(call);
  if (answer.status !== 200 && answer.status !== 404) {
    throw new Error(
      `${call.method} ${call.path} answered ${answer.status} ${answer.body.slice(0, 200)}`,
    );
  }
  return answer;
}
