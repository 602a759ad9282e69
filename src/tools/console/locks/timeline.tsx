import type { ComponentChildren } from "preact";
import type { Lock } from "../../../../openapi/client/index.ts";
import { Loading } from "../design/labels.tsx";
import { Table } from "../design/table.tsx";
import { Problem } from "../parts.tsx";
import { clock, count, moment, span } from "../words.ts";
import { type Attempt, heldMs, lanesOf, startOf, waitedMs } from "./attempts.ts";
import type { History } from "./use-history.ts";

const waitersDrawnMax = 10;

type Options = {
  /** The heading of the column that `labelOf` fills. */
  readonly head: string;
  readonly labelOf: (attempt: Attempt) => string;
};

/**
 * Recent holds and waits as a chart and a table. `locks` adds the current holds that are older than
 * the history.
 */
export function Timeline(
  props: Options & {
    readonly history: History;
    readonly locks: readonly Lock[];
    /** Whether to summarize the contention. Default: true. */
    readonly hasFigures?: boolean;
  },
) {
  const { history, locks, hasFigures = true, ...options } = props;
  const { attempts, from = 1, problem, lookBack } = history;
  const earlierHolds = holdsBefore(from, locks);
  const isWaiting = ({ hold, end }: Attempt) => hold === undefined && end === undefined;
  const waiting = attempts?.filter(isWaiting) ?? [];
  const shown = attempts && [
    ...earlierHolds,
    ...attempts.filter((attempt) => !isWaiting(attempt)),
    ...waiting.slice(0, waitersDrawnMax),
  ];
  const ended = attempts?.filter(({ end }) => end !== undefined).reverse() ?? [];
  return (
    <section class="part" aria-label="Timeline">
      <h2>Timeline</h2>
      <Problem text={problem && `Cannot read the history: ${problem}`} />
      {shown === undefined && problem === undefined && <Loading />}
      {shown?.length === 0 && <p class="soft">No recent holds.</p>}
      {shown !== undefined && shown.length > 0 && (
        <Chart attempts={shown} {...options}>
          {hasFigures && <Figures attempts={attempts ?? []} earlierHolds={earlierHolds} />}
        </Chart>
      )}
      {waiting.length > waitersDrawnMax && (
        <p class="soft note">The chart has only the first {waitersDrawnMax} waiters.</p>
      )}
      {ended.length > 0 && (
        <div class="part">
          <h2>Recently ended</h2>
          <Ended attempts={ended} {...options} />
        </div>
      )}
      {from > 1 && (
        <p class="soft note">
          The timeline starts at revision {count(from)}.{" "}
          {lookBack === undefined ? (
            "Earlier revisions were compacted."
          ) : (
            <button type="button" class="plain" onClick={lookBack}>
              Look further back
            </button>
          )}
        </p>
      )}
    </section>
  );
}

function holdsBefore(revision: number, locks: readonly Lock[]): readonly Attempt[] {
  return locks.flatMap(({ name, holders }) =>
    holders
      .filter(({ fence }) => fence < revision)
      .map(({ fence, owner, leaseId, grantedAt }) => ({
        name,
        owner: owner ?? leaseId,
        ticket: null,
        hold: { fence, sinceMs: Date.parse(grantedAt) },
      })),
  );
}

