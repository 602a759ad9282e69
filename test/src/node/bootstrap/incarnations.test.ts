/**
 * Incarnations distinguish a data directory from its copies. No schedule may let two of them send
 * Raft messages at once, or an older one after a newer one.
 */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { at } from "../../../../src/core/base/assert.ts";
import { type NodeId, toNodeId } from "../../../../src/core/raft/types.ts";
import {
  IncarnationRegister,
  type PeerContext,
} from "../../../../src/node/bootstrap/incarnations.ts";
import {
  historyLengthMax,
  withIncarnation,
} from "../../../../src/node/storage/incarnation-history.ts";
import type { Incarnation, PeerIncarnation } from "../../../../src/node/transport/incarnation.ts";
import { sized } from "../../../kit/size.ts";
import { DirectoryHistory } from "./incarnation-history.ts";

const n2 = toNodeId("n2");
const calm: PeerContext = { alive: false, instanceId: "folder", activeMs: 0 };

function registerOf({ nodeId, ...known }: PeerIncarnation): IncarnationRegister {
  return new IncarnationRegister(new Map([[nodeId, known]]), { contestMs: 1000 });
}

function told(register: IncarnationRegister, claim: PeerIncarnation, situation = calm): string {
  const verdict = register.check(claim, situation);
  if (verdict.kind === "accepted")
    return verdict.remember === null ? "accepted" : `remembered ${verdict.remember.incarnationId}`;
  return `${verdict.code} ${verdict.isPermanent ? "permanently" : "temporarily"}`;
}

