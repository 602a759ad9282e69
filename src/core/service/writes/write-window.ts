import { type Release, Semaphore } from "../../flow/limits.ts";
import type { Applied } from "../../machine/apply.ts";
import type { Caller } from "../../machine/caller.ts";
import type { CommandBody } from "../../machine/command.ts";
import { movedBytesOf } from "../../machine/commands/table.ts";
import type { Driver } from "../../replica/driver.ts";
import type { Clock, OutcomeIn } from "../../replica/ports.ts";
import type { NewProposal } from "../../replica/proposals.ts";

type Replica = Pick<Driver<Applied>, "propose" | "raft" | "tables" | "isCheckpointBehind">;
type Write = NewProposal<OutcomeIn<Applied>>;
type Writer = {
  readonly body: CommandBody;
  readonly caller: Caller;
  readonly isPatient?: boolean | undefined;
};

/** One value of the largest size. A 100 Mbit/s link carries it in under a tenth of a second. */
export const windowBytesDefault = 1024 * 1024;
/**
 * A value that moves to history is neither sent to the peers nor logged, so this many of its bytes
 * delay other writes about as much as one byte of a command.
 */
export const movedPerOwnByte = 4;
/** A command is large if it has, or moves, more bytes than this share of a window. */
const smallShareMax = 1 / 64;
/** Urgent writes take their turns apart from the other writes of their callers. No principal has this name. */
const urgentKey = "";
/** A write that started with less of its timeout would probably end with an unknown outcome. */
const commitShare = 1 / 4;

type Waiter = {
  readonly write: Write;
  readonly timeoutMs: number;
  readonly isPatient: boolean;
  giveUp: () => void;
};

/**
 * Limits the bytes that this node has proposed and not yet applied. A command weighs its own bytes,
 * or those of the values that it deletes or replaces, whichever cost more.
 *
 * Forwarding, the log, the peer streams and apply all keep their order, so a renewal waits for
 * every byte that was proposed before it (head-of-line blocking). Writes therefore queue here,
 * where a renewal can pass them. Small and large commands have a window each, so that a small put
 * does not wait in a queue of large values either. Principals are served round-robin.
 */
export class WriteWindow {
  readonly #driver: Replica;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #bytesMax: number;
  readonly #small: Semaphore;
  readonly #large: Semaphore;
  readonly #waiters = new Set<Waiter>();
  /** The permits of large writes that count until the checkpoint has caught up. */
  readonly #unsaved: Release[] = [];
  /** When the latest large write of this node was applied. */
  #progressMs = Number.NEGATIVE_INFINITY;

  constructor(driver: Replica, clock: Pick<Clock, "monotonicMs">, bytesMax: number) {
    this.#driver = driver;
    this.#clock = clock;
    this.#bytesMax = bytesMax;
    this.#small = new Semaphore({ weight: { max: bytesMax } });
    this.#large = new Semaphore({ weight: { max: bytesMax } });
  }

  /** Proposes `write` as soon as its window has space. An urgent one waits only if it is large. */
  add(write: Write, { body, caller, isPatient = false }: Writer): void {
    const ownBytes = write.command.byteLength;
    const movedBytes = movedBytesOf(this.#driver.tables, body, movedPerOwnByte * this.#bytesMax);
    const weight = Math.max(ownBytes, Math.ceil(movedBytes / movedPerOwnByte));
    const smallBytesMax = this.#bytesMax * smallShareMax;
    if (write.isUrgent && movedBytes <= smallBytesMax) {
      this.#driver.propose(write);
      return;
    }

    const isLarge = Math.max(ownBytes, movedBytes) > smallBytesMax;
    const permit =
      isLarge || this.#small.isContended ? undefined : this.#small.tryAcquire({ weight });
    if (permit?.ok) {
      this.#driver.propose(write, permit.value);
      return;
    }

    const timeoutMs = write.deadlineMs - this.#clock.monotonicMs();
    const waiter: Waiter = {
      write,
      timeoutMs,
      isPatient: isPatient && isLarge,
      giveUp: () => undefined,
    };
    const settle: Write["settle"] = (result) => {
      if (isLarge && result.kind === "applied") this.#progressMs = this.#clock.monotonicMs();
      write.settle(result);
    };
    // If apply had to pause for the checkpoint, the responses to renewals would wait too.
    const whenSaved = (release: Release) => () =>
      isLarge && this.#driver.isCheckpointBehind ? this.#unsaved.push(release) : release();
    const principal = caller.kind === "principal" ? caller.name : undefined;
    const key = write.isUrgent ? urgentKey : principal;
    this.#waiters.add(waiter);
    waiter.giveUp = (isLarge ? this.#large : this.#small).enqueue({ key, weight }, (release) => {
      if (this.#waiters.delete(waiter))
        this.#driver.propose(
          { ...write, deadlineMs: this.#deadlineOf(waiter), settle },
          whenSaved(release),
        );
      // `#fail` has removed this waiter and not yet reached it. Its `giveUp` must free the permit.
      else waiter.giveUp = release;
    });
  }

  /** Call it once per tick. Fails the waiting writes that have too little time left. */
  expire(nowMs: number): void {
    if (!this.#driver.isCheckpointBehind) for (const release of this.#unsaved.splice(0)) release();
    if (this.#waiters.size === 0) return;
    const due = [...this.#waiters].filter(
      (waiter) => this.#deadlineOf(waiter) - commitShare * waiter.timeoutMs <= nowMs,
    );
    const overloaded = {
      kind: "overloaded",
      limit: "uncommittedLimit",
      max: this.#bytesMax,
    } as const;
    this.#fail(due, this.#driver.raft.status.leaderId === null ? { kind: "noLeader" } : overloaded);
  }

  close(): void {
    this.#fail([...this.#waiters], { kind: "shuttingDown" });
  }

  /** A patient write's timeout measures how long the queue has stood still. */
  #deadlineOf({ write, timeoutMs, isPatient }: Waiter): number {
    return isPatient ? Math.max(write.deadlineMs, this.#progressMs + timeoutMs) : write.deadlineMs;
  }

  #fail(waiters: readonly Waiter[], result: Parameters<Write["settle"]>[0]): void {
    for (const waiter of waiters) this.#waiters.delete(waiter);
    for (const waiter of waiters) waiter.giveUp();
    for (const { write } of waiters) write.settle(result);
  }
}
