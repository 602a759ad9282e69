import * as fc from "fast-check";
import { protections } from "../../../../src/core/base/protections.ts";
import type { Origin } from "../../../../src/core/machine/audit.ts";
import {
  type Grant,
  type PrincipalCaller,
  resourceKinds,
  verbs,
} from "../../../../src/core/machine/caller.ts";
import type {
  CommandBody,
  CommandName,
  Condition,
  NewCommand,
  Precondition,
  Write,
} from "../../../../src/core/machine/command.ts";
import { leaseIdAt, toFence, toRevision, toTicket } from "../../../../src/core/machine/types.ts";
import { toLogIndex, toNodeId } from "../../../../src/core/raft/types.ts";

const count = fc.oneof(fc.nat(300), fc.maxSafeNat());
const signed = fc.oneof(fc.integer({ min: -300, max: 300 }), fc.maxSafeInteger());
const positive = count.map((value) => Math.max(1, value));
const text = fc.oneof(
  fc.string({ maxLength: 60 }),
  fc.string({ unit: "grapheme", maxLength: 30 }),
  fc.constant("x".repeat(130)),
);
/** Names contain no control characters. */
const name = fc.oneof(fc.stringMatching(/^[!-~]{1,130}$/), fc.stringMatching(/^[ -~¡-힣]{1,60}$/));
const textOrNull = fc.option(text);
const schedule = fc.record(
  {
    cron: fc.stringMatching(/^[ -~]{1,128}$/),
    timeZone: fc.stringMatching(/^[ -~]{1,64}$/),
    nextTick: fc.nat(),
  },
  { noNullPrototype: true },
);
const byKey = (fields: Record<string, fc.Arbitrary<unknown>>) =>
  fc.uniqueArray(fc.record({ key: name, ...fields }, { noNullPrototype: true }), {
    minLength: 1,
    selector: ({ key }) => key,
  }) as fc.Arbitrary<never>;
const leaseId = positive.map((number) => leaseIdAt(toRevision(number)));
const ttlMs = fc.integer({ min: 500, max: 86_400_000 });

const precondition: fc.Arbitrary<Precondition> = fc.oneof(
  fc.constantFrom<Precondition>({ kind: "none" }, { kind: "absent" }, { kind: "exists" }),
  count.map((revision): Precondition => ({ kind: "modRevision", revision: toRevision(revision) })),
);

const identityName = name.filter((found) => Buffer.byteLength(found) <= 128);
const digest = fc.stringMatching(/^[\w-]{43}$/);
const kind = fc.constantFrom(...resourceKinds);
const grant: fc.Arbitrary<Grant> = fc
  .record({ kind, verbs: fc.subarray([...verbs], { minLength: 1 }), name, isExact: fc.boolean() })
  .map(({ kind: of, verbs: granted, name: found, isExact }): Grant => {
    if (of !== "config" && of !== "lock") return { kind: of, verbs: granted, prefix: "" };
    return { kind: of, verbs: granted, ...(isExact ? { exact: found } : { prefix: found }) };
  });

/** A command's caller. */
export const arbitraryCaller: fc.Arbitrary<PrincipalCaller | null> = fc.option(
  fc.record(
    {
      kind: fc.constant("principal" as const),
      name: identityName,
      credential: fc.oneof(
        identityName.map((id) => ({ kind: "token", id }) as const),
        fc.constantFrom({ kind: "certificate" } as const, { kind: "jwt" } as const),
        fc
          .tuple(
            fc.array(identityName, { maxLength: 3 }),
            fc.option(fc.constant("ann@example.org")),
          )
          .map(([groups, displayName]) => ({ kind: "signOn", groups, displayName }) as const),
      ),
    },
    { noNullPrototype: true },
  ),
);

/** A schema validation result for a command's values. */
export const arbitraryCheck: fc.Arbitrary<Pick<NewCommand, "checked">> = fc.oneof(
  fc.constant({}),
  fc
    .record(
      { revision: count.map(toRevision), finding: fc.constantFrom("kept", "broken", "forced") },
      { noNullPrototype: true },
    )
    .map((checked) => ({ checked })),
);

