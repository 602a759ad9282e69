import type { RetryTerms } from "../../../src/core/machine/jobs/types.ts";

type Run = {
  readonly tick: number;
  readonly attempt: number;
  readonly fence: number;
  readonly startedAtMs: number;
  /** The earlier attempts that count toward `retry.attempts`. */
  readonly failures: number;
  readonly retry?: RetryTerms | undefined;
  readonly attemptsMax?: number;
  readonly graceMs?: number | undefined;
  outcome?: string | undefined;
};

type Request = {
  readonly kind: string;
  readonly tick: number;
  readonly dueAtMs: number;
  readonly delayMs?: number;
  readonly failures?: number;
  readonly after?: Run;
  readonly isInPause?: boolean;
};

/** What the manual says of one job, with every run that it has ever had. */
export class JobModel {
  /** The last started first. */
  readonly runs: Run[] = [];
  readonly triggers = new Set<number>();
  requests: Request[] = [];
  current: Run | undefined;
  highest = Number.NEGATIVE_INFINITY;
  /** A cancelled run whose runner has not reported its end. No run starts before `untilMs`. */
  stopping: { readonly fence: number; readonly untilMs: number } | undefined;
  /** Of the stored record. Undefined while there is none. */
  form: "old" | "converted" | undefined;
  /** False while only `locks.once` has run. */
  exists = false;
  pausedAtMs: number | null = null;
  /** The last ten pauses that have ended, by the leader's clock. */
  pauses: { readonly from: number; readonly to: number }[] = [];

  stateOf(tick: number): string {
    const attempts = this.runs.filter((run) => run.tick === tick);
    const [last] = attempts;
    if (attempts.some(({ outcome }) => outcome === "succeeded")) return "succeeded";
    if (last === undefined) return "unknown";
    return last.outcome ?? (last === this.current ? "running" : "interrupted");
  }

  /** A number that ends in 1 is reserved between the first and the last trigger. */
  isReserved(tick: number): boolean {
    const [first, last] = [Math.min(...this.triggers), Math.max(...this.triggers)];
    return tick % 10 === 1 && first <= tick && tick <= last;
  }

  isDue({ dueAtMs, delayMs = 0, isInPause }: Request, nowMs: number): boolean {
    if (this.pausedAtMs !== null && !isInPause) return false;
    const hasClockGoneBack = dueAtMs - nowMs > 2 * delayMs;
    return nowMs >= dueAtMs || hasClockGoneBack;
  }

  request(request: Request): void {
    const at = this.requests.findIndex(({ tick }) => tick === request.tick);
    this.requests[at === -1 ? this.requests.length : at] = request;
  }

  /** Returns the ticks whose automatic attempts it ends. */
  start(run: Run): number[] {
    const isNew = !this.triggers.has(run.tick) && run.tick > this.highest;
    if (isNew) this.highest = run.tick;
    const overtaken = this.requests
      .filter(({ kind, tick }) => isNew && kind === "automatic" && !this.triggers.has(tick))
      .map(({ tick }) => tick);
    this.requests = this.requests.filter(({ tick }) => ![run.tick, ...overtaken].includes(tick));
    this.runs.unshift(run);
    this.current = run;
    return overtaken;
  }

  /** Without an outcome, the run has lost its lock, and may still report one. */
  end(run: Run, { outcome, atMs }: { outcome: string | undefined; atMs: number }): void {
    const wasCurrent = run === this.current;
    const isUndecided = wasCurrent || this.requests.some(({ after }) => after === run);
    run.outcome = outcome;
    if (wasCurrent) this.current = undefined;
    const isDone = this.stateOf(run.tick) === "succeeded";
    this.requests = this.requests.filter(
      (one) => one.after !== run && !(isDone && one.tick === run.tick),
    );
    if (isDone || !isUndecided || run.attempt >= 100) return;

    const { tick, attempt, retry, attemptsMax = 3 } = run;
    const isInterrupted = (outcome ?? "interrupted") === "interrupted";
    const isHandover = wasCurrent && outcome === "interrupted";
    const failures = run.failures + (isHandover ? 0 : 1);
    const isRepeated =
      retry === undefined
        ? isInterrupted && attemptsMax > (isHandover ? 1 : attempt) && !this.triggers.has(tick)
        : (isInterrupted || retry.afterFailure) && failures < retry.attempts;
    const delayMs = isHandover ? 0 : (retry?.delayMs ?? 0) * 2 ** (failures - 1);
    if (isRepeated)
      this.request({
        kind: "automatic",
        tick,
        dueAtMs: atMs + delayMs,
        delayMs,
        failures,
        after: run,
      });
  }

  cancel(run: Run): void {
    run.outcome = "failed";
    if (run === this.current) this.current = undefined;
  }

  resume(to: number): void {
    if (this.pausedAtMs === null) return;
    // If the clock went back, the ticks that are yet to come belong to no pause.
    const earlier = this.pauses.map((pause) => ({ ...pause, to: Math.min(pause.to, to) }));
    this.pauses = [...earlier, { from: this.pausedAtMs, to }].slice(-10);
    this.pausedAtMs = null;
    this.requests = this.requests.map((request) => ({ ...request, isInPause: false }));
  }
}
