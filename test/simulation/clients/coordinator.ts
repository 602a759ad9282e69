/**
 * A client of the advanced lock and config features: multi-lock acquires, reentrancy, lock-delays,
 * proclamations, guards, conditions, rollouts, approvals and compaction, and the scenarios of
 * `admin-scenarios.ts`. It uses its own names, calls the service directly, and often leaves without
 * releasing. `checks/semantics-checks.ts` and `checks/policy-checks.ts` check the results.
 */

import { unreachable } from "../../../src/core/base/assert.ts";
import { anyone } from "../../../src/core/machine/caller.ts";
import type { CommandBody, Guard } from "../../../src/core/machine/command.ts";
import { deletionType, policyRoot, stagedRoot } from "../../../src/core/machine/rule-keys.ts";
import { type LeaseId, toFence, toRevision } from "../../../src/core/machine/types.ts";
import { bytes, make } from "../../src/core/machine/machine-fixture.ts";
import { policyPrefix } from "../checks/policy-checks.ts";
import type { ScenarioName } from "../faults/admin-work.ts";
import type { RandomStream } from "../world/random.ts";
import {
  tokenDigest,
  withChangeRequest,
  withIdentity,
  withIncident,
  withOvertakenRequest,
  withPurge,
  withRangeDelete,
} from "./admin-scenarios.ts";
import { withJob } from "./job-scenario.ts";
import { probePurged } from "./purge-probe.ts";
import { type Answer, type Scenario, sentBy } from "./scenario.ts";
import type { Client, Workload } from "./workload.ts";

const names = ["m0", "m1", "m2"];
const keys = ["rolled0", "rolled1"];
const healthKey = "healthy";

type Held = Guard & { readonly leaseId: LeaseId };

/** Runs one short scenario, then calls `done`. */
export function coordinate(
  client: Client,
  workload: Workload,
  random: RandomStream,
  done: () => void,
  name: ScenarioName = "coordination",
): void {
  const { port } = workload;
  const scenario = scenarioOf(name, { client, workload }, random);
  const requestIds = new Map<CommandBody, string>();
  const next = (answer: Answer): void => {
    const step = scenario.next(answer);
    if (step.done === true) {
      done();
      return;
    }
    const { body, caller, isRetry } =
      "body" in step.value ? step.value : { body: step.value, caller: anyone };
    const requestId = isRetry ? requestIds.get(body) : client.nextRequestId();
    requestIds.set(body, requestId);
    client.send<Answer>(
      (options, reply) => port.execute(body, { ...options, caller, skipsApi: true }, reply),
      { random, requestId, timeoutMs: random.magnitude(100, 1000) },
      (end) => {
        // A node merges renewals, and denies most commands itself, so the log lacks their ids.
        const isDenied =
          end.kind === "refused" &&
          ["permissionDenied", "unauthenticated"].includes(end.refusal.kind);
        if (body.kind !== "leaseRenew" && !isDenied) client.recordResult(requestId, end);
        if (end.kind === "ok" || end.kind === "refused")
          next(end.kind === "ok" ? end.value : undefined);
        else done();
      },
    );
  };
  next(undefined);
}

function* scenarioOf(
  name: ScenarioName,
  { client, workload }: { readonly client: Client; readonly workload: Workload },
  random: RandomStream,
): Scenario {
  switch (name) {
    case "changeRequest":
      yield* withChangeRequest(random);
      return yield* withOvertakenRequest(random);
    case "incident":
      return yield* withIncident(random);
    case "rangeDelete":
    case "largeRangeDelete":
      return yield* withRangeDelete(random, name === "largeRangeDelete");
    case "purge": {
      const [key, secret] = [`secret/${random.integer(0, 2)}`, `secret ${client.nextRequestId()}`];
      return yield* withPurge(key, secret, (revision) =>
        probePurged(workload, { key, secret, revision }),
      );
    }
    case "cancel":
      return yield* withCancel(random);
    case "job":
      return yield* withJob(random, workload.port.nowMs);
    case "identity":
      return yield* withIdentity(random);
    case "memberCommand":
      // Any one node may be down or a spare.
      for (let node = 0; node < workload.port.nodeCount; node++) sendAsMember(workload, node);
      return;
    case "coordination":
      if (random.chance(0.2)) return yield* withPolicy(random);
      if (random.chance(0.25)) return yield* withSet(random);
      return yield* random.chance(0.55)
        ? withLocks(random)
        : withConfig(random, workload.port.newestRevision);
    default:
      return unreachable(name);
  }
}

/** Makes a node propose a command that names it as the sender, which no short run would cause. */
function sendAsMember({ port }: Workload, node: number): void {
  const member = port.machineAt(node)?.id;
  if (member === undefined) return;
  const options = { node, requestId: null, timeoutMs: 1000, skipsApi: true } as const;
  const bodies: readonly CommandBody[] = [
    { kind: "historyPin", member, revision: toRevision(port.newestRevision) },
    { kind: "identityRecover", member, principal: "rescuer", id: "rescue", digest: tokenDigest },
  ];
  for (const body of bodies) port.execute(body, options, () => undefined);
}

/** Queues behind its own hold, and leaves the queue. */
function* withCancel(random: RandomStream): Scenario {
  const name = random.pick(names);
  yield make.acquire(name, { ttlMs: 1000, waitMs: 0 });
  const waiter = yield make.acquire(name, { ttlMs: 1000, waitMs: 2000 });
  if (waiter !== undefined && "position" in waiter)
    yield { kind: "lockCancel", name, ticket: waiter.ticket };
}

