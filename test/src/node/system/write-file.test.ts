import fs, { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { cacheFile } from "../../../../openapi/node/cache-file.ts";
import { certify } from "../../../../src/node/security/ca/directory.ts";
import { writeAtomically, writeAtomicallyAsync } from "../../../../src/node/system/write-file.ts";
import { writeContexts } from "../../../../src/tools/cli/cluster/contexts.ts";
import { updateLogin } from "../../../../src/tools/cli/cluster/login-file.ts";
import { replaceFile } from "../../../../src/tools/cli/documents/replace-file.ts";
import { canTrace, failCalls, openFilesIn, traceFiles } from "../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";

test.runIf(canTrace).each([
  ["writeAtomically", (path) => writeAtomically(path, "text")],
  ["writeAtomicallyAsync", (path) => writeAtomicallyAsync(path, "text")],
  ["the CLI's output", (path) => replaceFile(path, "text")],
  ["the CLI's contexts", (path) => writeContexts(path, { current: null, contexts: {} })],
  ["the CLI's login", (path) => updateLogin(path, async () => ({}))],
  ["the SDK's cache", (path) => cacheFile(path).write("text")],
])("the file of %s is synced before it gets its name", async (_, write) => {
  const root = memoryDirectory();
  const all = await traceFiles(root, () => write(join(root, "file")));
  const steps = all.filter((step) => !step.endsWith("file.lock"));
  const draft = steps[0].split(" ")[1];
  expect(steps).toEqual([`write ${draft}`, `sync ${draft}`, `rename ${draft} file`]);
  expect(openFilesIn(root)).toEqual([]);
});

test.runIf(canTrace)(
  "a key and then its certificate are each synced before they get their names",
  async () => {
    const root = memoryDirectory();
    const steps = await traceFiles(root, () =>
      certify(root, { name: "n1", uris: [], hosts: ["localhost"] }, 1),
    );
    expect(steps).toEqual(
      ["ca.key", "ca.crt", "n1.key", "n1.crt"].flatMap((name) => [
        `write ${name}.new`,
        `sync ${name}.new`,
        `rename ${name}.new ${name}`,
      ]),
    );
  },
);

test("a file whose sync fails does not replace the old one", () => {
  const path = join(memoryDirectory(), "file");
  writeAtomically(path, "old");
  failCalls(fs, "fsyncSync", "EIO");
  expect(() => writeAtomically(path, "new")).toThrow("EIO");
  expect(readFileSync(path, "utf8")).toBe("old");
});
