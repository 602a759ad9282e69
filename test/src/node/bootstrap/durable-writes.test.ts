import { expect, test } from "vitest";
import { recordsIn } from "../../../../src/node/bootstrap/ports.ts";
import { BackgroundWriter } from "../../../../src/node/storage/checksummed-file.ts";
import { canTrace, replacing, traceFiles } from "../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { newcomer } from "../storage/fixtures.ts";

test.runIf(canTrace).each(["at once", "in the background"])(
  "a node's records are made durable %s, in the order of their writes",
  async (when) => {
    const root = memoryDirectory();
    const writer = when === "at once" ? undefined : new BackgroundWriter(expect.unreachable);
    const records = recordsIn(root, writer);
    const steps = await traceFiles(root, () => {
      records.writeIdentity(newcomer);
      records.writePeers(new Map());
      return writer?.pendingWrite();
    });
    expect(steps).toEqual([...replacing("IDENTITY"), ...replacing("PEERS")]);
  },
);
