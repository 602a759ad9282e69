/**
 * Checks the responses of composite routes against a naive model, which looks up a key's value at a
 * revision in the list of all committed writes.
 */
import { isDeepStrictEqual } from "node:util";
import { unreachable } from "../../../src/core/base/assert.ts";
import { positionIn, type RestResponse } from "../clients/rest-codec.ts";
import { type CommittedFact, committedWrites } from "./committed-log.ts";
import type { Finding } from "./finding.ts";

/** The prefix of the keys that these routes are used on. */
export const routedPrefix = "routed/";
/** In sorted order. */
export const routedKeys = ["a", "b"].map((name) => routedPrefix + name);
/** Each run has one barrier, one election and one group. */
export const barrier = { key: "barrier", parties: 3 };

export const election = "election";
export const group = "group";

export type RouteRequest =
  | { readonly kind: "put" | "patch"; readonly key: string; readonly value: object }
  | {
      readonly kind: "delete" | "rollback" | "diff" | "poll" | "dump" | "swap" | "transact";
      readonly key: string;
      readonly revision: number;
    }
  /** A dry run without `fromRevision`. */
  | { readonly kind: "rollbackAll"; readonly toRevision: number; readonly fromRevision?: number }
  | { readonly kind: "resolve" | "leader" | "members" }
  | { readonly kind: "campaign" | "join"; readonly who: string }
  | { readonly kind: "arrive"; readonly ticket?: string };

/** A request and its response, which may be an error. */
export type RouteRecord = RestResponse & {
  readonly request: RouteRequest;
  readonly calledAtMs: number;
  readonly lastSentAtMs: number;
};

/** A key at a revision. Both fields are null if it did not exist. */
type Lookup = (
  key: string,
  revision: unknown,
) => { readonly modRevision: number | null; readonly value: object | number | null };
/**
 * `before` and `beforeLast` are the committed revisions at the first and the last attempt. `after`
 * is the node's revision when it responded.
 */
type Truth = {
  readonly at: Lookup;
  readonly fencesAt: (prefix: string, revision: number) => readonly number[];
  readonly before: number;
  readonly beforeLast: number;
  readonly after: number;
};
/** Named pairs of actual and expected values. */
type Claims = Readonly<Record<string, readonly [found: unknown, expected: unknown]>>;

/** Checks the successful responses. */
export function checkRoutes(
  facts: readonly CommittedFact[],
  records: readonly RouteRecord[],
): readonly Finding[] {
  if (records.length === 0) return [];
  const writes = committedWrites(facts);
  const at: Lookup = (key, revision) => {
    const write = writes.findLast((one) => one.revision <= Number(revision) && one.key === key);
    return write?.value
      ? { modRevision: write.revision, value: JSON.parse(write.value) }
      : { modRevision: null, value: null };
  };
  const holds = facts
    .flatMap(({ batches }) => batches)
    .flatMap(({ revision, changes }) =>
      changes.flatMap((change) =>
        change.kind === "lockGranted" || change.kind === "lockReleased"
          ? { revision, ...change }
          : [],
      ),
    );
  const fencesAt: Truth["fencesAt"] = (prefix, revision) => {
    const fences = new Set<number>();
    for (const { kind, fence } of holds.filter(
      (one) => one.revision <= revision && one.name.startsWith(prefix),
    ))
      fences[kind === "lockGranted" ? "add" : "delete"](fence);
    return [...fences];
  };
  const committedBy = (ms: number) =>
    facts
      .findLast(({ committedAtMs, batches }) => committedAtMs < ms && batches.length > 0)
      ?.batches.at(-1)?.revision ?? 0;
  return records.flatMap((record) => {
    if (record.status >= 400) return [];
    const [before, beforeLast] = [committedBy(record.calledAtMs), committedBy(record.lastSentAtMs)];
    const truth = {
      at,
      fencesAt,
      before,
      beforeLast,
      after: positionIn(record.headers)?.revision ?? 0,
    };
    return Object.entries(claimsOf(record, truth))
      .filter(([, [found, expected]]) => !isDeepStrictEqual(found, expected))
      .map(([name, [found, expected]]) => ({
        check: "composed routes" as const,
        detail: `${name}: ${JSON.stringify({ found, expected, asked: record.request, answer: record.body })}`,
      }));
  });
}