describe("an incarnation", () => {
  test("that descends from the known one is accepted and recorded", () => {
    const folder = new DirectoryHistory(n2);
    const register = registerOf(folder.startAndMeet(3));
    const next = folder.start();
    expect(told(register, next)).toBe(`remembered ${next.incarnationId}`);
  });

  test("that is known is accepted", () => {
    const known = new DirectoryHistory(n2).startAndMeet(2);
    expect(told(registerOf(known), known)).toBe("accepted");
  });

  test("of another data directory is rejected permanently", () => {
    const folder = new DirectoryHistory(n2);
    const register = registerOf(folder.startAndMeet(1));
    expect(told(register, { ...folder.start(), instanceId: "another" })).toBe(
      "instance_mismatch permanently",
    );
  });

  test("older than the known one is rejected permanently", () => {
    const folder = new DirectoryHistory(n2);
    const earlier = folder.startAndMeet(2);
    expect(told(registerOf(folder.startAndMeet(1)), earlier)).toBe("start_outdated permanently");
  });

  test("of an older copy is rejected even after 60 restarts in isolation", () => {
    const folder = new DirectoryHistory(n2);
    folder.startAndMeet(2);
    const copy = folder.copy();
    const register = registerOf(folder.startAndMeet(3));
    for (let start = 0; start < 60; start += 1)
      expect(told(register, copy.start())).toBe("start_outdated permanently");
  });

  test("of another branch is rejected permanently, even with a higher number", () => {
    const folder = new DirectoryHistory(n2);
    folder.startAndMeet(2);
    const copy = folder.copy();
    const register = registerOf(folder.startAndMeet(1));
    expect(told(register, copy.startAndMeet(1))).toBe("start_duplicate permanently");
    expect(told(register, copy.startAndMeet(historyLengthMax - 5))).toBe(
      "start_duplicate permanently",
    );
  });

  test("is accepted after incarnations that never learned of their acceptance, and after many that no peer accepted", () => {
    const folder = new DirectoryHistory(n2);
    folder.startAndMeet(2);
    // It was accepted, but exited before recording that.
    const unheard = folder.start();
    for (let start = 1; start < historyLengthMax - 3; start += 1) folder.start();
    expect(told(registerOf(unheard), folder.start())).toMatch("remembered");
    const met = new DirectoryHistory(n2);
    const register = registerOf(met.startAndMeet(3));
    for (let start = 0; start < 500; start += 1)
      expect(told(register, met.start())).toMatch("remembered");
  });

  test("is accepted whichever earlier incarnation a peer remembers, however many crashed before they learned that they were accepted", async () => {
    const property = fc.property(
      fc.array(fc.nat(9), { minLength: 40, maxLength: 120 }),
      fc.nat(10),
      (draws, tenthsMet) => {
        const folder = new DirectoryHistory(n2);
        const earlier: IncarnationRegister[] = [];
        for (const draw of draws) {
          const claim = folder.start();
          expect(
            earlier.filter((register) => register.check(claim, calm).kind !== "accepted"),
          ).toEqual([]);
          if (draw < tenthsMet) folder.met();
          earlier.push(registerOf(claim));
        }
      },
    );
    await fc.assert(property, { numRuns: sized(10, 30) });
  });

  test("is accepted by its number by a peer that missed more incarnations than the history holds", () => {
    const folder = new DirectoryHistory(n2);
    const register = registerOf(folder.startAndMeet(1));
    expect(told(register, folder.startAndMeet(historyLengthMax * 3))).toMatch("remembered");
  });

  test("of an unknown node is accepted and recorded, unless the state knows another data directory", () => {
    const register = new IncarnationRegister(new Map(), { contestMs: 1000 });
    const claim = new DirectoryHistory(n2).start();
    expect(told(register, claim, { ...calm, instanceId: undefined })).toBe(
      `remembered ${claim.incarnationId}`,
    );
    expect(told(register, claim, { ...calm, instanceId: "another" })).toBe(
      "instance_mismatch permanently",
    );
  });

  test("waits while an earlier one is alive, and is rejected permanently if that one stays alive", () => {
    const folder = new DirectoryHistory(n2);
    const register = registerOf(folder.startAndMeet(1));
    const [r, s] = [folder.start(), folder.start()];
    const judged = (activeMs: number, claim: PeerIncarnation, alive = true) =>
      told(register, claim, { ...calm, alive, activeMs });
    expect(judged(100, r)).toBe("start_contested temporarily");
    expect(judged(1099, r)).toBe("start_contested temporarily");
    expect(judged(1100, r)).toBe("start_duplicate permanently");
    // Another process has its own wait. If the earlier incarnation dies, the wait ends immediately.
    expect(judged(1100, s)).toBe("start_contested temporarily");
    expect(judged(1200, s, false)).toMatch("remembered");
  });

  test("is checked against the earlier one's current stream after that has reconnected", () => {
    const folder = new DirectoryHistory(n2);
    const register = registerOf(folder.startAndMeet(1));
    const copy = folder.start();
    const verdicts = [9000, 0, 999, 1000].map((activeMs) =>
      told(register, copy, { ...calm, alive: true, activeMs }),
    );
    expect(verdicts).toEqual([
      ...Array(3).fill("start_contested temporarily"),
      "start_duplicate permanently",
    ]);
  });

  test("is rejected permanently, however many starts of its directory exited before their rejection", () => {
    const folder = new DirectoryHistory(n2);
    const known = folder.startAndMeet(1);
    const register = registerOf(known);
    const next = folder.start();
    const judged = (run: number, activeMs: number) =>
      told(register, { ...next, incarnationId: `copy${run}` }, { ...calm, alive: true, activeMs });
    for (let run = 0; run <= 100; run++)
      expect(judged(run, run)).toBe("start_contested temporarily");
    expect(judged(100, 1100)).toBe("start_duplicate permanently");
  });

  test("is rejected permanently even if several others connect in between", () => {
    const folder = new DirectoryHistory(n2);
    const register = registerOf(folder.startAndMeet(1));
    const claims = [folder.start(), folder.start(), folder.start()];
    const judged = (activeMs: number) =>
      claims.map((claim) => told(register, claim, { ...calm, alive: true, activeMs }));
    for (const activeMs of [0, 400, 800])
      expect(judged(activeMs)).toEqual(claims.map(() => "start_contested temporarily"));
    expect(judged(1000)).toEqual(claims.map(() => "start_duplicate permanently"));
  });
});

test("the history stays short, and the number rises by one for each 32 restarts in isolation", () => {
  const folder = new DirectoryHistory(n2);
  folder.startAndMeet(2);
  const numbers = Array.from({ length: 100 }, () => folder.start().incarnationNumber);
  expect([0, 31, 32, 63, 64, 99].map((index) => numbers[index])).toEqual([3, 3, 4, 4, 5, 6]);
  expect(withIncarnation(folder.history, "next").incarnations).toHaveLength(historyLengthMax);
});