function Chart({
  attempts,
  labelOf,
  children,
}: Options & { readonly attempts: readonly Attempt[]; readonly children: ComponentChildren }) {
  const isOpen = attempts.some(({ end }) => end === undefined);
  const startMs = Math.min(...attempts.map(startOf));
  // An idle lock's chart ends with its last hold, which would otherwise shrink to nothing.
  const lastMs = Math.max(
    ...attempts.map((attempt) => attempt.end?.atMs ?? attempt.hold?.sinceMs ?? startOf(attempt)),
  );
  const endMs = Math.max(isOpen ? Date.now() : 0, lastMs, startMs + 1);
  const bar = (fromMs: number, ms: number) => ({
    x: `${Math.min(99.6, (100 * (fromMs - startMs)) / (endMs - startMs))}%`,
    width: `${Math.max(0.4, (100 * ms) / (endMs - startMs))}%`,
  });
  return (
    <div class="card timeline">
      {children}
      <div class="lanes">
        {lanesOf(attempts, labelOf).map((lane, index) => (
          <div class="lane" key={`${index} ${lane.label}`}>
            <span title={lane.label}>{lane.label}</span>
            {/* The tables on the page have the same data as text. */}
            <svg aria-hidden="true">
              {lane.attempts.map((attempt) => {
                const { queuedAtMs, hold, end, ticket } = attempt;
                const [waited = 0, held = 0] = [waitedMs(attempt, endMs), heldMs(attempt, endMs)];
                const ending = end?.isFailure ? "failed" : "";
                return (
                  <g key={hold?.fence ?? ticket}>
                    <title>
                      {[`Waited ${span(waited)}`, hold && `Held ${span(held)}`, end?.outcome]
                        .filter(Boolean)
                        .join("\n")}
                    </title>
                    {queuedAtMs !== undefined && (
                      <rect
                        class={`wait ${hold ? "" : ending}`}
                        y={9}
                        height={4}
                        {...bar(queuedAtMs, waited)}
                      />
                    )}
                    {hold && (
                      <rect
                        class={`hold ${ending}`}
                        y={3}
                        height={16}
                        rx={3}
                        {...bar(hold.sinceMs, held)}
                      />
                    )}
                  </g>
                );
              })}
            </svg>
          </div>
        ))}
        <p class="axis soft">
          <span>{moment(startMs)}</span>
          <span>{isOpen ? "now" : clock(endMs)}</span>
        </p>
      </div>
      <p class="legend soft">
        <span class="hold">Holding</span>
        <span class="wait">Waiting</span>
        <span class="failed">Lost or given up</span>
      </p>
    </div>
  );
}

/** Covers every attempt in the history. Whether `earlierHolds` had to wait is unknown. */
function Figures(props: {
  readonly attempts: readonly Attempt[];
  readonly earlierHolds: readonly Attempt[];
}) {
  const { attempts, earlierHolds } = props;
  const longest = (of: readonly Attempt[], msOf: typeof heldMs) => {
    const known = of.flatMap((attempt) => msOf(attempt, Date.now()) ?? []);
    return known.length === 0 ? "unknown" : span(Math.max(...known));
  };
  const waited = attempts.filter(({ ticket }) => ticket !== null);
  const figures = {
    "Had to wait":
      attempts.length === 0 ? "unknown" : `${count(waited.length)} of ${count(attempts.length)}`,
    "Longest wait": longest(attempts, waitedMs),
    "Longest hold": longest([...earlierHolds, ...attempts], heldMs),
  };
  return (
    <dl class="figures">
      {Object.entries(figures).map(([term, text]) => (
        <div key={term}>
          <dt>{term}</dt>
          <dd>{text}</dd>
        </div>
      ))}
    </dl>
  );
}

function Ended({ attempts, head, labelOf }: Options & { readonly attempts: readonly Attempt[] }) {
  const time = (ms: number | undefined) =>
    ms === undefined ? "–" : <span class="remaining">{span(ms)}</span>;
  return (
    <Table
      label="Recently ended"
      items={attempts}
      keyOf={({ name, hold, ticket }) => `${hold?.fence ?? ticket} ${name}`}
      columns={{
        [head]: labelOf,
        Fence: ({ hold }) => hold?.fence ?? "–",
        Waited: (attempt) => (attempt.ticket === null ? "–" : time(waitedMs(attempt, 0))),
        Held: (attempt) => time(heldMs(attempt, 0)),
        Ended: ({ end }) => end && <time title={moment(end.atMs)}>{clock(end.atMs)}</time>,
        Outcome: ({ end }) => (
          <span class={end?.isFailure ? "failed" : "soft"}>{end?.outcome}</span>
        ),
      }}
    />
  );
}
