import { expect, test } from "vitest";
import { currentState } from "../../../../src/node/storage/directory.ts";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { PreparedState } from "../../../../src/node/storage/prepared-state.ts";
import { appliedAt, baseAt } from "../../../contracts/entries.ts";
import { openFilesIn } from "../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { vote } from "./log/log-rig.ts";
import { optionsFor } from "./storage-options.ts";

test.each([
  { given: undefined, hardState: { currentTerm: 3, votedFor: null, lostLog: null } },
  { given: vote(5), hardState: { currentTerm: 5, votedFor: "b", lostLog: null } },
])(
  "a node starts on a prepared state with its rows, in term $hardState.currentTerm",
  async ({ given, hardState }) => {
    const options = optionsFor(memoryDirectory());
    const state = await PreparedState.begin(options);
    await state.write([appliedAt(baseAt(7, 3)), { table: "requestOrder", key: "k", record: "v" }]);
    expect(state.tables.get("requestOrder", "k")).toBe("v");
    await state.finish(baseAt(7, 3), given);
    expect(openFilesIn(options.directory)).toEqual([]);
    await state.close();

    await using storage = await LmdbStorage.open(options);
    expect([storage.hardState, storage.log.base, storage.log.lastIndex]).toEqual([
      hardState,
      baseAt(7, 3),
      7,
    ]);
    expect(storage.tables.get("requestOrder", "k")).toBe("v");
  },
);

test("a prepared state that is only closed does not become current", async () => {
  const directory = memoryDirectory();
  await (await PreparedState.begin(optionsFor(directory))).close();
  expect([currentState(directory), openFilesIn(directory)]).toEqual([undefined, []]);
});
