/**
 * This file holds the answers of composed routes against the naive meaning of each: what the keys were at a revision is looked up in the list of all
 * committed writes.
 */
import { isDeepStrictEqual } from "node:util";
import { unreachable } from "../../../src/base/assert.ts";
import { positionIn, type RestAnswer } from "../clients/rest-form.ts";
import { type CommittedFact, committedWrites } from "./committed-log.ts";
import type { Finding } from "./finding.ts";

/** Of the keys that these routes are used on. */
export const routedPrefix = "routed/";
/** These keys, in order. */
export const routedKeys = ["a", "b"].map((name) => routedPrefix + name);
/** The one barrier of a run. */
export const barrier = { key: "barrier", parties: 3 };

/** What a client asks for. */
export type RouteAsk =
  | { readonly kind: "put" | "patch"; readonly key: string; readonly value: object }
  | {
      readonly kind: "delete" | "rollback" | "approve" | "diff" | "poll" | "dump";
      readonly key: string;
      readonly revision: number;
    }
  /** A dry run without `fromRevision`. */
  | { readonly kind: "rollbackAll"; readonly toRevision: number; readonly fromRevision?: number }
  | { readonly kind: "resolve" }
  | { readonly kind: "arrive"; readonly ticket?: string };

/** A request with its answer, which may be a refusal. */
export type RouteRecord = RestAnswer & { readonly ask: RouteAsk; readonly calledAtMs: number };

/** A key at a revision; both fields are null where it did not exist. */
type Lookup = (key: string, revision: unknown) => { readonly modRevision: number | null; readonly value: object | number | null };
/** `before` was committed when the request was sent; at `after` its node stood when it answered. */
type Truth = { readonly at: Lookup; readonly before: number; readonly after: number };
/** By name: what is so, and what it should be. */
type Claims = Readonly<Record<string, readonly [found: unknown, expected: unknown]>>;

/** What is wrong with the answers that are no refusals. */
export function checkRoutes(facts: readonly CommittedFact[], records: readonly RouteRecord[]): readonly Finding[] {
  if (records.length === 0) return [];
  const writes = committedWrites(facts);
  const at: Lookup = (key, revision) => {
    const write = writes.findLast((one) => one.revision <= Number(revision) && one.key === key);
    return write?.value ? { modRevision: write.revision, value: JSON.parse(write.value) } : { modRevision: null, value: null };
  };
  return records.flatMap((record) => {
    if (record.status >= 400) return [];
    const last = facts.findLast(({ committedAtMs, batches }) => committedAtMs < record.calledAtMs && batches.length > 0);
    const truth = { at, before: last?.batches.at(-1)?.revision ?? 0, after: positionIn(record.headers)?.revision ?? 0 };
    return Object.entries(claimsOf(record, truth))
      .filter(([, [found, expected]]) => !isDeepStrictEqual(found, expected))
      .map(([name, [found, expected]]) => ({
        check: "composed routes" as const,
        detail: `${name}: ${JSON.stringify({ found, expected, asked: record.ask, answer: record.body })}`,
      }));
  });
}

function claimsOf({ ask, body, status }: RouteRecord, truth: Truth): Claims {
  const { at, before, after } = truth;
  const revision = Number(body["modRevision"] ?? body["revision"]);
  const written = (key: string, value: unknown) => [at(key, revision), { modRevision: revision, value }] as const;
  const recent = [revision >= before, true] as const;
  switch (ask.kind) {
    case "put":
      return { version: written(ask.key, ask.value) };
    case "delete":
      return { value: [at(ask.key, revision).value, null] };
    case "patch": {
      // One that says nothing new is answered with the version that it met.
      const met = at(ask.key, revision > before ? revision - 1 : revision).value;
      return { version: written(ask.key, Object.assign({}, met, ask.value)) };
    }
    case "rollback":
      return { version: written(ask.key, at(ask.key, ask.revision).value) };
    case "rollbackAll":
      return rollbackClaims(ask.toRevision, body, truth);
    case "approve": {
      const staged = (when: number) => at(`_staged/${ask.key}`, when);
      const stage = [staged(revision - 1).modRevision, staged(revision).modRevision];
      return { version: written(ask.key, staged(ask.revision).value), stage: [stage, [ask.revision, null]] };
    }
    case "diff": {
      const [from, to] = [at(ask.key, ask.revision), at(ask.key, body["to"])];
      const isEmpty = [isDeepStrictEqual(body["changes"], []), isDeepStrictEqual(from.value, to.value)] as const;
      const isRecent = to.modRevision === null || to.modRevision >= (at(ask.key, before).modRevision ?? 0);
      return { from: [body["from"], from.modRevision], to: [body["to"], to.modRevision], isEmpty, recent: [isRecent, true] };
    }
    case "poll":
      if (status === 304) return { unchanged: [at(ask.key, Math.max(before, after)).modRevision, ask.revision] };
      return { version: written(ask.key, body["value"]), isNews: [revision > ask.revision, true] };
    case "dump": {
      const lines = (body["lines"] as RestAnswer["body"][]).map(({ key, modRevision, value }) => ({ key, modRevision, value }));
      const entries = routedKeys.map((key) => ({ key, ...at(key, revision) })).filter(({ value }) => value !== null);
      return { lines: [lines, entries], count: [body["count"], entries.length], recent };
    }
    case "resolve":
      return { values: [body["value"], routedKeys.map((key) => at(key, revision).value)], recent };
    case "arrive":
      return arrivalClaims(ask.ticket, body, truth);
    default:
      return unreachable(ask);
  }
}

function rollbackClaims(toRevision: number, body: RestAnswer["body"], { at }: Truth): Claims {
  const { fromRevision, revision } = body;
  const keys = routedKeys.filter((key) => !isDeepStrictEqual(at(key, toRevision).value, at(key, fromRevision).value));
  const plan: Claims = {
    restored: [body["restored"], keys.filter((key) => at(key, toRevision).value !== null)],
    deleted: [body["deleted"], keys.filter((key) => at(key, toRevision).value === null)],
  };
  if (revision === null) return plan;
  const versions = (when: unknown) => keys.map((key) => at(key, when));
  const values = (when: unknown) => versions(when).map(({ value }) => value);
  return {
    ...plan,
    values: [values(revision), values(toRevision)],
    overwritten: [versions(Number(revision) - 1), versions(fromRevision)],
  };
}

function arrivalClaims(ticket: string | undefined, body: RestAnswer["body"], { at, before, after }: Truth): Claims {
  const count = (revision: unknown) => Number(at(barrier.key, revision).value);
  const place = count(String(body["ticket"]).split(".")[1]);
  const goal = Number(body["round"]) * barrier.parties;
  // The first answer may be "not yet" for want of a leader: the arrival is written, and must not be refused.
  const isRight = body["passed"] === true ? count(after) >= goal : ticket === undefined || count(before) < goal;
  return {
    ticket: [body["ticket"], ticket ?? body["ticket"]],
    round: [body["round"], Math.ceil(place / barrier.parties)],
    passed: [isRight, true],
  };
}
