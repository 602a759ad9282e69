import { backupName } from "../../../../src/node/backup/catalog.ts";
import { noLineage } from "../../../../src/node/backup/lineage-file.ts";
import { LocationCheck } from "../../../../src/node/backup/location-check.ts";

/** A location of empty files. `before` runs ahead of each call, and may delay or fail it. */
export function memoryLocation(files, before = async (_call) => {}) {
  return {
    url: "/b",
    async list(prefix) {
      await before("list");
      return [...files].filter((name) => name.startsWith(prefix)).map((name) => ({ name }));
    },
    async write(name) {
      await before("write");
      if (files.has(name)) throw new Error("EEXIST");
      files.add(name);
    },
  };
}

/** The two files of a verified backup. */
export function backupFiles(storeId, revision, createdAtMs = revision) {
  const name = backupName({ storeId, revision, createdAtMs });
  return [name, `${name}.verified`];
}

/** Starts the check of a node, which keeps what it must remember in `node.lineage`. */
export function startCheck(node, location, options = {}) {
  node.lineage ??= noLineage;
  return new LocationCheck({
    location,
    storeId: node.storeId,
    hasState: () => true,
    takeOverFrom: "",
    lineage: node.lineage,
    onLineage: async (lineage) => void Object.assign(node, { lineage }),
    logger: { info() {}, warn() {}, error() {} },
    signal: new AbortController().signal,
    ...options,
  });
}
