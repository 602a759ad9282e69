/** Runs programs in one process, and checks each of their calls. */
import type { Hold, Result } from "../../../openapi/client/index.ts";
import type { SdkProcess } from "../clients/sdk-process.ts";
import type { Block, Step } from "./program.ts";

export const ttlMs = 6_000;
export const waitMs = 120_000;
const requestTimeoutMs = 10_000;
/** The SDK's 250 ms, which a call may spend twice, and late timers. */
const abortMs = 600;
const lateMs = 100;

export type Ledger = {
  readonly nowMs: () => number;
  readonly report: (finding: string) => void;
  /** Whether a fault may have affected a call that began at `sinceMs`. */
  readonly wasDisturbed: (sinceMs: number) => boolean;
  /** The holds whose work is running. */
  readonly working: Set<{ readonly block: Block; readonly hold: Hold }>;
  /** For each job that has started, whether its work was done. */
  readonly jobs: Map<string, boolean>;
  readonly updates: { acknowledged: number; attempted: number };
};

type Outcome = Result<unknown, { readonly code: string; readonly reason?: unknown }>;
type Body = (hold: Hold, signal: () => AbortSignal) => Promise<void>;
/** Running work. It reads its signal lazily, because the SDK notices who has looked. */
type Work = { readonly block: Block; readonly signal: () => AbortSignal; isCutShort: boolean };
type Stop = { readonly timeoutMs: number; readonly interrupt?: boolean };

export class Replica {
  readonly process: SdkProcess;
  readonly #ledger: Ledger;
  #stop: (Stop & { readonly atMs: number }) | undefined;

  constructor(process: SdkProcess, ledger: Ledger) {
    this.process = process;
    this.#ledger = ledger;
  }

  async shutDown(stop: Stop): Promise<void> {
    const { nowMs, report } = this.#ledger;
    const atMs = nowMs();
    this.#stop = { ...stop, atMs };
    await this.process.client.shutdown(stop);
    if (nowMs() > atMs + stop.timeoutMs + lateMs) report("a shutdown outlasted its timeout");
  }

