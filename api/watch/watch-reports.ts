import { err, ok, type Result } from "../../src/core/base/result.ts";
import { type ByteBudget, TokenBucket } from "../../src/core/flow/limits.ts";
import type { Watch, WatchTarget } from "../../src/core/service/service.ts";
import type { Schemas } from "../contract/contract.ts";
import type { ValidationError } from "../contract/parameters.ts";
import {
  invalidRequest,
  type Problem,
  rateLimited,
  validationProblem,
} from "../contract/problem.ts";

/** Characters in all keys of one report. Must match the OpenAPI spec. */
export const reportCharactersMax = 4_096;
/** For each watch. The answer to `watch:asked` does not count. */
export const reportsPerSecondMax = 10;

type Rejection = Schemas["ClientRejection"];

/** What a program lacks of the changes that it has handled. */
export type Lacking = { readonly rejected: readonly Rejection[]; readonly isIncomplete: boolean };

type Options = {
  readonly watch: Pick<Watch, "revision">;
  readonly targets: readonly WatchTarget[];
  /** The first revision whose changes the watch sends. */
  readonly startRevision: number;
  /** The characters that the reports of all watches may keep. */
  readonly budget: ByteBudget<WatchReports>;
  /** Sends `watch:asked`. */
  readonly ask: () => void;
};

/** `since` is the earliest revision whose change the program may lack. */
type Standing = { readonly rejection: Rejection; readonly since: number };

const none: readonly Standing[] = [];

/**
 * Compares what the client of one watch reports with what the node has sent to it.
 *
 * A client reports only after a change, so a quiet one may have reported revision 10 when the store
 * is at 500. If the watch has sent no change after 10, that client has everything up to 500.
 * That does not follow from a `split` report, which also covers watches that the node cannot see.
 */
export class WatchReports {
  readonly #options: Options;
  readonly #rate = new TokenBucket(reportsPerSecondMax);
  /** The last change that was sent. Before the first, the watch's start stands for it. */
  #sent: number;
  /** The client has handled every change up to this revision. Null without a valid report. */
  #handled: number | null = null;
  #rejected = none;
  #incompleteSince = Number.POSITIVE_INFINITY;
  #isUncertain = false;
  #isSplit = false;
  #askedAtMs: number | null = null;

  constructor(options: Options) {
    this.#options = options;
    this.#sent = options.startRevision - 1;
  }

  /** The program has handled every change up to this revision. 0 until it reports. */
  get revision(): number {
    return this.#isCaughtUp ? this.#options.watch.revision : (this.#handled ?? 0);
  }

  get isRejecting(): boolean {
    return this.#rejected.length > 0 || Number.isFinite(this.#incompleteSince);
  }

  /** The client cannot tell whether its program has every change. */
  get isUncertain(): boolean {
    return this.#isUncertain;
  }

  get #isCaughtUp(): boolean {
    return !this.#isSplit && this.#handled !== null && this.#handled >= this.#sent;
  }

  /** Leaves out what the program began to reject only after `revision`. */
  lackingAt(revision: number): Lacking {
    return {
      rejected: this.#rejected.filter(({ since }) => since <= revision).map((one) => one.rejection),
      isIncomplete: this.#incompleteSince <= revision,
    };
  }

  /** The watch has sent its changes from revision `first` to `last`. */
  noteSent(first: number, last: number): void {
    if (this.#isCaughtUp) this.#handled = Math.max(this.#handled ?? 0, first - 1);
    this.#sent = last;
  }

  /**
   * Asks for a report, unless a request is unanswered. Returns false while the watch has not sent
   * everything up to `revision`, because the request would overtake those changes.
   */
  ask(revision: number, nowMs: number): boolean {
    if (this.#options.watch.revision < revision) return false;
    if (this.#askedAtMs === null) this.#options.ask();
    this.#askedAtMs ??= nowMs;
    return true;
  }

  /** When the unanswered request was sent, or null. */
  get askedAtMs(): number | null {
    return this.#askedAtMs;
  }

  /** A report that is not accepted voids the earlier one, which it may have contradicted. */
  take(
    checked: Result<Schemas["WatchReport"], ValidationError>,
    nowMs: number,
  ): Result<null, Problem> {
    const accepted = this.#admit(checked, nowMs);
    this.#askedAtMs = null;
    if (!accepted.ok) {
      this.clear();
      return accepted;
    }

    const { revision, rejected = [], incomplete, uncertain, split } = accepted.value;
    const { budget, targets } = this.#options;
    const since = Math.min((this.#handled ?? -1) + 1, revision);
    const earlier = this.#rejected;
    budget.set(this, 0);
    const fits = budget.hasRoom || rejected.length === 0;
    if (fits) budget.set(this, charactersIn(rejected));
    this.#rejected =
      fits && rejected.length > 0
        ? rejected.map((rejection) => ({
            rejection: withWatchedReferences(rejection, targets),
            since: Math.min(
              earlier.find((one) => one.rejection.key === rejection.key)?.since ?? since,
              this.#incompleteSince,
            ),
          }))
        : none;
    this.#incompleteSince =
      incomplete === true || !fits
        ? Math.min(since, this.#incompleteSince, ...earlier.map((one) => one.since))
        : Number.POSITIVE_INFINITY;
    this.#isUncertain = uncertain === true;
    this.#isSplit = split === true;
    this.#handled = revision;
    return ok(null);
  }

  /** Forgets the report. Call it when the watch closes, or the node ends another of its connection. */
  clear(): void {
    this.#handled = null;
    this.#rejected = none;
    this.#incompleteSince = Number.POSITIVE_INFINITY;
    this.#options.budget.set(this, 0);
  }

  #admit(
    checked: Result<Schemas["WatchReport"], ValidationError>,
    nowMs: number,
  ): Result<Schemas["WatchReport"], Problem> {
    if (this.#askedAtMs === null) {
      const retryAfterMs = this.#rate.waitMs(1, nowMs);
      if (retryAfterMs > 0)
        return err({
          ...rateLimited({ limit: "requestsPerSecond", max: reportsPerSecondMax, retryAfterMs }),
          detail: `A watch may send ${reportsPerSecondMax} reports a second. Send the latest one later.`,
        });
      this.#rate.take(1, nowMs);
    }
    if (!checked.ok) return err(validationProblem(checked.error));

    const { rejected = [] } = checked.value;
    if (charactersIn(rejected) > reportCharactersMax)
      return err(
        invalidRequest(
          `The keys of a report may have ${reportCharactersMax} characters in all. List fewer, and set incomplete.`,
        ),
      );
    if (!rejected.every(({ key }) => isWatched(key, this.#options.targets)))
      return err(invalidRequest("The report names a key that this watch does not cover."));
    return checked;
  }
}

function charactersIn(rejected: readonly Rejection[]): number {
  return rejected.reduce(
    (sum, { key, references = [] }) => sum + key.length + references.join("").length,
    0,
  );
}

function isWatched(key: string, targets: readonly WatchTarget[]): boolean {
  return targets.some(
    (target) =>
      target.kind === "config" &&
      ("key" in target ? target.key === key : key.startsWith(target.prefix)),
  );
}

/** A broken reference may name a key that the client is not allowed to watch. */
function withWatchedReferences(
  { references = [], ...rejection }: Rejection,
  targets: readonly WatchTarget[],
): Rejection {
  const watched = references.filter((key) => isWatched(key, targets));
  return watched.length === 0 ? rejection : { ...rejection, references: watched };
}
