import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { expect, test, vi } from "vitest";
import { toFormat9 } from "../../src/codec/format-9.ts";
import { applyEntries } from "../../src/machine/apply.ts";
import { initialMeta } from "../../src/machine/state/meta.ts";
import { tableNames } from "../../src/machine/state/tables.ts";
import { requestOrderWrite } from "../../src/storage/rows.ts";
import { MemoryTables } from "../contracts/memory-tables.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { stepModel, steps } from "../src/machine/histories.ts";
import { make } from "../src/machine/machine-fixture.ts";
import { NaiveModel } from "../src/machine/naive-model.ts";
import { builtRelease } from "./releases.ts";

// Small enough that short runs slide the window and forget requests.
const limits = vi.hoisted(() => ({
  revisionsKeptMax: 9,
  requestsMax: 5,
  numbersPerRow: 3,
  revisionsPerSpan: 5,
}));
vi.mock("../../src/machine/limits.ts", async (original) => ({ ...(await original()), ...limits }));

/** The state machine of the release, with the same small limits. */
async function releasedMachine(release: string) {
  const copy = temporaryDirectory();
  for (const name of ["base", "raft", "machine", ...(release === "fa7984d" ? [] : ["codec"])])
    cpSync(join(builtRelease(release).root, "src", name), join(copy, name), { recursive: true });
  const file = join(copy, "machine/limits.ts");
  let source = readFileSync(file, "utf8");
  for (const [name, value] of Object.entries(limits))
    source = source.replace(new RegExp(`(const ${name} = )[\\d_]+`), `$1${value}`);
  writeFileSync(file, source);
  return {
    ...(await import(join(copy, "machine/apply.ts"))),
    ...(await import(join(copy, "machine/state/staged-tables.ts"))),
    ...(await import(join(copy, "machine/state/tables.ts"))),
  };
}

test.for([
  { release: "fa7984d", clusterVersion: 5 },
  { release: "fbefeb12", clusterVersion: 6 },
])(
  "at cluster version $clusterVersion, every outcome and every row equals that of $release",
  {
    timeout: 600_000,
  },
  async ({ release, clusterVersion }) => {
    const released = await releasedMachine(release);
    const seen = new Set<string>();
    const quotas = fc.constantFrom(6_000, 9_000, 14_000, 1e9);
    fc.assert(
      fc.property(steps(150), quotas, (plans, quotaBytes) => {
        const [ours, theirs] = [new MemoryTables(), new released.StagedTables(new MemoryTables())];
        for (const tables of [ours, theirs])
          tables.put("meta", "state", {
            ...initialMeta({ storeId: "s" }),
            clusterVersion,
            quotaBytes,
          });
        const model = new NaiveModel();
        for (const [i, plan] of plans.entries()) {
          let { entry } = stepModel(model, plan, i + 1, clusterVersion);
          const body =
            i === 0
              ? make.put("_policies/", '{"keptVersionsMax":2}')
              : make.put(`k${i % 3}`, String(i));
          const isUnknown =
            clusterVersion < 6 && entry.payload.command?.body.kind === "configDeleteRange";
          if (i === 0 || isUnknown)
            entry = {
              ...entry,
              payload: { kind: "command", command: { request: null, caller: null, body } },
            };
          const [applied] = applyEntries(ours, [entry]);
          expect([applied]).toEqual(released.applyEntries(theirs, [entry]));
          const meta = ours.get("meta", "state");
          expect(meta).toEqual(theirs.get("meta", "state"));
          if (applied.outcome?.error?.kind === "quotaExceeded") seen.add("quota");
          if (meta.kept?.row || meta.reviewedMs > 0) seen.add("review");
          if (meta.requestForgottenIndex > 0) seen.add("forgetting");
        }
        for (const table of tableNames) {
          const expected = released.tableNames.includes(table) ? [...theirs.range(table, {})] : [];
          if (clusterVersion >= 6) {
            expect([...ours.range(table, {})], table).toEqual(expected);
            continue;
          }
          const rows =
            table === "requestOrder"
              ? [...ours.range("requests", {})].map(([key, chunk]) => [
                  key,
                  requestOrderWrite(key, chunk, 9).record,
                ])
              : [...ours.range(table, {})].map(([key, row]) => [key, toFormat9(table, row)]);
          expect(rows, table).toEqual(expected);
        }
      }),
      { numRuns: 100, endOnFailure: true },
    );
    expect([...seen].sort()).toEqual(["forgetting", "quota", "review"]);
  },
);