const guard = fc.record({ name, fence: count.map(toFence) }, { noNullPrototype: true });
const lease = fc.oneof(
  leaseId.map((id) => ({ kind: "existing", leaseId: id }) as const),
  ttlMs.map((ms) => ({ kind: "own", ttlMs: ms }) as const),
);
const condition: fc.Arbitrary<Condition> = fc.oneof(
  fc.record({ key: name, precondition }).map((fields) => ({ kind: "key" as const, ...fields })),
  fc
    .record({ name, fence: count.map(toFence) })
    .map((fields) => ({ kind: "fence" as const, ...fields })),
  fc
    .record({ key: name, version: count })
    .map((fields) => ({ kind: "version" as const, ...fields })),
  fc
    .record({ key: name, value: fc.uint8Array() })
    .map((fields) => ({ kind: "value" as const, ...fields })),
);
const put = fc.record({
  key: name,
  value: fc.uint8Array({ maxLength: 300 }),
  contentType: fc.constantFrom("application/json", "text/plain; charset=utf-8"),
  leaseId: fc.option(leaseId),
  comment: textOrNull,
});
const write: fc.Arbitrary<Write> = fc.oneof(
  put.map((fields) => ({ kind: "put" as const, ...fields })),
  name.map((key) => ({ kind: "delete" as const, key })),
);
const writes = fc.uniqueArray(write, { maxLength: 6, selector: ({ key }) => key });

type Rows = {
  readonly [Kind in CommandBody["kind"]]: fc.Arbitrary<
    Omit<Extract<CommandBody, { kind: Kind }>, "kind">
  >;
};

