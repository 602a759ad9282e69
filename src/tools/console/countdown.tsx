// Countdowns for remaining TTLs. Renewals produce no events, so the cluster is polled every second
// and the page's clock interpolates in between.
import { signal, useComputed } from "@preact/signals";
import { useEffect, useMemo, useState } from "preact/hooks";
import { isReached, repeat } from "./cluster.ts";
import { moment, span } from "./words.ts";

/** A response and the page time at which it was requested, so a countdown never overstates. */
export type Received<Value> = { readonly value: Value; readonly atMs: number };

const frameMs = 200;

/** One clock for all countdowns. */
const nowMs = signal(performance.now());
setInterval(() => {
  if (!document.hidden) nowMs.value = performance.now();
}, frameMs);

/** Polls, restarting when `subject` changes. Keeps the last response until a new one arrives. */
export function usePolled<Value>(
  read: () => Promise<Value | undefined>,
  subject: string,
  periodMs = 1_000,
): Received<Value> | undefined {
  const [received, setReceived] = useState<Received<Value>>();
  useEffect(() => {
    let isWanted = true;
    const stop = repeat(periodMs, async () => {
      const atMs = performance.now();
      const value = await read();
      if (isWanted && value !== undefined) setReceived({ value, atMs });
    });
    return () => {
      isWanted = false;
      stop();
    };
  }, [subject]);
  return received;
}

/**
 * Like `usePolled`, for a view that states what it has read. It never returns the response for
 * another subject, or one from before the node became unreachable. So do not render a dialog only
 * while there is a response.
 */
export function useCurrent<Value>(
  read: () => Promise<Value | undefined>,
  subject: string,
  periodMs?: number,
): Received<Value> | undefined {
  const wanted = `${isReached.value} ${subject}`;
  // A subject can return, and its earlier response must not return with it.
  const epoch = useMemo(() => ({}), [wanted]);
  const readInEpoch = async () => {
    const value = await read();
    return value === undefined ? undefined : { epoch, value };
  };
  const received = usePolled(readInEpoch, wanted, periodMs);
  return received?.value.epoch === epoch ? { ...received, value: received.value.value } : undefined;
}

/** The remaining time, with a progress bar if the total is known. */
export function Remaining(props: {
  readonly remainingMs: number;
  readonly requestedAtMs: number;
  readonly ttlMs?: number;
}) {
  const { remainingMs, requestedAtMs, ttlMs } = props;
  const leftMs = () => Math.max(0, remainingMs - Math.max(0, nowMs.value - requestedAtMs));
  // Signals update the DOM without a re-render, since there may be hundreds of countdowns.
  const text = useComputed(() => span(leftMs()));
  const percent = useComputed(() => Math.round((100 * leftMs()) / (ttlMs ?? 1)));
  return (
    <span class="remaining" data-testid="remaining">
      {ttlMs !== undefined && <progress max={100} value={percent} aria-hidden="true" />}
      {text}
    </span>
  );
}

/** The time since a Unix time of the leader, by the browser's clock. */
export function Elapsed({ sinceMs }: { readonly sinceMs: number }) {
  const text = useComputed(() =>
    span(Math.max(0, Date.now() - sinceMs - (performance.now() - nowMs.value))),
  );
  return (
    <span class="remaining" title={`Since ${moment(sinceMs)}`}>
      {text}
    </span>
  );
}

/**
 * Runs `task` at once, and then at most once a frame of the clock. A watch can deliver thousands of
 * revisions a second.
 */
export function throttled(task: () => void): () => void {
  let state: "idle" | "resting" | "due" = "idle";
  const run = () => {
    state = "resting";
    task();
    setTimeout(() => {
      if (state === "due") run();
      else state = "idle";
    }, frameMs);
  };
  return () => {
    if (state === "idle") run();
    else state = "due";
  };
}