/** Copies of one data directory start, stop and are copied again. Peers check them and restart. */
type Step = {
  readonly kind: "start" | "stop" | "call" | "callUnheard" | "copy" | "restartPeer";
  readonly copy: number;
  readonly peer: number;
};

const copies = 3;
const step = (kind: fc.Arbitrary<Step["kind"]>) =>
  fc.record({
    kind,
    copy: fc.integer({ min: 0, max: copies - 1 }),
    peer: fc.integer({ min: 0, max: 1 }),
  });

test("no peer accepts two incarnations of one directory at once, or one that does not descend from all it has accepted", async () => {
  const kinds = fc.constantFrom<Step["kind"]>(
    "start",
    "start",
    "stop",
    "call",
    "call",
    "call",
    "callUnheard",
    "copy",
    "restartPeer",
  );
  await fc.assert(
    fc.property(fc.array(step(kinds), { maxLength: 80 }), (schedule) => {
      const world = new CopyWorld();
      for (const [activeMs, played] of schedule.entries()) world.play(played, activeMs);
    }),
    { numRuns: sized(300, 2000) },
  );
});

test("a directory that runs alone is never rejected permanently, whenever it stops", async () => {
  const kinds = fc.constantFrom<Step["kind"]>(
    "start",
    "stop",
    "call",
    "callUnheard",
    "restartPeer",
  );
  await fc.assert(
    fc.property(fc.array(step(kinds), { maxLength: 10 * historyLengthMax }), (schedule) => {
      const world = new CopyWorld();
      for (const played of schedule) world.play({ ...played, copy: 0 }, 0);
      expect(world.rejectedPermanently).toBe(0);
    }),
    { numRuns: 50 },
  );
});

type Peer = { register: IncarnationRegister; heard: string | null; last: string | null };

class CopyWorld {
  rejectedPermanently = 0;
  readonly #copies = Array.from({ length: copies }, () => ({
    folder: new DirectoryHistory(n2),
    run: null as PeerIncarnation | null,
    /**
     * The ground truth: all incarnations of this directory, including those from before it was
     * copied.
     */
    past: [] as readonly string[],
  }));
  readonly #peers: Peer[] = [0, 1].map(() => ({
    register: freshRegister(new Map()),
    heard: null,
    last: null,
  }));

  play({ kind, copy: which, peer: whom }: Step, activeMs: number): void {
    const [copy, peer] = [at(this.#copies, which), at(this.#peers, whom)];
    if (kind === "start" || kind === "stop") {
      for (const other of this.#peers)
        if (other.heard === copy.run?.incarnationId) other.heard = null;
      copy.run = kind === "stop" ? null : copy.folder.start();
      if (copy.run !== null) copy.past = [...copy.past, copy.run.incarnationId];
    } else if (kind === "copy") {
      const from = at(this.#copies, (which + 1) % copies);
      if (copy.run !== null) return;
      copy.folder = from.folder.copy();
      copy.past = from.past;
    } else if (kind === "restartPeer") {
      // Its records are on disk, and its streams close.
      peer.register = freshRegister(peer.register.known);
      peer.heard = null;
    } else if (
      copy.run !== null &&
      this.#lets(copy.run, { peer, past: copy.past, activeMs }) &&
      kind === "call"
    )
      copy.folder.met();
  }

  #lets(
    claim: PeerIncarnation,
    { peer, past, activeMs }: { peer: Peer; past: readonly string[]; activeMs: number },
  ): boolean {
    const alive = peer.heard !== null && peer.heard !== claim.incarnationId;
    const verdict = peer.register.check(claim, { alive, instanceId: "folder", activeMs });
    if (verdict.kind === "refused") {
      if (verdict.isPermanent) this.rejectedPermanently += 1;
      return false;
    }
    if (verdict.remember !== null) peer.register.remember(n2, verdict.remember);
    expect(alive).toBe(false);
    if (peer.last !== null) expect(past).toContain(peer.last);
    peer.last = claim.incarnationId;
    peer.heard = claim.incarnationId;
    return true;
  }
}

function freshRegister(known: ReadonlyMap<NodeId, Incarnation>): IncarnationRegister {
  return new IncarnationRegister(known, { contestMs: 5 });
}
