// Plots the last 90 seconds of a value.

const [sparklineWidth, sparklineHeight] = [160, 32];
/** The line grows from the right until it has this many samples, and is compressed after that. */
const samplesMin = 24;

/** The latest value as text, and the line. A null sample is drawn as a gap. */
export function Sparkline(props: {
  readonly name: string;
  readonly unit: string;
  readonly values: readonly (number | null)[];
}) {
  const { name, unit, values } = props;
  const known = values.filter((value) => value !== null);
  const highest = Math.max(1, ...known);
  const last = values.at(-1) ?? null;
  const step = sparklineWidth / (Math.max(samplesMin, values.length) - 1);
  const points = values.flatMap((value, index) =>
    value === null
      ? []
      : [
          [
            sparklineWidth - (values.length - 1 - index) * step,
            sparklineHeight - 2 - (value / highest) * (sparklineHeight - 5),
          ],
        ],
  );
  const line = points.map(([x = 0, y = 0]) => `${x.toFixed(1)},${y.toFixed(1)}`).join(" ");
  return (
    <figure class="sparkline">
      <figcaption>{name}</figcaption>
      <p>
        {last === null ? <span class="soft">no data</span> : <strong>{shown(last)}</strong>}{" "}
        <span class="soft">{last === null ? "" : unit}</span>
      </p>
      <svg
        viewBox={`0 0 ${sparklineWidth} ${sparklineHeight}`}
        preserveAspectRatio="none"
        aria-hidden="true"
      >
        <polyline points={line} />
      </svg>
    </figure>
  );
}

function shown(value: number): string {
  return value >= 100 || Number.isInteger(value) ? String(Math.round(value)) : value.toFixed(1);
}
