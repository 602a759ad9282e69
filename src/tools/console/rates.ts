// Computes a node's rates from two scrapes of `/metrics`.

/** Counters of a node at one moment. */
export type Sample = {
  readonly atMs: number;
  readonly revision: number;
  readonly writes: number;
  readonly writeSeconds: number;
  readonly logWrites: number;
  readonly logSeconds: number;
  readonly eventLoopSeconds: number;
};

/** What happened between two samples. A latency is null when nothing was written. */
export type Rates = {
  readonly changesPerSecond: number;
  readonly writeMs: number | null;
  /** The latency of a log write, including fsync. */
  readonly diskMs: number | null;
  readonly eventLoopMs: number;
};

/** Parses the output of `/metrics`. */
export function sampleOf(text: string, atMs: number): Sample {
  const sample = {
    atMs,
    revision: 0,
    writes: 0,
    writeSeconds: 0,
    logWrites: 0,
    logSeconds: 0,
    eventLoopSeconds: 0,
  };
  for (const line of text.split("\n")) {
    const value = Number(line.slice(line.lastIndexOf(" ") + 1));
    if (line.startsWith("keyhold_revision ")) sample.revision = value;
    else if (line.startsWith("keyhold_log_writes_total ")) sample.logWrites = value;
    else if (line.startsWith("keyhold_log_write_seconds_total ")) sample.logSeconds = value;
    else if (line.startsWith("nodejs_eventloop_lag_p99_seconds ")) sample.eventLoopSeconds = value;
    else if (
      !/^keyhold_http_request_duration_seconds_(sum|count)\{method="(PUT|POST|DELETE)"/.test(line)
    )
      continue;
    // Acquire requests block by design, and would distort the latency.
    else if (line.includes("/acquire")) continue;
    else if (line.includes("_sum{")) sample.writeSeconds += value;
    else sample.writes += value;
  }
  return sample;
}

/** The rates from `before` to `now`. Counters reset to 0 if the node restarted in between. */
export function ratesBetween(before: Sample, now: Sample): Rates {
  const seconds = Math.max(0.001, (now.atMs - before.atMs) / 1000);
  const more = (field: Exclude<keyof Sample, "atMs" | "eventLoopSeconds">) =>
    Math.max(0, now[field] - before[field]);
  const meanMs = (total: number, count: number) => (count === 0 ? null : (total / count) * 1000);
  return {
    changesPerSecond: more("revision") / seconds,
    writeMs: meanMs(more("writeSeconds"), more("writes")),
    diskMs: meanMs(more("logSeconds"), more("logWrites")),
    eventLoopMs: now.eventLoopSeconds * 1000,
  };
}
