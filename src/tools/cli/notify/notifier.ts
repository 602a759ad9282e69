/**
 * Delivers notifications in order and at least once. The copy that holds the lock follows a watch,
 * and saves a checkpoint only after the receiver has accepted everything up to it.
 */
import type { EventsItem, Hold, WatchItem } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { type StandbyOptions, whileElected } from "../cluster/standby.ts";
import { fail } from "../terminal/command-error.ts";
import { noticeWatchStatus } from "../terminal/retry-notices.ts";
import { type Coverage, coverageOf } from "./coverage.ts";
import { type DatedReport, Delivery, type DeliveryOptions } from "./delivery.ts";
import { type ConfigEvent, type Missed, missedText, reportsOf } from "./notifications.ts";
import { withPauses } from "./pauses.ts";
import { type FailedAttempt, retry } from "./retry.ts";

export type NotifierOptions = StandbyOptions &
  DeliveryOptions & {
    readonly prefixes: readonly string[];
    /** While something cannot be watched, how often to check whether that has changed. */
    readonly recheckMs: number;
  };

type WatchFailure = Extract<WatchItem, { readonly kind: "failed" }>["error"];

/** Everything up to `revision` of this store has been delivered. */
type Checkpoint = { readonly storeId: string; readonly revision: number };

/** The lock and the checkpoint key of a notifier are both this prefix and its name. */
const root = "keyhold/notify/";
/** A burst ends with a pause of `quietMs`, and at the latest at these limits. */
const burst = { quietMs: 100, durationMsMax: 1_000, reportsMax: 200 };
/**
 * Without anything to report, the checkpoint follows at this distance, so that compaction does not
 * overtake it. It cannot follow every revision, because saving it makes a new one.
 */
const quietRevisionsMax = 1_000;

/** Runs until `signal` aborts, or fails if the checkpoint is invalid. */
export function runNotifier(options: NotifierOptions): Promise<void> {
  let last: Checkpoint | undefined;
  return whileElected(options, {
    noun: "notifier",
    lock: root + options.name,
    work: async (hold, over) => {
      const sender = new Sender(options, hold, over);
      await sender.run(last);
      last = sender.saved ?? last;
    },
  });
}

/** The work of one copy, for as long as it holds the lock. */
class Sender {
  saved: Checkpoint | undefined;
  readonly #options: NotifierOptions;
  readonly #hold: Hold;
  readonly #over: AbortSignal;
  readonly #delivery: Delivery;
  /** What the log has said that this copy cannot report. */
  #gaps: readonly string[] = [];
  /** The watch continues after this revision. */
  #revision = 0;
  /** A gap before `#revision` that has not been reported yet. */
  #missed: Missed | undefined;
  #hasSkipped = false;

  constructor(options: NotifierOptions, hold: Hold, over: AbortSignal) {
    this.#options = options;
    this.#hold = hold;
    this.#over = over;
    this.#delivery = new Delivery(options, hold.storeId, over);
  }

  /** `last` is this process's last checkpoint, which reveals a store that has lost the key. */
  async run(last: Checkpoint | undefined): Promise<void> {
    const { name: key, storeId } = this.#hold;
    const page = await this.#retry("read the checkpoint", () => this.#readCheckpoint());
    if (page === undefined) return;
    const stored = page.items.find((item) => item.key === key);
    const start = stored ? stored.value : (last ?? { storeId, revision: page.revision });
    if (!isCheckpoint(start) || (start.storeId === storeId && start.revision > page.revision))
      fail("conflict", `${key} is not a valid checkpoint. Delete it to start with the next change`);

    if (start.storeId === storeId) {
      this.#revision = start.revision;
      if (stored) this.saved = start;
      else await this.#save();
      this.#options.say(`Sending the changes after revision ${start.revision}.`);
    } else this.#missed = { reason: "store_changed", afterRevision: start.revision };

    await this.#retry("watch", () => this.#follow());
  }

  /** Unlike a get, a list also returns the store's revision if the key does not exist. */
  #readCheckpoint() {
    const options = { prefix: this.#hold.name, limit: 1, signal: this.#over };
    return this.#options.client.config.list(options);
  }