  /** `isSpared` says whether the call belongs to work that may still finish. */
  async run(block: Block, parent?: Work, isSpared = (): boolean => false): Promise<void> {
    const { nowMs, wasDisturbed, jobs } = this.#ledger;
    const { kind, names, abortAfterMs } = block;
    const beganMs = nowMs();
    const report = (what: string) =>
      this.#ledger.report(`${kind}(${names}), called at ${Math.round(beganMs)} ms, ${what}`);
    const caller = new AbortController();
    if (abortAfterMs !== undefined) this.process.after(abortAfterMs, () => caller.abort());

    let idleSinceMs = beganMs;
    let hasReturned = false;
    let hasRun = false;
    const outcome = await this.#call(block, caller.signal, async (hold, signal) => {
      if (hasReturned) report("started its work after it had returned");
      const work: Work = { block, signal, isCutShort: false };
      const isEarly = this.#stop === undefined;
      const mayFinish = () => isSpared() || (isEarly && this.#mayFinish(block, caller.signal));
      idleSinceMs = Number.POSITIVE_INFINITY;
      if (kind === "job") jobs.set(names[0], jobs.get(names[0]) ?? false);
      await this.#exclusively(block, hold, async () => {
        for (const step of block.body) {
          if (block.isAttentive && signal().aborted) work.isCutShort = true;
          else await this.#step(step, work, () => mayFinish() && !wasDisturbed(beganMs));
        }
      });
      if (block.isAttentive && mayFinish() && !wasDisturbed(beganMs) && !caller.signal.aborted)
        if (signal().aborted) report("was told to stop, although it may finish");
      if (kind === "job" && !work.isCutShort) jobs.set(names[0], true);
      if (parent !== undefined && work.isCutShort && !wasDisturbed(beganMs))
        parent.isCutShort ||= kind !== "job";
      idleSinceMs = nowMs();
      hasRun = true;
    });
    hasReturned = true;

    const abortedAtMs = beganMs + (abortAfterMs ?? Number.POSITIVE_INFINITY);
    if (nowMs() > Math.max(abortedAtMs, idleSinceMs) + abortMs) report("outlasted its signal");
    if (kind !== "lead" && nowMs() > idleSinceMs + waitMs + requestTimeoutMs + lateMs)
      report("outlasted its wait");
    if (outcome.ok && !hasRun && kind !== "job") report("succeeded without its work");
    if (outcome.ok || caller.signal.aborted) return;

    const { code, reason } = outcome.error;
    if (code === "wait_timeout" || code === "lock_held") report(`was not served: ${code}`);
    if (code === "aborted" && parent !== undefined) parent.isCutShort = true;
    if (wasDisturbed(beganMs)) return;
    if (this.#stop === undefined || isSpared()) report(`failed without a cause: ${code}`);
    else if (code === "lock_lost" && reason !== "closed") report(`took a shutdown for ${reason}`);
    else if (code === "aborted" && parent?.block.isAttentive && !parent.signal().aborted)
      report("was refused to work that was not told to stop");
  }

  #mayFinish({ kind }: Block, signal: AbortSignal): boolean {
    if (this.#stop === undefined || (kind === "job" && signal.aborted)) return false;
    const { atMs, timeoutMs, interrupt } = this.#stop;
    const hasTime = this.#ledger.nowMs() < atMs + (2 * timeoutMs) / 3 - lateMs;
    return hasTime && (interrupt === false || (interrupt === undefined && kind === "job"));
  }

  async #step(step: Step, work: Work, isSpared: () => boolean): Promise<void> {
    if (step.kind === "sleep") return this.process.sleep(step.forMs);
    if (step.kind !== "update") return this.run(step, work, isSpared);
    const { updates, nowMs, wasDisturbed, report } = this.#ledger;
    const beganMs = nowMs();
    updates.attempted += 1;
    const written = await this.process.client.config.update(
      "count",
      (now) => Number(now?.value) + 1,
    );
    if (written.ok) updates.acknowledged += 1;
    else if (!wasDisturbed(beganMs) && (this.#stop === undefined || isSpared()))
      report(`an update failed without a cause: ${written.error.code}`);
    if (nowMs() > beganMs + requestTimeoutMs + lateMs) report("an update outlasted its timeout");
  }

  async #exclusively(block: Block, hold: Hold, run: () => Promise<void>): Promise<void> {
    const { working, report } = this.#ledger;
    for (const other of working) {
      const mayShare = block.kind === "shared" && other.block.kind === "shared";
      const name = other.block.names.find((one) => block.names.includes(one));
      if (!mayShare && name !== undefined && other.hold.remainingMs() > 0 && hold.remainingMs() > 0)
        report(`${name} has two holders`);
    }
    const entry = { block, hold };
    working.add(entry);
    await run();
    working.delete(entry);
  }

  async #call({ kind, names }: Block, signal: AbortSignal, body: Body): Promise<Outcome> {
    const { locks, elections, jobs } = this.process.client;
    const terms = { ttlMs, waitMs, signal };
    const work = (hold: Hold) => body(hold, () => hold.signal);
    switch (kind) {
      case "using":
        return locks.using(names[0], terms, work);
      case "shared":
        return locks.using(names[0], { ...terms, limit: 3 }, work);
      case "usingSeveral":
        return locks.using(names, terms, work);
      case "lead":
        return elections.lead(names[0], { ttlMs, signal }, work);
      case "job":
        return jobs.run(names[0], { rerun: true, tick: 1, ttlMs, signal }, (hold, run) =>
          body(hold, () => run.signal),
        );
      case "acquireAll": {
        const hold = await locks.acquireAll(names, terms);
        if (hold.ok) await work(hold.value).then(() => void hold.value.release());
        return hold;
      }
    }
  }
}
