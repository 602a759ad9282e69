import { measuredRows, type Results, rateOn, textOf } from "./report.ts";
import { rows } from "./rows.ts";
import { ratioOf } from "./statistics.ts";

const axisX = 250;
const axisWidth = 280;
const top = 40;
const barHeight = 16;
const colors = ["#6ea8fe", "#f0b060", "#7cc48a", "#c5a3f0"];

/** An SVG bar chart of the first system's rate relative to each other one's, with the intervals. */
export function plotOf(results: Results): string {
  const [first, ...others] = results.systems;
  const shown = measuredRows(results);
  const yOf = (index: number) => top + index * (others.length * barHeight + 10);
  const bars = shown.flatMap((row, index) =>
    others.flatMap(({ title, rows: theirs }, position) => {
      if (theirs[row] === undefined) return [];
      const ratio = ratioOf(first.rows[row].turns, theirs[row].turns, rateOn(results.about.cores));
      const color = colors[position % colors.length];
      return [{ ratio, title, color, y: yOf(index) + position * barHeight }];
    }),
  );
  const longest = Math.max(1, ...bars.map(({ ratio }) => ratio.high));
  const xOf = (ratio: number) => axisX + Math.round((ratio / longest) * axisWidth);
  const heading = `${first.title}'s rate relative to each system, with 95 % intervals (the dashed line is 1)`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 780 ${yOf(shown.length)}" width="780" font-family="sans-serif" font-size="13">`,
    `<title>${heading}</title>`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    `<text x="16" y="22" font-weight="bold">${heading}</text>`,
    ...shown.map((row, index) => `<text x="16" y="${yOf(index) + 12}">${rows[row].title}</text>`),
    ...bars.flatMap(({ ratio, title, color, y }) => [
      `<rect x="${axisX}" y="${y}" width="${xOf(ratio.value) - axisX}" height="14" fill="${color}"/>`,
      `<path d="M${xOf(ratio.low)} ${y + 7}H${xOf(ratio.high)}" stroke="#000"/>`,
      `<text x="${xOf(Math.max(1, ratio.high)) + 6}" y="${y + 12}">${title}: ${textOf(ratio)}</text>`,
    ]),
    `<path d="M${xOf(1)} ${top - 6}V${yOf(shown.length)}" stroke="#000" stroke-dasharray="3 3"/>`,
    "</svg>\n",
  ].join("\n");
}
