/**
 * This file tests how many TLS handshakes a node begins at a time, and what it takes for the beginning of one.
 */
import { describe, expect, test } from "vitest";
import { at } from "../../../src/base/at.ts";
import { HandshakeTurns } from "../../../src/security/tls/handshake-turns.ts";
import { protocolOf } from "../../../src/security/tls/protocol-detection.ts";
import { clientHello } from "./lab.ts";

const limits = { turnMsMax: 4, underWayMax: 8, contendedMs: 500 };

/** Turns in virtual time, in which each handshake takes `costMs` after it was begun. */
class Played {
  nowMs = 0;
  readonly begun: string[] = [];
  readonly cut: string[] = [];
  readonly #soon: (() => void)[] = [];
  readonly #next: (() => void)[] = [];
  readonly #timers: { readonly atMs: number; readonly task: () => void }[] = [];
  readonly #turns: HandshakeTurns;
  readonly #costMs: number;

  constructor(costMs: number) {
    this.#costMs = costMs;
    this.#turns = new HandshakeTurns(limits, {
      nowMs: () => this.nowMs,
      soon: (task) => this.#soon.push(task),
      next: (task) => this.#next.push(task),
      after: (ms, task) => this.#timers.push({ atMs: this.nowMs + ms, task }),
    });
  }

  /** Returns how to end it. */
  add(name: string, address = "a"): () => void {
    const begin = () => {
      this.begun.push(name);
      this.#next.push(() => {
        this.nowMs += this.#costMs;
      });
    };
    return this.#turns.add({ address, begin, cut: () => this.cut.push(name) });
  }

  /** One turn of the event loop. */
  turn(): void {
    for (const task of this.#soon.splice(0)) task();
    for (let task = this.#next.shift(); task !== undefined; task = this.#next.shift()) task();
  }

  /** Lets timers run that are due after `ms` more. */
  wait(ms: number): void {
    this.nowMs += ms;
    const due = this.#timers.filter(({ atMs }) => atMs <= this.nowMs);
    for (const timer of due) this.#timers.splice(this.#timers.indexOf(timer), 1);
    for (const { task } of due) task();
  }
}

describe("handshakes", () => {
  test("take a few milliseconds of a turn, however many arrive together and whatever one costs", () => {
    const cheap = new Played(1);
    const dear = new Played(10);
    for (const played of [cheap, dear]) {
      for (let i = 0; i < 1_000; i++) played.add(`${i}`);
      expect(played.begun).toEqual([]);
      played.turn();
    }
    expect(cheap.begun).toEqual(["0", "1", "2", "3"]);
    expect(dear.begun).toEqual(["0"]);
    cheap.turn();
    expect(cheap.begun).toHaveLength(8);
  });

  test("of one address wait behind the first of each other", () => {
    const played = new Played(1);
    for (const name of ["a1", "a2", "a3", "a4", "a5"]) played.add(name, "a");
    played.add("b1", "b");
    played.turn();
    expect(played.begun).toEqual(["a1", "b1", "a2", "a3"]);
  });

  test("that were given up while they waited are never begun", () => {
    const played = new Played(1);
    const end = played.add("left");
    played.add("stays");
    end();
    played.turn();
    expect(played.begun).toEqual(["stays"]);
  });

  test("wait while too many have begun and not ended", () => {
    const played = new Played(0);
    const ends = Array.from({ length: 10 }, (_, i) => played.add(`${i}`));
    played.turn();
    expect(played.begun).toHaveLength(8);
    at(ends, 3)();
    played.turn();
    expect(played.begun).toHaveLength(9);
    expect(played.cut).toEqual([]);
  });

  test("that come to no end give way when others wait, the oldest first", () => {
    const played = new Played(0);
    for (let i = 0; i < 8; i++) played.add(`${i}`);
    played.turn();
    // Nobody waits, so they may take their time.
    played.wait(400);
    played.add("8");
    played.turn();
    expect(played.cut).toEqual([]);
    played.wait(100);
    played.turn();
    expect(played.cut).toEqual(["0"]);
    expect(played.begun.at(-1)).toBe("8");
  });
});

describe("a connection", () => {
  test("speaks TLS once its first record is whole", async () => {
    const hello = await clientHello();
    expect(protocolOf(hello)).toEqual({ kind: "tls" });
    for (const length of [1, 5, 6, hello.length - 1]) expect(protocolOf(hello.subarray(0, length))).toBeUndefined();
  });

  for (const { name, begin } of [
    { name: "a record that is too long", begin: [0x16, 3, 1, 0xff, 0xff, 1] },
    { name: "a record that is no ClientHello", begin: [0x16, 3, 1, 0, 200, 2] },
    { name: "a record of data", begin: [0x17, 3, 3, 0, 1, 0] },
  ]) {
    test(`that begins with ${name} is refused`, () => {
      expect(protocolOf(Buffer.from(begin))).toMatchObject({ kind: "neither" });
    });
  }
});