/** Leaves a set to wait behind a hold, sometimes until that is broken or the wait is cancelled. */
function* withSet(random: RandomStream): Scenario {
  const ttlMs = () => random.integer(500, 3000);
  const name = random.pick(names);
  const others = names.filter((one, at) => one !== name && (at < 2 || random.chance(0.5)));
  yield make.acquire(random.pick(names), { ttlMs: ttlMs(), waitMs: 1000 });
  const set = yield { ...make.acquire(name, { ttlMs: ttlMs(), waitMs: ttlMs() }), others };
  yield make.acquire(random.pick(names), { ttlMs: ttlMs(), waitMs: 3000 });
  if (set === undefined || !("position" in set)) return;
  if (random.chance(0.15)) yield { kind: "lockCancel", name, ticket: set.ticket };
  else if (random.chance(0.4)) yield make.breakLock(random.pick(names));
}

function* withLocks(random: RandomStream): Scenario {
  const [name, ttlMs] = [random.pick(names), random.integer(500, 1200)];
  const terms = { reentryKey: random.pick(["one", "other"]), lockDelayMs: random.integer(1, 1000) };
  const alone = { ...make.acquire(name, { ttlMs, waitMs: random.pick([0, 2000]) }), ...terms };
  let answer = yield random.chance(0.35)
    ? make.acquireAll([...new Set([random.pick(names), name])], ttlMs)
    : alone;
  if (answer !== undefined && "position" in answer) {
    // A second branch of the unit of work queues too, and polls while the first may get the lock.
    const body = { ...alone };
    yield body;
    yield make.breakLock(name);
    for (let left = 3; left > 0; left--) answer = yield { body, caller: anyone, isRetry: true };
  }
  const held = heldBy(name, answer);
  if (held === undefined) return;
  const guard = { name, fence: held.fence };
  for (let left = random.integer(0, 4); left > 0; left--) {
    yield random.pick<CommandBody>([
      { ...alone, waitMs: 0, lockDelayMs: random.integer(1, 3000) },
      { kind: "lockRelease", ...held },
      { kind: "lockRelease", ...held },
      { kind: "lockProclaim", ...held, owner: `owner ${left}` },
      { kind: "lockProclaim", ...held, owner: `owner ${left}` },
      { kind: "lockAsk", name, by: null, reason: null },
      { kind: "lockBreak", name, reason: "to see" },
      { kind: "lockBreak", ...guard },
      { ...make.put("guarded", `${held.fence}`), guard },
      { ...make.remove("guarded"), guard },
      { ...make.add("guarded", 1), guard },
      { ...make.transaction([], { guarded: `${held.fence}` }), guard },
    ]);
  }
}

/** The hold of `name`, which is the last lock of a multi-lock acquire. */
function heldBy(name: string, answer: Answer): Held | undefined {
  if (answer === undefined || !("leaseId" in answer)) return undefined;
  if ("fences" in answer)
    return { name, leaseId: answer.leaseId, fence: toFence(Math.max(...answer.fences)) };
  return "fence" in answer ? { name, leaseId: answer.leaseId, fence: answer.fence } : undefined;
}

function* withConfig(random: RandomStream, newestRevision: number): Scenario {
  const key = random.pick(keys);
  const value = () => `${random.integer(0, 2)}`;
  const step = (percent: number) => ({ percent, forMs: random.integer(1, 800) });
  const lease = random.chance(0.3) ? yield make.lease(500) : undefined;
  yield make.put(
    healthKey,
    "true",
    lease !== undefined && "leaseId" in lease ? { lease: lease.leaseId } : {},
  );
  const byVersion = { kind: "version", key, version: random.pick([0, 0, 2]) } as const;
  yield make.transaction(
    [random.chance(0.6) ? byVersion : { kind: "value", key, value: bytes(value()) }],
    { [key]: value() },
  );
  yield make.rollout(key, value(), {
    steps: [step(10), step(50)],
    healthKey: random.chance(0.7) ? healthKey : null,
  });
  if (random.chance(0.02))
    yield { kind: "historyCompact", revision: toRevision(Math.max(0, newestRevision - 50)) };
  if (random.chance(0.5)) yield make.raiseRollout(key, random.pick([null, null, 10, 30, 80]));
  if (random.chance(0.25)) return;
  yield random.pick<CommandBody>([
    make.put(healthKey, "false"),
    make.endRollout(key, "promoted"),
    make.endRollout(key, "aborted"),
    make.remove(key),
  ]);
}

/**
 * One principal stages a change. Then the same or another principal makes that change or a
 * different one.
 */
function* withPolicy(random: RandomStream): Scenario {
  const principals = ["ann", "bob"];
  const byRandomPrincipal = (body: CommandBody) => sentBy(random.pick(principals), body);
  for (const name of principals) yield { kind: "principalPut", name, roles: ["admin"] };
  const policy = JSON.stringify({
    approvalRequired: random.chance(0.9),
    keysMax: random.integer(1, 3),
  });
  yield { ...make.put(policyRoot + policyPrefix, policy), contentType: "application/json" };
  const [key, values] = [policyPrefix + random.integer(0, 2), ["1", "2", null]];
  const value = random.pick(values);
  yield byRandomPrincipal({
    ...make.put(stagedRoot + key, String(value)),
    contentType: value === null ? deletionType : "text/plain",
  });
  for (const made of [random.pick(values), value, value])
    yield byRandomPrincipal(
      make.transaction([], {
        [key]: made,
        ...(random.chance(0.8) && { [stagedRoot + key]: null }),
      }),
    );
}
