/**
 * A client of the routes that a node composes from several reads and commands, between which
 * anything may happen: patches, rollbacks, approvals, dumps, long polls, references, barriers,
 * elections, groups, and native and etcd transactions. `checks/route-checks.ts` checks each
 * response against the log.
 */
import { unreachable } from "../../../src/core/base/assert.ts";
import {
  barrier,
  election,
  group,
  type RouteRequest,
  routedKeys,
  routedPrefix,
} from "../checks/route-checks.ts";
import type { RandomStream } from "../world/random.ts";
import type { RestCall, RestResponse } from "./rest-codec.ts";
import type { Client, Workload } from "./workload.ts";

/** Yields requests and receives each response body. It ends at the first error. */
type Scenario = Generator<RouteRequest, void, RestResponse["body"]>;

const referring = "referring";
/** The long-poll duration of a read or a barrier arrival. */
const holdMs = 300;

/** Runs one short scenario, then calls `done`. */
export function useRoutes(
  { client, port, records }: { readonly client: Client } & Pick<Workload, "port" | "records">,
  random: RandomStream,
  done: () => void,
): void {
  const scenario = random.pick([
    atBarrier,
    atBarrier,
    withHolds,
    withKeys,
    withKeys,
    withKeys,
    withKeys,
  ])(random);
  const send = (request: RouteRequest, then: (answer: RestResponse | null) => void): void => {
    const [call, calledAtMs] = [callOf(request), port.nowMs];
    const requestId =
      call.method === "GET" ||
      request.kind === "patch" ||
      request.kind === "swap" ||
      (request.kind === "campaign" && request.who === "cyd")
        ? null
        : client.nextRequestId();
    let lastSentAtMs = calledAtMs;
    client.send<RestResponse>(
      (options, reply) => {
        lastSentAtMs = port.nowMs;
        // Reads go to a random node, because the one that just responded does not lag.
        port.request(
          call,
          call.method === "GET"
            ? { ...options, node: random.integer(0, port.nodeCount - 1) }
            : options,
          reply,
        );
      },
      { random, requestId, timeoutMs: holdMs + random.magnitude(100, 1000) },
      (end) => {
        if (end.kind === "ok")
          records.routes.push({ request, calledAtMs, lastSentAtMs, ...end.value });
        then(end.kind === "ok" && end.value.status < 400 ? end.value : null);
      },
    );
  };
  const next = (answer: Pick<RestResponse, "body"> | null): void => {
    const step = answer && scenario.next(answer.body);
    if (step?.done !== false) {
      done();
      return;
    }
    // Clients rarely collide within one request, so send a concurrent write.
    const request = step.value;
    if (request.kind !== "put" && random.chance(0.5))
      send(
        putOf("key" in request ? request.key : random.pick(routedKeys), random),
        () => undefined,
      );
    send(request, next);
  };
  next({ body: {} });
}

function putOf(key: string, random: RandomStream): RouteRequest {
  return { kind: "put", key, value: { [random.pick(["x", "y"])]: random.integer(0, 99) } };
}

function* atBarrier(): Scenario {
  let answer = yield { kind: "arrive" };
  for (let left = 2; left > 0 && answer["passed"] === false; left--)
    answer = yield { kind: "arrive", ticket: String(answer["ticket"]) };
}

function* withHolds(random: RandomStream): Scenario {
  const isGroup = random.chance(0.5);
  yield { kind: isGroup ? "members" : "leader" };
  yield { kind: isGroup ? "join" : "campaign", who: random.pick(["ann", "bob", "cyd"]) };
  yield { kind: isGroup ? "members" : "leader" };
}

function* withKeys(random: RandomStream): Scenario {
  const key = random.pick(routedKeys);
  const revision = Number((yield putOf(key, random))["modRevision"]);
  yield { kind: random.pick(["poll", "dump", "swap", "transact"] as const), key, revision };
  for (let left = 3; left > 0; left--) {
    const kind = random.pick([
      "patch",
      "rollback",
      "diff",
      "poll",
      "dump",
      "resolve",
      "rollbackAll",
      "delete",
    ] as const);
    if (kind === "rollbackAll") {
      const toRevision = Math.max(1, revision - random.integer(0, 30));
      yield {
        kind,
        toRevision,
        fromRevision: Number((yield { kind, toRevision })["fromRevision"]),
      };
    } else if (kind === "resolve") {
      yield {
        kind: "put",
        key: referring,
        value: routedKeys.map((one) => ({ $ref: `keyhold:${one}` })),
      };
      yield { kind };
    } else
      yield kind === "patch"
        ? { kind, key, value: { z: random.integer(0, 0x7fff_ffff) } }
        : { kind, key, revision };
  }
}

function callOf(request: RouteRequest): RestCall {
  const bare = (method: string, path: string, headers = {}): RestCall => ({
    method,
    path: `/v1/${path}`,
    headers,
  });
  const json = (method: string, path: string, value: object): RestCall => ({
    ...bare(method, path, { "content-type": "application/json" }),
    body: JSON.stringify(value),
  });
  switch (request.kind) {
    case "put":
    case "patch":
      return json(request.kind.toUpperCase(), `config/${request.key}`, request.value);
    case "delete":
      return bare("DELETE", `config/${request.key}`);
    case "rollback":
      return json("POST", `rollback/${request.key}`, { toRevision: request.revision });
    case "rollbackAll": {
      const { toRevision, fromRevision } = request;
      return json("POST", "rollback", {
        prefix: routedPrefix,
        toRevision,
        fromRevision,
        dryRun: fromRevision === undefined,
      });
    }
    case "diff":
      return bare("GET", `diff/${request.key}?from=${request.revision}`);
    case "poll":
      return bare("GET", `config/${request.key}?waitMs=${holdMs}`, {
        "If-None-Match": `"${request.revision}"`,
      });
    case "dump":
      return bare("GET", `dump?prefix=${routedPrefix}`);
    case "resolve":
      return bare("GET", `resolve/${referring}`);
    case "transact": {
      const { key, revision } = request;
      return json("POST", "txn", {
        conditions: [{ key, expect: revision }],
        writes: [{ key, value: {} }],
        reads: routedKeys,
      });
    }
    case "swap": {
      const compare = [{ key: btoa(request.key), target: "MOD", mod_revision: request.revision }];
      const success = [{ request_put: { key: btoa(request.key), value: btoa("{}") } }];
      return { ...json("POST", "", { compare, success }), path: "/v3/kv/txn" };
    }
    case "campaign":
      return json("POST", `elections/${election}/campaign`, {
        ttlMs: 500,
        // The others wait without short polls, one with a request ID and one without.
        waitMs: request.who === "ann" ? 0 : holdMs,
        value: request.who,
      });
    case "leader":
      return bare("GET", `elections/${election}`);
    case "join":
      return json("POST", `groups/${group}/join`, { ttlMs: 500, member: request.who });
    case "members":
      return bare("GET", `groups/${group}`);
    case "arrive":
      return json("POST", `barriers/${barrier.key}?holdMs=${holdMs}`, {
        parties: barrier.parties,
        ticket: request.ticket,
      });
    default:
      return unreachable(request);
  }
}
