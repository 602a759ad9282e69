import { expect, test } from "vitest";
import { plotOf } from "./plot.ts";
import { detailsOf, summaryOf } from "./report.ts";

function system(title: string, differences: object, errors: string[] = []) {
  const turn = { operations: 1_000, seconds: 1, nodes: 1, clients: 1, deferred: 0, ...differences };
  return { title, rows: { put: { turns: [turn, turn], p50Ms: 5, p99Ms: 30, errors } } };
}
const measured = [system("A", { nodes: 3, deferred: 2 }), system("B", { clients: 4 }, ["timeout"])];
const results = { about: { cores: 2 }, systems: [...measured, { title: "C", rows: {} }] };

test("the tables divide the first system by each other one, and deferred work lowers a rate", () => {
  expect(detailsOf(results, "put").split("\n").slice(2)).toEqual([
    "| A | 500 |  | 3,000 |  | 1,000 |  | 2,000 | 5 | 30 |",
    "| B, **1 failed**: timeout | 1,000 | 0.50 (0.50 to 0.50) | 1,000 | 3.00 (3.00 to 3.00) | 4,000 | 0.25 (0.25 to 0.25) | 0 | 5 | 30 |",
  ]);
  expect(summaryOf(results).split("\n")[2]).toBe("| Put | 500 | 5 ms | 0.50 (0.50 to 0.50) |  |");
});

test("the bar of half the rate ends halfway to the line at 1", () => {
  expect(plotOf(results)).toMatch(/<rect x="250" y="40" width="140".*<path d="M530 34V/s);
});
