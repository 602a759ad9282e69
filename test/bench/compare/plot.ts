import { comparisonsOf, type Measurement } from "./report.ts";
import { type Row, sides } from "./rows.ts";

const width = 760;
const axisX = 320;
const axisWidth = 390;
const top = 56;
const barHeight = 14;
const rowHeight = 38;
const colors = { "keyhold-sdk": "#1f6feb", "keyhold-rest": "#e08a1e" } as const;
const legends = { "keyhold-sdk": "SDK", "keyhold-rest": "REST, a connection for each caller" };

/**
 * An SVG bar chart of Keyhold's speed relative to etcd, for the rows that have an SDK or a REST
 * side.
 */
export function plotOf(rows: readonly Row[], measurements: readonly Measurement[]): string {
  const bars = comparisonsOf(rows, measurements).flatMap(({ row, pair: [side, other], ratio }) =>
    (side === "keyhold-sdk" || side === "keyhold-rest") && sides[other].system === "etcd"
      ? [{ row, side, ratio }]
      : [],
  );
  const shown = [...new Set(bars.map(({ row }) => row))];
  const xOf = (ratio: number) =>
    Math.round((ratio / Math.max(1, ...bars.map((bar) => bar.ratio))) * axisWidth);
  const bottom = top + shown.length * rowHeight;
  const labels = shown.map(
    ({ title }, index) =>
      `<text x="${axisX - 10}" y="${top + index * rowHeight + 19}" text-anchor="end">${title}</text>`,
  );
  const shapes = bars.flatMap(({ row, side, ratio }) => {
    const isAlone = bars.filter((bar) => bar.row === row).length === 1;
    const offset = isAlone ? barHeight / 2 : side === "keyhold-sdk" ? 0 : barHeight + 1;
    const y = top + shown.indexOf(row) * rowHeight + offset;
    return [
      `<rect x="${axisX}" y="${y}" width="${xOf(ratio)}" height="${barHeight}" fill="${colors[side]}"/>`,
      `<text x="${axisX + Math.max(xOf(ratio), xOf(1)) + 5}" y="${y + 12}">${ratio.toFixed(2)}</text>`,
    ];
  });
  const legend = (["keyhold-sdk", "keyhold-rest"] as const).flatMap((side, index) => [
    `<rect x="${16 + index * 70}" y="34" width="12" height="12" fill="${colors[side]}"/>`,
    `<text x="${33 + index * 70}" y="45">${legends[side]}</text>`,
  ]);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${bottom + 8}" width="${width}" font-family="sans-serif" font-size="13">`,
    "<title>Keyhold's speed relative to etcd</title>",
    '<rect width="100%" height="100%" fill="#fff"/>',
    '<text x="16" y="22" font-weight="bold">Speed relative to etcd (longer is faster)</text>',
    ...legend,
    ...labels,
    ...shapes,
    `<path d="M${axisX + xOf(1)} ${top - 6}V${bottom}" stroke="#000" stroke-dasharray="3 3"/>`,
    `<text x="${axisX + xOf(1)}" y="45" text-anchor="middle">etcd = 1</text>`,
    "</svg>\n",
  ].join("\n");
}
