/**
 * This file begins TLS handshakes a few at a time. One costs the event loop from half a millisecond to ten, which the keys and curves
 * decide that operators and clients choose; a thousand that arrive together would hold up peers and timers for longer than an election takes.
 */

/** How much of the event loop handshakes may take. */
export type HandshakeLimits = {
  /** Milliseconds of one turn of the event loop in which handshakes begin. */
  readonly turnMsMax: number;
  /** Handshakes that have begun and not ended: their callers may all answer at the same moment. */
  readonly underWayMax: number;
  /** Milliseconds after which the oldest of these gives way when another one waits. */
  readonly contendedMs: number;
};

/** Time, and what runs later. */
export type HandshakePorts = {
  /** Monotonic. */
  readonly nowMs: () => number;
  /** Runs a task once everything that has arrived meanwhile was handled. */
  readonly soon: (task: () => void) => void;
  /** Runs a task after the work that was begun just now, in the same turn. */
  readonly next: (task: () => void) => void;
  readonly after: (ms: number, task: () => void) => void;
};

/** A connection whose caller wants a handshake. */
export type Caller = {
  readonly address: string;
  readonly begin: () => void;
  /** Disconnects it. */
  readonly cut: () => void;
};

/** Some milliseconds, as for everything else that clients cause; and as many at a time as are done in some tens of milliseconds. */
const handshakeLimits: HandshakeLimits = { turnMsMax: 4, underWayMax: 32, contendedMs: 500 };

const realPorts: HandshakePorts = {
  nowMs: () => performance.now(),
  soon: (task) => void setImmediate(task),
  next: (task) => process.nextTick(task),
  after: (ms, task) => void setTimeout(task, ms).unref(),
};

/** The handshakes of one port. Addresses take turns, so one with thousands of connections does not keep the others out. */
export class HandshakeTurns {
  readonly #limits: HandshakeLimits;
  readonly #ports: HandshakePorts;
  /** By address, in the order of their turns; no set is empty. */
  readonly #waiting = new Map<string, Set<Caller>>();
  /** When each began, the oldest first. */
  readonly #underWay = new Map<Caller, number>();
  #turnComing = false;
  #timerComing = false;

  constructor(limits: HandshakeLimits = handshakeLimits, ports: HandshakePorts = realPorts) {
    this.#limits = limits;
    this.#ports = ports;
  }

  /** Calls `caller.begin` in its turn, never at once. Returns what to call when the handshake is over, or the connection; a second call does nothing. */
  add(caller: Caller): () => void {
    const others = this.#waiting.get(caller.address);
    if (others === undefined) this.#waiting.set(caller.address, new Set([caller]));
    else others.add(caller);
    this.#turnSoon();
    return () => this.#end(caller);
  }

  #end(caller: Caller): void {
    const others = this.#waiting.get(caller.address);
    if (others?.delete(caller) === true && others.size === 0) this.#waiting.delete(caller.address);
    if (this.#underWay.delete(caller)) this.#turnSoon();
  }

  #turnSoon(): void {
    if (this.#turnComing || this.#waiting.size === 0) return;
    this.#turnComing = true;
    this.#ports.soon(() => this.#beginSome(this.#ports.nowMs() + this.#limits.turnMsMax));
  }

  #beginSome(endMs: number): void {
    const caller = this.#hasRoom() ? this.#take() : undefined;
    if (caller === undefined) {
      this.#turnComing = false;
      return;
    }
    this.#underWay.set(caller, this.#ports.nowMs());
    caller.begin();
    // The greater part of the work follows what has begun it.
    this.#ports.next(() => {
      if (this.#ports.nowMs() < endMs) {
        this.#beginSome(endMs);
        return;
      }
      this.#turnComing = false;
      this.#turnSoon();
    });
  }

  /** The next caller of the next address, which then goes to the end of the row. */
  #take(): Caller | undefined {
    for (const [address, callers] of this.#waiting) {
      for (const caller of callers) {
        this.#waiting.delete(address);
        callers.delete(caller);
        if (callers.size > 0) this.#waiting.set(address, callers);
        return caller;
      }
    }
    return undefined;
  }

  /** Whether another one may begin. If none may, the oldest is cut as soon as it has had its time. */
  #hasRoom(): boolean {
    const { underWayMax, contendedMs } = this.#limits;
    if (this.#underWay.size < underWayMax || this.#waiting.size === 0) return true;
    for (const [oldest, beganMs] of this.#underWay) {
      const leftMs = beganMs + contendedMs - this.#ports.nowMs();
      if (leftMs <= 0) {
        this.#underWay.delete(oldest);
        oldest.cut();
        return true;
      }
      this.#turnAfter(leftMs);
      return false;
    }
    return true;
  }

  #turnAfter(ms: number): void {
    if (this.#timerComing) return;
    this.#timerComing = true;
    this.#ports.after(ms, () => {
      this.#timerComing = false;
      this.#turnSoon();
    });
  }
}