const rows: Rows = {
  configPut: fc.record(
    {
      key: name,
      value: fc.uint8Array({ maxLength: 300 }),
      contentType: fc.constantFrom("application/json", "text/plain; charset=utf-8"),
      precondition,
      leaseId: fc.option(leaseId),
      author: textOrNull,
      comment: textOrNull,
    },
    { noNullPrototype: true },
  ),
  configDelete: fc.record({ key: name, precondition }),
  configDeleteRange: fc.record({
    prefix: text,
    from: text,
    below: textOrNull,
    unchangedSince: fc.option(count.map(toRevision)),
    guard: fc.option(guard),
  }),
  rolloutStart: fc.record({
    key: name,
    precondition,
    comment: textOrNull,
    plan: fc.record(
      {
        value: fc.uint8Array(),
        steps: fc.array(
          fc.record({ percent: fc.nat(100), forMs: fc.option(ttlMs) }, { noNullPrototype: true }),
          {
            minLength: 1,
            maxLength: 16,
          },
        ),
        labels: fc.array(fc.tuple(text, text), { maxLength: 8 }),
        healthKey: fc.option(name),
      },
      { noNullPrototype: true },
    ),
  }),
  rolloutRaise: fc.record({
    key: name,
    precondition,
    comment: textOrNull,
    percent: fc.option(fc.integer({ min: 0, max: 100 })),
  }),
  rolloutEnd: fc.record({
    key: name,
    precondition,
    outcome: fc.constantFrom("promoted", "aborted"),
  }),
  reviewPropose: fc.record({
    changes: byKey({
      precondition,
      contentType: name,
      comment: textOrNull,
      value: fc.uint8Array(),
    }),
    comment: textOrNull,
    rollout: fc.constantFrom(null, {
      value: new Uint8Array(),
      steps: [{ percent: 5, forMs: null }],
      labels: [["ring", "canary"]],
      healthKey: "h",
    }),
    amends: fc.option(
      fc.record(
        { revision: count.map(toRevision), keys: fc.uniqueArray(name, { minLength: 1 }) },
        { noNullPrototype: true },
      ),
    ),
  }),
  reviewDecide: fc.record({
    state: fc.constantFrom("approved", "rejected", "withdrawn"),
    revision: count.map(toRevision),
    size: fc.integer({ min: 1, max: 64 }),
    reason: textOrNull,
    changes: byKey({ value: fc.option(fc.uint8Array()) }),
  }),
  configPurge: fc.record({
    key: name,
    versions: fc.array(
      fc.record(
        { isStaged: fc.boolean(), endRevision: count.map(toRevision) },
        { noNullPrototype: true },
      ),
    ),
  }),
  historyCompact: fc.record({ revision: count.map(toRevision) }),
  historyPin: fc.record({
    revision: count.map(toRevision),
    member: fc.constantFrom("n1", "n2").map(toNodeId),
  }),
  stateCheck: fc.record({
    member: fc.constantFrom("n1", "n2").map(toNodeId),
    previous: fc.option(
      fc.record({ index: count, hash: fc.constant("h".repeat(43)) }, { noNullPrototype: true }),
    ),
    slice: fc.option(
      fc.record(
        { table: fc.constantFrom("meta", "deletions"), below: fc.option(name) },
        { noNullPrototype: true },
      ),
    ),
  }),
  stateReport: fc.record({
    member: fc.constantFrom("n1", "n2").map(toNodeId),
    hashed: fc.option(
      fc.record({ index: count, hash: fc.constant("h".repeat(43)) }, { noNullPrototype: true }),
    ),
  }),
  lockAcquireAll: fc.record({
    names: fc.uniqueArray(name, { minLength: 1, maxLength: 32 }),
    lease,
    owner: textOrNull,
  }),
  lockProclaim: fc.record({ name, leaseId, fence: count.map(toFence), owner: textOrNull }),
  configAdd: fc.record({
    key: name,
    by: signed,
    min: signed,
    max: signed,
    precondition,
    leaseId: fc.option(leaseId),
    comment: textOrNull,
  }),
  transaction: fc.record({
    conditions: fc.array(condition, { maxLength: 5 }),
    writes,
    otherwise: writes,
  }),
  leaseGrant: fc.record({ ttlMs, owner: textOrNull }),
  leaseRevoke: fc.record({ leaseId }),
  leaseRenew: fc.record({ leaseIds: fc.array(leaseId, { maxLength: 40 }) }),
  lockAcquire: fc.record({
    name,
    lease,
    waitMs: fc.nat(86_400_000),
    owner: textOrNull,
    limit: fc.oneof(fc.constant(1), fc.integer({ min: 2, max: 100 })),
  }),
  lockRelease: fc.record({ name, leaseId, fence: count.map(toFence) }),
  lockCancel: fc.record({ name, ticket: count.map(toTicket) }),
  lockBreak: fc.record({ name }),
  lockAsk: fc.record({ name, by: textOrNull, reason: textOrNull }),
  jobPut: fc.record({ name, schedule }),
  jobStart: fc.record({
    name,
    tick: count,
    ttlMs: fc.integer({ min: 500, max: 86_400_000 }),
    owner: textOrNull,
    lockDelayMs: fc.nat(60_000),
    schedule: fc.option(schedule),
    timeLimitMs: fc.option(positive),
    attemptsMax: fc.integer({ min: 1, max: 100 }),
    missed: fc.option(fc.record({ after: count, count }, { noNullPrototype: true })),
  }),
  jobFinish: fc.record({
    name,
    fence: count.map(toFence),
    outcome: fc.constantFrom("succeeded", "failed", "timedOut", "interrupted"),
    error: textOrNull,
  }),
  jobRetry: fc.record({ name, tick: fc.option(count) }),
  jobDelete: fc.record({ name }),
  jobPause: fc.record({ name, by: textOrNull, reason: fc.option(name) }),
  jobResume: fc.record({ name, reason: fc.option(name) }),
  jobTrigger: fc.record({ name, by: textOrNull, reason: fc.option(name) }),
  jobCancel: fc.record({ name, by: textOrNull, reason: fc.option(name), tick: fc.option(count) }),
  memberHello: fc.record({
    id: fc.stringMatching(/^[a-z0-9][a-z0-9._-]{0,63}$/).map(toNodeId),
    instanceId: name,
    version: positive,
    stateBytesMax: positive,
  }),
  membershipAsk: fc.record({
    ids: fc.array(fc.stringMatching(/^[a-z0-9][a-z0-9._-]{0,63}$/).map(toNodeId), {
      minLength: 1,
      maxLength: 2,
    }),
  }),
  rolePut: fc.record({ name: identityName, grants: fc.array(grant, { maxLength: 5 }) }),
  roleDelete: fc.record({ name: identityName }),
  principalPut: fc.record({ name: identityName, roles: fc.array(identityName, { maxLength: 5 }) }),
  principalLimit: fc.record({ name: identityName, leasesMax: fc.option(fc.nat(100_000)) }),
  principalDelete: fc.record({ name: identityName }),
  tokenCreate: fc.record({
    id: identityName,
    principal: identityName,
    digest,
    expiresAtMs: fc.option(count),
    label: textOrNull,
  }),
  tokenRevoke: fc.record({ id: identityName }),
  identityBegin: fc.record({ id: identityName, digest, label: text }),
  identityRecover: fc.record({
    member: fc.stringMatching(/^[a-z0-9][a-z0-9._-]{0,63}$/).map(toNodeId),
    principal: identityName,
    id: identityName,
    digest,
  }),
};