  /** Succeeds when this hold has nothing more to do. */
  async #follow(): Promise<Result<void, FailedAttempt>> {
    const { client, prefixes } = this.#options;
    while (!this.#over.aborted) {
      const self = await client.identity.whoami({ signal: this.#over });
      if (!self.ok) return self;
      const grants = self.value.principal === null ? undefined : self.value.grants;
      const coverage = coverageOf(prefixes, grants);
      if (coverage.targets.length === 0)
        return err({ detail: `the token may read nothing under ${prefixes.join(", ")}` });

      const failure = await this.#watch(coverage);
      // The next hold belongs to the new store.
      if (failure?.code === "store_changed") break;
      if (failure?.code === "compacted" && failure.compactRevision !== undefined)
        await this.#skipTo(failure.compactRevision);
      else if (failure !== undefined) return err(failure);
    }
    return ok(undefined);
  }

  /** Runs until the watch fails, the hold ends, or it is time to check the coverage again. */
  async #watch({ targets, gaps }: Coverage): Promise<WatchFailure | undefined> {
    const watch = this.#options.client.watch({
      targets,
      from: { revision: this.#revision + 1 },
      storeId: this.#hold.storeId,
      // A slow receiver also makes the watch lag, so only its connection errors are logged.
      onStatus: (state) => state === "live" && noticeWatchStatus(state),
      signal: this.#over,
    });
    let recheck: NodeJS.Timeout | undefined;
    let isOpen = false;
    let pending: DatedReport[] = [];
    let [revision, startedAtMs] = [this.#revision, 0];
    const flush = async () => {
      await this.#advance(revision, pending);
      pending = [];
    };
    const waitMs = () =>
      pending.length === 0 ? undefined : Math.max(burst.quietMs, this.#delivery.waitMs);

    try {
      for await (const item of withPauses(watch, waitMs)) {
        if (item.kind === "failed") {
          await flush();
          return item.error;
        }
        if (!isOpen) {
          isOpen = true;
          await this.#reportGaps(gaps);
          if (gaps.length > 0) recheck = setTimeout(watch.close, this.#options.recheckMs);
        }
        if (pending.length === 0) startedAtMs = performance.now();
        if (item.kind === "events") pending.push(...(await this.#reportsOf(item)));
        if (item.kind !== "pause") revision = item.revision;
        const isInBurst =
          this.#options.slack &&
          item.kind !== "pause" &&
          pending.length > 0 &&
          pending.length < burst.reportsMax &&
          performance.now() - startedAtMs < burst.durationMsMax;
        if (!isInBurst) await flush();
      }
      await flush();
      return undefined;
    } finally {
      clearTimeout(recheck);
      watch.close();
    }
  }

  /** Delivers the reports up to `revision`, and only then moves the checkpoint there. */
  async #advance(revision: number, reports: readonly DatedReport[]): Promise<void> {
    await this.#delivery.deliver(reports);
    // Before a watch has opened, the checkpoint must not pass a gap that is still unreported.
    if (this.#over.aborted || this.#missed !== undefined) return;
    this.#revision = revision;
    if (reports.length > 0 || revision - (this.saved?.revision ?? 0) >= quietRevisionsMax)
      await this.#save();
  }

  /**
   * A busy store compacts its oldest revision before a watch can start there. So after the first
   * attempt, this skips half of the remaining revisions.
   */
  async #skipTo(compactRevision: number): Promise<void> {
    this.#missed ??= { reason: "compacted", afterRevision: this.#revision };
    const page = this.#hasSkipped ? await this.#readCheckpoint() : undefined;
    const latest = page?.ok ? page.value.revision : compactRevision;
    this.#revision = compactRevision + Math.ceil((latest - compactRevision) / 2);
    this.#hasSkipped = true;
  }

  /** Runs once a watch is open, because only then are the gaps known. */
  async #reportGaps(gaps: readonly string[]): Promise<void> {
    const { say } = this.#options;
    for (const gap of gaps) if (!this.#gaps.includes(gap)) say(gap);
    if (gaps.length === 0 && this.#gaps.length > 0) say("Everything is reported from now on.");
    this.#gaps = gaps;

    const [missed, revision] = [this.#missed, this.#revision];
    if (missed === undefined) return;
    say(missedText(missed, revision));
    await this.#delivery.deliver([
      { type: "notifications.missed", changes: [], missed, revision, wallTimeMs: Date.now() },
    ]);
    if (this.#over.aborted) return;
    this.#missed = undefined;
    this.#hasSkipped = false;
    await this.#save();
  }

  async #reportsOf(item: EventsItem): Promise<DatedReport[]> {
    const { prefixes, slack } = this.#options;
    const { revision, wallTimeMs } = item;
    const events: ConfigEvent[] = [];
    for (const event of item.events) {
      if (event.kind !== "configPut" && event.kind !== "configDeleted") continue;
      // Reporting a checkpoint would cause the next one.
      if (!event.key.startsWith(root)) events.push(await this.#withPrevious(event, revision));
    }
    const deletedBy = await this.#deletedBy(events, revision);
    // A program may follow `config.changed` for all its prefixes. People need only one message.
    const isOrdinary = (key: string) => !slack && prefixes.some((prefix) => key.startsWith(prefix));
    const reports = reportsOf(events, { revision, deletedBy, isOrdinary });
    return reports.map((report) => ({ ...report, revision, wallTimeMs }));
  }

  /** Reads a previous version that was too large for the watch, if it still exists. */
  async #withPrevious(event: ConfigEvent, revision: number): Promise<ConfigEvent> {
    if (event.previous !== "omitted") return event;
    const options = { revision: revision - 1, signal: this.#over };
    const read = await this.#options.client.config.get(event.key, options);
    return read.ok ? { ...event, previous: read.value } : event;
  }

  /** Only history names the author of most deletions. The notification is worth sending without it. */
  async #deletedBy(events: readonly ConfigEvent[], revision: number): Promise<string | null> {
    const deleted = events.find(
      (event) =>
        event.kind === "configDeleted" &&
        event.reason === "deleted" &&
        !event.key.startsWith(stagedRoot),
    );
    if (deleted === undefined) return null;
    if (deleted.author !== undefined) return deleted.author;
    const options = { sinceRevision: revision - 1, signal: this.#over };
    const read = await this.#options.client.config.changes(deleted.key, options);
    const changes = read.ok ? read.value.items : [];
    return changes.find((change) => change.revision === revision)?.author ?? null;
  }

  /** The guard keeps a copy that has lost the lock from moving the checkpoint back. */
  async #save(): Promise<void> {
    const hold = this.#hold;
    const checkpoint = { storeId: hold.storeId, revision: this.#revision };
    const written = await this.#retry("save the checkpoint", () =>
      this.#options.client.config.put(hold.name, checkpoint, { guard: hold }),
    );
    if (written !== undefined) this.saved = checkpoint;
  }

  #retry<Value>(what: string, attempt: () => Promise<Result<Value, FailedAttempt>>) {
    return retry(what, attempt, { ...this.#options, over: this.#over });
  }
}

function isCheckpoint(value: unknown): value is Checkpoint {
  const { storeId, revision } = Object(value) as Record<string, unknown>;
  return typeof storeId === "string" && Number.isSafeInteger(revision) && Number(revision) >= 0;
}