function claimsOf({ request, body, status }: RouteRecord, truth: Truth): Claims {
  const { at, before, after } = truth;
  const revision = Number(body["modRevision"] ?? body["revision"]);
  const version = (key: string, value: unknown) =>
    [at(key, revision), { modRevision: revision, value }] as const;
  const [recent, isNew] = [[revision >= before, true] as const, [revision > before, true] as const];
  /** Whether the key had this version at some time during the call. */
  const current = (key: string, modRevision: unknown) =>
    [during(truth).some((when) => at(key, when).modRevision === modRevision), true] as const;
  switch (request.kind) {
    case "put":
      return { version: version(request.key, request.value), isNew };
    case "delete":
      return {
        wasThere: [
          [revision - 1, revision].map((when) => at(request.key, when).value !== null),
          [true, false],
        ],
        isNew,
      };
    case "patch":
      return {
        version: version(
          request.key,
          Object.assign({}, at(request.key, revision - 1).value, request.value),
        ),
        isNew,
      };
    case "rollback":
      return { version: version(request.key, at(request.key, request.revision).value), isNew };
    case "rollbackAll":
      return rollbackClaims(request, body, truth);
    case "diff": {
      const [from, to] = [at(request.key, request.revision), at(request.key, body["to"])];
      const isEmpty = [
        isDeepStrictEqual(body["changes"], []),
        isDeepStrictEqual(from.value, to.value),
      ] as const;
      return {
        from: [body["from"], from.modRevision],
        to: current(request.key, body["to"]),
        isEmpty,
      };
    }
    case "poll":
      if (status === 304)
        return {
          unchanged: [at(request.key, Math.max(before, after)).modRevision, request.revision],
        };
      return {
        version: version(request.key, body["value"]),
        current: current(request.key, revision),
        isNews: [revision > request.revision, true],
      };
    case "swap": {
      const when = Number((body["header"] as RestResponse["body"])["revision"]);
      if (body["succeeded"] !== true)
        return { isSame: [at(request.key, when).modRevision === request.revision, false] };
      return {
        replaced: [at(request.key, when - 1).modRevision, request.revision],
        version: [at(request.key, when), { modRevision: when, value: {} }],
      };
    }
    case "transact": {
      const found = (body["reads"] as RestResponse[]).map((read) =>
        read.status === 404 ? null : read.body["modRevision"],
      );
      // Each read may fail on its own.
      const reads = [
        found,
        routedKeys.map((key, i) =>
          found[i] === undefined ? undefined : at(key, revision).modRevision,
        ),
      ] as const;
      const compared = at(
        request.key,
        body["succeeded"] === true ? revision - 1 : revision,
      ).modRevision;
      return { reads, succeeded: [body["succeeded"], compared === request.revision], recent };
    }
    case "campaign":
    case "join":
    case "leader":
    case "members":
      return holdClaims(request.kind, body, truth);
    case "dump": {
      const lines = (body["lines"] as RestResponse["body"][]).map(
        ({ key, modRevision, value }) => ({ key, modRevision, value }),
      );
      const entries = routedKeys
        .map((key) => ({ key, ...at(key, revision) }))
        .filter(({ value }) => value !== null);
      return { lines: [lines, entries], count: [body["count"], entries.length], recent };
    }
    case "resolve":
      return { values: [body["value"], routedKeys.map((key) => at(key, revision).value)], recent };
    case "arrive":
      return arrivalClaims(request.ticket, body, truth);
    default:
      return unreachable(request);
  }
}

/** The revisions at which a linearizable read may have been served. */
function during({ before, after }: Truth): readonly number[] {
  return Array.from({ length: after - before + 1 }, (_, i) => before + i);
}

function holdClaims(
  kind: "campaign" | "join" | "leader" | "members",
  body: RestResponse["body"],
  truth: Truth,
): Claims {
  const prefix = kind === "campaign" || kind === "leader" ? election : `${group}/`;
  const states = during(truth).map((when) => truth.fencesAt(prefix, when));
  if (kind === "campaign" || kind === "join") {
    const fence = Number(body["fence"]);
    // A hold that ended before the last attempt was sent has no time left.
    const mayLast = truth.fencesAt(prefix, Math.max(fence, truth.beforeLast)).includes(fence);
    return {
      // This also fails for status 202, which has no fence.
      granted: [truth.fencesAt(prefix, fence).includes(fence), true],
      remainingMs: [body["remainingMs"], mayLast ? body["remainingMs"] : 0],
    };
  }
  const shown = ([body["items"] ?? body["leader"] ?? []].flat() as RestResponse["body"][]).map(
    ({ fence }) => Number(fence),
  );
  // Expired holds are hidden before an entry removes them, so the response may show fewer.
  return { held: [states.some((fences) => shown.every((fence) => fences.includes(fence))), true] };
}

function rollbackClaims(
  request: Extract<RouteRequest, { readonly kind: "rollbackAll" }>,
  body: RestResponse["body"],
  { at }: Truth,
): Claims {
  const [{ toRevision, fromRevision = body["fromRevision"] }, { revision }] = [request, body];
  const keys = routedKeys.filter(
    (key) => !isDeepStrictEqual(at(key, toRevision).value, at(key, fromRevision).value),
  );
  const plan: Claims = {
    restored: [body["restored"], keys.filter((key) => at(key, toRevision).value !== null)],
    deleted: [body["deleted"], keys.filter((key) => at(key, toRevision).value === null)],
  };
  if (request.fromRevision === undefined) return plan;
  const versions = (when: unknown) => keys.map((key) => at(key, when));
  const values = (when: unknown) => versions(when).map(({ value }) => value);
  return {
    ...plan,
    values: [values(revision), values(toRevision)],
    overwritten: [versions(Number(revision) - 1), versions(fromRevision)],
  };
}

function arrivalClaims(
  ticket: string | undefined,
  body: RestResponse["body"],
  { at, before, after }: Truth,
): Claims {
  const count = (revision: unknown) => Number(at(barrier.key, revision).value);
  const arrivedAt = Number(String(body["ticket"]).split(".")[1]);
  const place = count(arrivedAt);
  /** A round ends at its goal, or starts again because a party has left. */
  const endOf = (from: number, until: number): "passed" | "voided" | undefined => {
    const own = count(from);
    const ownGoal = Math.ceil(own / barrier.parties) * barrier.parties;
    for (let revision = from; revision <= until; revision++) {
      if (count(revision) >= ownGoal) return "passed";
      if (count(revision) < own) return "voided";
    }
    return undefined;
  };
  // Without a leader, the first response may be "not yet": the arrival is already written, so it
  // must not fail. That also holds for an arrival that replaces a void one.
  const isNew = ticket !== body["ticket"];
  const isRight =
    body["passed"] === true
      ? endOf(arrivedAt, after) === "passed"
      : isNew || endOf(arrivedAt, before) !== "passed";
  return {
    ticket: [
      ticket === undefined || !isNew || endOf(Number(ticket.split(".")[1]), after) === "voided",
      true,
    ],
    round: [body["round"], Math.ceil(place / barrier.parties)],
    passed: [isRight, true],
  };
}
