import { expect, test } from "vitest";
import { commandsFor } from "../../../../src/tools/console/activity/commands.ts";
import { moveText, newsOf } from "../../../../src/tools/console/change-requests/news.ts";
import { asRollout } from "../../../../src/tools/console/words.ts";

const version = (revision: number, value: unknown, contentType = "application/json") => ({
  revision,
  entry: { value, contentType },
});
/** A pending request that proposes `values` at `revision`, over keys of revision 1. */
const request = (revision: number, values: object, fields = {}, changeFields = {}) => ({
  revision,
  state: "pending",
  comment: null,
  size: Object.keys(values).length,
  changes: Object.entries(values).map(([key, value]) => ({
    key,
    state: "pending",
    proposed: version(revision, value),
    base: version(1, 0),
    ...changeFields,
  })),
  ...fields,
});
const shown = request(5, { a: 1, b: 2 });

test("an amendment names the changed, removed and added keys, and no others", () => {
  const news = newsOf(request(5, { a: 1, b: 2, c: 3 }), request(6, { a: 1, b: 9, d: 4 }));
  const sides = news.amended.map(({ key, shown, latest }) => [
    key,
    shown?.proposed.entry.value,
    latest?.proposed.entry.value,
  ]);
  expect(sides).toEqual([
    ["b", 2, 9],
    ["c", 3, undefined],
    ["d", undefined, 4],
  ]);
});

test.each([
  ["a rollout", { rollout: { steps: [{ percent: 5 }] } }, {}],
  ["a comment", { comment: "urgent" }, {}],
  ["a key that the reviewer cannot see", { size: 3 }, {}],
  ["a content type", {}, { proposed: version(6, 1, "text/plain") }],
  ["a value that cannot be read", {}, { proposed: { revision: 6, missing: "tooLarge" } }],
])("%s is an amendment", (_, fields, changeFields) => {
  expect(newsOf(request(5, { a: 1 }), request(6, { a: 1 }, fields, changeFields))).toMatchObject({
    isAmended: true,
  });
});

test.each([
  ["was written", { movedTo: version(7, 3) }],
  ["was deleted", { movedTo: { revision: null } }],
  ["was written before a refresh", { base: version(7, 3) }],
])("a key that %s is news, but no amendment", (_, changeFields) => {
  expect(newsOf(request(5, { a: 1 }), request(8, { a: 1 }, {}, changeFields))).toMatchObject({
    isAmended: false,
    moved: [{ key: "a", shown: { revision: 1 } }],
  });
});

test("a refresh onto the version that the reviewer saw is no news", () => {
  const moved = request(5, { a: 1 }, {}, { movedTo: version(7, 3) });
  expect(newsOf(moved, request(8, { a: 1 }, {}, { base: version(7, 3) }))).toBeUndefined();
});

test("a decided request has no news, so its page shows what was decided", () => {
  expect(newsOf(shown, request(6, { a: 9 }, { state: "approved" }))).toBeUndefined();
});

test("a moved key names its author and an emergency override", () => {
  const entry = { author: "olga", override: { reason: "INC-42" } };
  expect(moveText({ revision: 7, entry })).toBe(
    "Changed by olga after this was proposed, in an emergency override: INC-42",
  );
  expect(moveText({ revision: null })).toBe("Deleted after this was proposed");
});

test("Activity names the steps of a proposed rollout", () => {
  expect(asRollout([{ percent: 5 }, { percent: 50 }])).toBe(" as a rollout to 5%, 50%");
  expect(asRollout(undefined)).toBe("");
});

test("Activity's commands also read the proposals", () => {
  const [cli, sdk] = commandsFor(["a/", "_staged/a/"], "7d");
  expect(cli.text).toBe(
    "keyhold history --prefix a/ --since 7d\nkeyhold history --prefix _staged/a/ --since 7d",
  );
  expect(sdk.text).toContain('const proposals = await client.config.changes("_staged/a/");');
});
