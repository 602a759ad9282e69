import { expect, test } from "vitest";
import { encodeCommand } from "../../../../src/core/codec/command-codec.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { createRaftNode, type RaftView } from "../../../../src/core/raft/node.ts";
import {
  type Entry,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../../src/core/raft/types.ts";
import { loggedInstances } from "../../../../src/core/service/cluster/instances.ts";
import { make } from "../machine/machine-fixture.ts";
import { createMemoryDisk, readerOf } from "../raft/memory-disk.ts";
import { membershipWith } from "../raft/node-fixture.ts";
import { defaultOptions } from "../raft/scripted-cluster.ts";

const [n1, n2, n4] = [toNodeId("n1"), toNodeId("n2"), toNodeId("n4")];
const encode = (body: CommandBody) => encodeCommand({ caller: null, request: null, body });
const hello = (id: string, instanceId: string): CommandBody => ({
  kind: "memberHello",
  id: toNodeId(id),
  instanceId,
  version: 1,
  stateBytesMax: 1,
});
const other: CommandBody = { kind: "lockBreak", name: "memberHello" };

/** A node that starts with these commands in its log, none of them known to be committed. */
function withLog(commands: readonly Uint8Array[]): RaftView {
  const disk = createMemoryDisk(membershipWith({ voters: [n1, n2] }));
  disk.entries = commands.map(
    (command, position): Entry => ({
      index: toLogIndex(position + 1),
      term: toTerm(1),
      clusterTimeMs: toClusterTimeMs(0),
      wallTimeMs: 0,
      payload: { kind: "command", id: { incarnationId: "run", sequence: position }, command },
    }),
  );
  const options = { ...defaultOptions, id: n1, incarnationId: "run-1", seed: 1 };
  return createRaftNode(options, {
    hardState: disk.hardState,
    log: readerOf(disk),
    appliedIndex: toLogIndex(0),
  });
}

test("a logged instance is known before it is applied, and the first one for an ID wins", () => {
  const raft = withLog(
    [other, hello("n4", "first"), hello("n2", "folder"), hello("n4", "second")].map(encode),
  );
  expect(loggedInstances({ raft, appliedIndex: 0 })).toEqual(
    new Map([
      [n4, "first"],
      [n2, "folder"],
    ]),
  );
});

test("applied entries and malformed commands are skipped", () => {
  const raft = withLog([
    encode(hello("n4", "first")),
    Buffer.from([2, 9]),
    encode(hello("n2", "folder")),
  ]);
  expect(loggedInstances({ raft, appliedIndex: 1 })).toEqual(new Map([[n2, "folder"]]));
  expect(loggedInstances({ raft, appliedIndex: 3 })).toEqual(new Map());
});

test("a log of many megabytes is read in chunks", () => {
  const large = make.put("k", "x".repeat(700_000));
  const raft = withLog([encode(large), encode(large), encode(large), encode(hello("n4", "f"))]);
  expect(loggedInstances({ raft, appliedIndex: 0 })).toEqual(new Map([[n4, "f"]]));
});
