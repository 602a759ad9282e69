/**
 * Watches and polls that run only while the tab is visible. A browser opens at most six HTTP/1.1
 * connections to a host for all its tabs. Without WebSockets each watch holds one of them, so
 * hidden tabs that kept theirs would block every request of the visible one.
 */
import type {
  Watch,
  WatchFailure,
  WatchItem,
  WatchOptions,
} from "../../../openapi/client/index.ts";

type Surroundings = {
  readonly page: EventTarget & { readonly hidden: boolean };
  readonly open: (options: WatchOptions) => Pick<Watch, "storeId"> & AsyncIterable<WatchItem>;
  /** Delays a batch of values that has this revision. */
  readonly beforeValues?: (revision: number) => Promise<void>;
  readonly isSignedOut: () => boolean;
  /** Counts the watches that have lost their node. */
  readonly onAway: (change: number) => void;
  /** Counts the watches and polls that were paused, and have not caught up yet. */
  readonly onBehind: (change: number) => void;
};

/** A watch of changes only. It could not resume in the middle of a snapshot. */
type ChangesOptions = Pick<WatchOptions, "targets" | "prefix"> & {
  readonly from: "now" | { readonly revision: number };
  readonly signal: AbortSignal;
};

/** A view may delay a render for this long after its data has arrived. */
const renderMs = 300;

export function foreground(surroundings: Surroundings) {
  const { page, open, beforeValues, isSignedOut, onAway, onBehind } = surroundings;

  /** Marks the page's data as stale, until the returned function is first called. */
  function fallBehind(): () => void {
    let isBehind = true;
    onBehind(1);
    return () => {
      if (isBehind) setTimeout(() => onBehind(-1), renderMs);
      isBehind = false;
    };
  }

  /**
   * Like `client.watch`. It disconnects while the tab is hidden, and then resumes without a gap. It
   * fails if the revisions that it missed were compacted, or the store was replaced.
   */
  async function* watch(options: ChangesOptions): AsyncGenerator<WatchItem, void, undefined> {
    const { signal } = options;
    let { from } = options;
    let storeId: string | undefined;
    let session = new AbortController();
    let wake = () => {};
    let caughtUp: (() => void) | undefined;
    let isAway = false;
    const setAway = (away: boolean) => {
      onAway(Number(away) - Number(isAway));
      isAway = away;
    };
    const onChange = () => {
      if (page.hidden) caughtUp ??= fallBehind();
      if (page.hidden || signal.aborted) session.abort();
      wake();
    };
    page.addEventListener("visibilitychange", onChange);
    signal.addEventListener("abort", onChange);
    try {
      for (onChange(); !signal.aborted;) {
        if (page.hidden) {
          await new Promise<void>((resolve) => {
            wake = resolve;
          });
          continue;
        }
        session = new AbortController();
        const own = session.signal;
        const onStatus = (state: "live" | "away") => {
          if (own.aborted) return;
          setAway(state === "away");
          if (state === "away") return;
          caughtUp?.();
          caughtUp = undefined;
        };
        const items = open({
          ...options,
          from,
          ...(storeId && { storeId }),
          signal: own,
          onStatus,
        });
        for await (const item of items) {
          if (item.kind !== "failed") from = { revision: item.revision + 1 };
          if (item.kind === "events" && item.events.some(({ kind }) => kind === "configPut"))
            await beforeValues?.(item.revision);
          yield item;
          if (item.kind === "failed") return;
        }
        if (!own.aborted) return;
        storeId = items.storeId();
      }
    } finally {
      page.removeEventListener("visibilitychange", onChange);
      signal.removeEventListener("abort", onChange);
      session.abort();
      setAway(false);
      caughtUp?.();
    }
  }

  /**
   * Runs `task` now and `ms` after each run, except while the tab is hidden or signed out. It runs
   * at once when the tab is shown. Returns a stop function.
   */
  function repeat(ms: number, task: () => Promise<void>): () => void {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let state: "waiting" | "running" | "stopped" = "waiting";
    let caughtUp: (() => void) | undefined;
    /** Whether the tab was hidden since the last run began, so that its result may be old. */
    let isOutdated = false;
    const run = async () => {
      clearTimeout(timer);
      if (page.hidden || state !== "waiting") return;
      state = "running";
      isOutdated = false;
      if (!isSignedOut()) await task();
      if (state !== "running") return;
      state = "waiting";
      timer = setTimeout(() => void run(), isOutdated ? 0 : ms);
      if (isOutdated) return;
      caughtUp?.();
      caughtUp = undefined;
    };
    const onChange = () => {
      if (page.hidden) {
        isOutdated = true;
        caughtUp ??= fallBehind();
      }
      void run();
    };
    page.addEventListener("visibilitychange", onChange);
    onChange();
    return () => {
      state = "stopped";
      clearTimeout(timer);
      page.removeEventListener("visibilitychange", onChange);
      caughtUp?.();
    };
  }

  return { watch, repeat, fallBehind };
}

/** The message for a failed watch. Undefined if the view only has to list again. */
export function watchProblem(subject: string, { code, detail }: WatchFailure): string | undefined {
  const canRelist = code === "compacted" || code === "store_changed";
  return canRelist ? undefined : `Cannot watch ${subject}: ${detail}`;
}