const override = name;
const seen = byKey({ revision: fc.option(count.map(toRevision)) });

/** The fields that a body may lack. */
const optionalFields: { readonly [Kind in keyof Rows]?: Record<string, fc.Arbitrary<unknown>> } = {
  jobStart: {
    retry: fc.record(
      {
        attempts: fc.integer({ min: 2, max: 100 }),
        delayMs: fc.nat(86_400_000),
        afterFailure: fc.boolean(),
      },
      { noNullPrototype: true },
    ),
    graceMs: fc.nat(86_400_000),
  },
  configPut: { guard, override },
  configDelete: { guard, override },
  configDeleteRange: { inParts: fc.constant(true), override },
  configAdd: { guard, override },
  transaction: {
    guard,
    override,
    rollback: fc.record(
      {
        prefix: fc.oneof(name, fc.constant("")),
        toRevision: count,
        fromRevision: count,
        isLast: fc.boolean(),
      },
      { noNullPrototype: true },
    ),
  },
  rolloutStart: { override },
  rolloutRaise: { override },
  rolloutEnd: { override },
  reviewPropose: { seen },
  reviewDecide: { seen },
  rolePut: { expected: fc.option(fc.array(grant, { maxLength: 5 })) },
  principalPut: { expected: fc.option(fc.array(identityName, { maxLength: 5 })) },
  tokenCreate: { expected: fc.option(fc.array(identityName, { maxLength: 5 })) },
  lockAcquire: {
    others: fc.array(name, { minLength: 1, maxLength: 31 }),
    reentryKey: identityName,
    lockDelayMs: fc.integer({ min: 1, max: 60_000 }),
  },
  lockBreak: { reason: name, fence: count.map(toFence) },
  memberHello: {
    protections: fc.subarray([...protections], { minLength: 1 }),
    masterKeyIds: fc.subarray(["0123abcd", "ffffffff"], { minLength: 1 }),
  },
};

export const arbitraryKinds = Object.keys(rows);

/** A random body of `kind`. */
export function arbitraryBodyOf(kind: CommandBody["kind"]): fc.Arbitrary<CommandBody> {
  return fc
    .tuple(rows[kind], fc.record(optionalFields[kind] ?? {}, { requiredKeys: [] }))
    .map(([required, optional]) => ({ kind, ...required, ...optional }) as CommandBody);
}

/** The requests that a command must follow. */
export const arbitraryOrder: fc.Arbitrary<Pick<NewCommand, "follows">> = fc.oneof(
  fc.constant({}),
  fc.record({ follows: fc.array(fc.uuid(), { minLength: 1, maxLength: 16 }) }),
);

/** A command's origin for the audit log. */
export const arbitraryOrigin: fc.Arbitrary<Origin> = fc.record(
  { address: name, requestId: identityName },
  { noNullPrototype: true },
);

/** A client's request ID. */
export const arbitraryName: fc.Arbitrary<CommandName> = fc
  .record({
    id: name.filter((id) => id.length < 40),
    since: fc.option(fc.record({ storeId: fc.uuid(), index: count })),
  })
  .map(({ id, since }) => ({
    id,
    since: since && { storeId: since.storeId, index: toLogIndex(since.index) },
  }));
