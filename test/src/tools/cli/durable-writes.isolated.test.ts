import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { save } from "../../../../src/tools/cli/snapshot/save.ts";
import { canTrace, replacing, traceFiles } from "../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { newStore, snapshotOf } from "../../node/backup/saved-store.ts";

test.runIf(canTrace)(
  "a saved snapshot and its name are durable before the CLI reports it",
  async () => {
    const root = memoryDirectory();
    const server = createServer((_, response) =>
      response.setHeader("connection", "close").end(snapshotOf(newStore()).join("")),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const connection = { endpoints: [`http://127.0.0.1:${server.address().port}`] };
    const steps = await traceFiles(root, async (note) => {
      using _ = vi.spyOn(console, "error").mockImplementation(() => note("report"));
      await save({ connection, flags: { timeout: 60_000 } }, join(root, "saved"));
    });
    expect(steps).toEqual([...replacing("saved", `saved.${process.pid}.part`), "report"]);
  },
);
