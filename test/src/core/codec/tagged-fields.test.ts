import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { configFieldsPieces } from "../../../../api/contract/wire-format.ts";
import { decodeCommand, encodeCommand } from "../../../../src/core/codec/command-codec.ts";
import { commitPut } from "../../../../src/core/machine/commands/config-commands.ts";
import * as field from "../../../../src/core/machine/commands/fields.ts";
import { contentSinceVersion, definitionOf } from "../../../../src/core/machine/commands/table.ts";
import { endedVersions } from "../../../../src/core/machine/config/history.ts";
import { allowedMetadata } from "../../../../src/core/machine/metadata.ts";
import { newDraft } from "../../../../src/core/machine/state/draft.ts";
import { metaKey } from "../../../../src/core/machine/state/keys.ts";
import { versionBytes } from "../../../../src/core/machine/state/usage.ts";
import { type Review, toRevision } from "../../../../src/core/machine/types.ts";
import { keyShape } from "../../../../src/core/wire/snapshot-lines.ts";
import { bytes, MachineFixture } from "../machine/machine-fixture.ts";

describe("a command that gains two tagged fields", () => {
  const body = { kind: "roleDelete", name: "r" };
  const definition = definitionOf(body);
  const encoded = (more: object) => [
    ...encodeCommand({ caller: null, request: null, body: { ...body, ...more } }),
  ];
  const { tag } = definition;
  beforeAll(() => {
    definition.taggedFields = field.taggedFields({
      why: { tag: 2, sinceVersion: 8, codec: field.text(1, 3) },
      count: { tag: 1, sinceVersion: 7, codec: field.integer() },
    });
  });
  afterAll(() => void delete definition.taggedFields);

  test.each([
    [{}, 1, [2, tag, 1, 114, 0]],
    [{ count: 0 }, 7, [18, tag, 1, 114, 1, 0, 0, 0]],
    [{ why: "a" }, 8, [18, tag, 1, 114, 2, 1, 97, 0, 0]],
    [{ why: "a", count: 5 }, 8, [18, tag, 1, 114, 1, 5, 2, 1, 97, 0, 0]],
  ])("with %o needs cluster version %i, and has frozen bytes", (more, version, frozen) => {
    expect(encoded(more)).toEqual(frozen);
    expect(decodeCommand(Uint8Array.from(frozen)).body).toStrictEqual({ ...body, ...more });
    expect(contentSinceVersion({ ...body, ...more })).toBe(version);
  });

  test("names a field that is invalid", () => {
    expect(() => encoded({ why: "long" })).toThrow("body.why is not a string of 1 to 3");
  });

  test.each([
    ["an unknown tag", [3, 5], "body.tags is not known"],
    ["a repeated tag", [1, 5, 1, 5], "body.tags is not known"],
    ["descending tags", [2, 1, 97, 1, 5], "body.tags is not known"],
    ["an empty list", [], "a command with tagged fields"],
  ])("is rejected with %s", (_, list, message) => {
    expect(() => decodeCommand(Uint8Array.of(18, tag, 1, 114, ...list, 0, 0))).toThrow(message);
  });
});

describe("the metadata of a version", () => {
  const metadata = {
    review: {
      ...{ id: toRevision(1), state: "approved", size: 2, proposer: "ann" },
      ...{ comment: 'say "why"', decidedBy: "bob", reason: null },
    } as Review,
  };
  const plain = {
    value: bytes("1"),
    contentType: "application/json",
    leaseId: null,
    author: "bob",
    comment: null,
  };

  /** Writes 20 versions of a key, and asks for metadata on every other one. */
  function write(clusterVersion: number) {
    const machine = MachineFixture.at(clusterVersion);
    const { tables } = machine;
    const draft = newDraft(tables);
    for (let count = 1; count <= 20; count++) {
      const wanted = count % 2 === 0 ? metadata : {};
      const version = { ...plain, metadata: allowedMetadata(draft.meta, wanted) };
      commitPut(draft, { key: "k", previous: tables.get("config", "k"), version });
    }
    tables.put("meta", metaKey, draft.meta);
    const past = [...endedVersions(tables, "k", null)].map(({ record }) => record.metadata);
    return { record: tables.get("config", "k"), past };
  }

  test("stays with its version in chunks and rows, and is not inherited", () => {
    expect(write(7).past).toEqual(
      Array.from({ length: 19 }, (_, age) => (age % 2 === 1 ? metadata : undefined)),
    );
  });

  test("is not stored before every member knows it", () => {
    const { record, past } = write(6);
    expect(record).not.toHaveProperty("metadata");
    expect(new Set(past)).toEqual(new Set([undefined]));
  });

  test("counts toward the quota, and appears in responses and backups", () => {
    const entry = { key: "k", record: write(7).record };
    expect(versionBytes("k", entry.record) - versionBytes("k", plain)).toBe(120);
    expect(JSON.parse(`{${configFieldsPieces(entry).join("")}}`)).toMatchObject(metadata);
    expect(keyShape(entry).metadata).toEqual(metadata);
  });
});
