/**
 * The sizes decide which write a full store rejects, and their sum is part of the state. Nodes of
 * different releases must agree on them, so a change here needs a new cluster version.
 */
import { expect, test } from "vitest";
import { keptKeyBytes } from "../../../../src/core/machine/state/keys.ts";
import { tableNames } from "../../../../src/core/machine/state/tables.ts";
import {
  askGrowth,
  changeRecordBytes,
  currentBytes,
  holdGrowth,
  isPast,
  putGrowth,
  recordGrowth,
  rowBytes,
  runGrowthMax,
  runGrowthMax14,
  textBytes,
  versionBytes,
} from "../../../../src/core/machine/state/usage.ts";

const text = (length: number) => "x".repeat(length);
const key = text(3);
const version = { value: new Uint8Array(10), contentType: text(20), author: null, comment: null };
const rollout = {
  value: new Uint8Array(7),
  steps: [{}, {}],
  labels: [[text(1), text(4)]],
  healthKey: text(9),
};
/** Its JSON has 8 bytes. */
const review = { id: 1 };
const override = { reason: text(40) };
const lease = { owner: text(5), principal: text(10), ownedByLock: text(20) };
const hold = { owner: text(5), reentryKey: text(10), lockDelayMs: 1 };
const waiter = { ...hold, requestId: text(20) };
const asked = { name: text(1), by: text(2), reason: text(4) };
const run = { owner: text(5), principal: text(10), end: null };
const job = { schedule: null, retry: null, runs: [] };

test.each([
  ["a version", 241, "config", version],
  [
    "a version with an author and a comment",
    256,
    "config",
    { ...version, author: text(5), comment: text(10) },
  ],
  ["a version with a rollout", 518, "config", { ...version, rollout }],
  ["a version with metadata", 260, "config", { ...version, metadata: { review } }],
  ["the largest version that shares a page", 1_900, "config", { ...version, comment: text(1_659) }],
  ["a version with a page of its own", 4_096, "config", { ...version, comment: text(1_660) }],
  ["a version with two pages", 8_192, "config", { ...version, comment: text(3_856) }],
  ["an ended version", 241, "history", version],
  ["a reviewed deletion", 249, "history", { ...version, ending: { review } }],
  ["a deletion by override", 281, "history", { ...version, ending: { override } }],
  ["the index entry of a deletion", 35, "deletions", true],
  ["a folder", 51, "shares", {}],
  ["a folder with cursors", 66, "shares", { deletionsFrom: text(5), evictedKey: text(10) }],
  ["a lease", 323, "leases", lease],
  ["a lease with a release request", 426, "leases", { ...lease, releaseAsked: asked }],
  ["a holding", 67, "holdings", { kind: "lock" }],
  ["a lock with two holders", 433, "locks", { holders: [hold, hold] }],
  ["a lock with a delay", 274, "locks", { holders: [], delay: { hold } }],
  ["a waiter", 361, "waiters", waiter],
  [
    "a waiting set",
    723,
    "waiters",
    { ...waiter, set: { names: [text(4), text(5)], fences: [1, null] } },
  ],
  ["a job", 227, "jobs", job],
  [
    "a scheduled job with a retry",
    262,
    "jobs",
    { ...job, schedule: { cron: text(5), timeZone: text(10) }, retry: { by: text(20) } },
  ],
  [
    "a paused job with a trigger",
    710,
    "jobs",
    {
      ...job,
      paused: { by: text(5), reason: text(10) },
      trigger: { by: text(2), reason: text(18) },
      skipped: [{}],
      withdrawn: [],
    },
  ],
  ["a running job", 930, "jobs", { ...job, runs: [run] }],
  ["a failed job", 438, "jobs", { ...job, runs: [{ ...run, end: { error: text(20) } }] }],
  ["a row of a change request", 43, "reviews", review],
  ["a role", 210, "roles", { grants: [{ exact: text(5) }, { prefix: text(10) }] }],
  ["a principal", 84, "principals", { roles: [text(5), text(10)] }],
  ["a token", 210, "tokens", { principal: text(5), label: text(10), digest: text(43) }],
  [
    "an audit record",
    255,
    "audit",
    {
      target: text(1),
      about: [text(2)],
      principal: text(4),
      tokenId: text(8),
      address: text(16),
      requestId: text(32),
    },
  ],
  ["a deadline", 0, "deadlines", true],
])("%s counts for %i bytes", (_, bytes, table, record) => {
  expect(rowBytes(table, key, record)).toBe(bytes);
});

test.each([
  ["configPut", 179, { key }],
  ["configDeleted", 179, { key }],
  ["configDeleted", 232, { key, review, override, author: text(5) }],
  ["leaseGranted", 181, { owner: text(5) }],
  ["leaseEnded", 176, {}],
  ["lockGranted", 184, { name: key, owner: text(5) }],
  ["lockUpdated", 184, { name: key, owner: text(5) }],
  ["lockQueued", 184, { name: key, owner: text(5) }],
  ["lockReleaseAsked", 279, asked],
  ["lockReleased", 184, { name: key, comment: text(5) }],
  ["lockDequeued", 179, { name: key }],
  ["memberAdded", 191, { address: { peerUrl: text(5), apiUrl: text(10) } }],
  ["memberPromoted", 176, {}],
  ["memberRemoved", 176, {}],
])("a revision with one %s counts for %i bytes", (kind, bytes, fields) => {
  expect(changeRecordBytes({ changes: [{ kind, ...fields }] })).toBe(bytes);
});

test.each([
  ["a key", 241, () => currentBytes(key, { ...version, leaseId: null })],
  ["a key on a lease", 326, () => currentBytes(key, { ...version, leaseId: "l1" })],
  ["a kept version", 280, () => versionBytes(key, version, keptKeyBytes)],
  ["a put", 4_601, () => putGrowth(key, version)],
  ["the record of a staged key", 787, () => recordGrowth(key, { ...version, metadata: {} })],
  [
    "the record of a staged rollout",
    783,
    () => recordGrowth(key, { ...version, metadata: { review: { rollout: {} } } }),
  ],
  ["a hold", 2_040, () => holdGrowth({ name: key, owner: text(5), principal: text(10) })],
  ["a release request to three holders", 5_114, () => askGrowth(3, asked)],
  ["a run in cluster version 14", 5_168, () => runGrowthMax14],
  ["a run", 6_624, () => runGrowthMax],
])("%s needs %i bytes of the quota", (_, bytes, needed) => {
  expect(needed()).toBe(bytes);
});

test("a text counts for its UTF-8 bytes, and each surrogate for three", () => {
  const texts = [null, "\u007f", "\u0080", "\u07ff", "\u0800", "\ud800", "😀", "äaä"];
  expect(texts.map(textBytes)).toEqual([0, 1, 2, 2, 3, 3, 6, 5]);
});

test("only the tables that compaction empties count as history", () => {
  expect(tableNames.filter(isPast)).toEqual([
    "history",
    "changes",
    "versions",
    "deletions",
    "shares",
  ]);
});
