import { describe, expect, test } from "vitest";
import { encodeCommand } from "../../../../src/core/codec/command-codec.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import {
  type Entry,
  type Message,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../../src/core/raft/types.ts";
import { softwareVersion, VersionCheck } from "../../../../src/core/service/version-check.ts";
import { Commands, proposalsPerMessageMax } from "../../../../src/core/service/writes/commands.ts";
import { make } from "../machine/machine-fixture.ts";

const [n1, n2] = [toNodeId("n1"), toNodeId("n2")];
const commands = () => new Commands(new VersionCheck(n1, softwareVersion));

const put = make.put("app/colour/ü", "123", {
  lease: "l7",
  precondition: make.modRevision(2 ** 52),
});
const acquire = make.acquire("n", { owner: "me" });
const samples = [
  put,
  make.renew("l1", "l2"),
  acquire,
  make.release("n", "l9007199254740991", 2 ** 32),
];
const encode = (body: CommandBody) => encodeCommand({ caller: null, request: null, body });

function hello(id: string): CommandBody {
  return {
    kind: "memberHello",
    id: toNodeId(id),
    instanceId: "f",
    version: 1,
    stateBytesMax: 2 ** 30,
  };
}

const propose = (bytes: readonly Uint8Array[]): Message => ({
  kind: "proposeRequest",
  from: n2,
  to: n1,
  term: toTerm(3),
  epoch: 0,
  proposals: bytes.map((command, position) => ({
    id: { incarnationId: "run", sequence: position },
    command,
  })),
});

function entry(index: number, command: Uint8Array): Entry {
  const place = {
    index: toLogIndex(index),
    term: toTerm(3),
    clusterTimeMs: toClusterTimeMs(1),
    wallTimeMs: 1,
  };
  return {
    ...place,
    payload: { kind: "command", id: { incarnationId: "run", sequence: index }, command },
  };
}

const append = (entries: readonly Entry[], leaderCommit: number): Message => ({
  kind: "appendEntries",
  from: n2,
  to: n1,
  term: toTerm(3),
  prevLogIndex: toLogIndex((entries[0]?.index ?? 1) - 1),
  prevLogTerm: toTerm(3),
  leaderCommit: toLogIndex(leaderCommit),
  entries,
});

describe("malformed commands", () => {
  const cases = {
    "no bytes": new Uint8Array(0),
    garbage: Buffer.from("garbage"),
    "a later layout": Uint8Array.of(6, 8, 1, 97, 0),
  };
  for (const [name, bytes] of Object.entries(cases)) {
    test(`${name} are rejected in a proposal and in an entry`, () => {
      expect(commands().protocolErrorIn(propose([encode(put), bytes]))).toMatch(
        /^proposeRequest: /,
      );
      expect(
        commands().protocolErrorIn(append([entry(5, encode(put)), entry(6, bytes)], 5)),
      ).toMatch(/^appendEntries: /);
    });
  }
});

describe("a peer's message", () => {
  test("is accepted if all its commands are valid", () => {
    expect(commands().protocolErrorIn(propose(samples.map(encode)))).toBe(null);
    expect(commands().protocolErrorIn(append([entry(5, encode(put))], 4))).toBe(null);
  });

  test("may publish or approve only for its sender", () => {
    expect(commands().protocolErrorIn(propose([encode(hello("n2"))]))).toBe(null);
    expect(commands().protocolErrorIn(propose([encode(hello("n3"))]))).toBe(
      "proposeRequest: body.id is not the sender's own id",
    );
    const approval = {
      kind: "identityRecover",
      member: toNodeId("n3"),
      principal: "p",
      id: "t",
      digest: "x".repeat(43),
    } as const;
    expect(commands().protocolErrorIn(propose([encode(approval)]))).toBe(
      "proposeRequest: body.member is not the sender's own id",
    );
  });

  test("with an unknown layout gets a clear error", () => {
    expect(commands().protocolErrorIn(propose([Uint8Array.of(10, 8, 1, 97, 0)]))).toBe(
      "proposeRequest: the layout of a command is not one that this software reads",
    );
  });

  test("has a limited number of proposals", () => {
    const one = encode(acquire);
    expect(commands().protocolErrorIn(propose(Array(proposalsPerMessageMax).fill(one)))).toBe(null);
    expect(
      commands().protocolErrorIn(propose(Array(proposalsPerMessageMax + 1).fill(one))),
    ).toMatch("proposals");
  });

  test("gets an error that contains none of its values", () => {
    const fault = commands().protocolErrorIn(
      propose([Buffer.from("\u0002\u0008\u000bsecret\u0001name\u0000")]),
    );
    expect(fault).toBe("proposeRequest: body.name is not free of control characters");
  });
});

describe("an entry that is applied", () => {
  test("reuses the command that validation decoded", () => {
    const known = commands();
    const sent = encode(acquire);
    expect(known.protocolErrorIn(append([entry(6, sent)], 5))).toBe(null);
    sent.fill(0);
    expect(known.open(entry(6, sent)).payload).toEqual({
      kind: "command",
      command: { request: null, caller: null, body: acquire },
    });
    // And it is not kept any longer.
    expect(known.open(entry(6, sent)).payload).toEqual({ kind: "noop" });
  });

  test("is skipped and counted if malformed, and is accepted from a leader once committed", () => {
    const node = commands();
    const garbage = entry(6, Buffer.from("garbage"));
    expect(node.protocolErrorIn(append([garbage], 6))).toBe(null);
    expect([node.open(garbage).payload, node.skipped]).toEqual([{ kind: "noop" }, 1]);
  });
});
