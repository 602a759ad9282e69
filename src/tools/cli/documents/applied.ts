// Remembers the revisions at which `apply` wrote the keys of an export, so that the next apply of
// the same file does not take those writes for another client's changes. The record belongs to one
// copy of the file: a colleague's copy of the same export lacks these edits, and must not undo
// them.
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { messageOf } from "../../../core/base/assert.ts";
import type { Document } from "../../shared/documents/document.ts";
import { contextsFile } from "../cluster/contexts.ts";
import { say } from "../terminal/messages.ts";

/** The base revisions of one exported file. */
export type Applied = {
  readonly baseRevisionOf: (key: string) => number;
  readonly remember: (written: ReadonlyMap<string, number>) => void;
};

/**
 * Opens the record for the export at `path`. A missing or damaged record costs at most a conflict
 * that was not needed.
 */
export function appliedOf(
  path: string,
  { storeId, revision }: NonNullable<Document["exportedFrom"]>,
): Applied {
  const id = createHash("sha256")
    .update(`${storeId}\0${resolve(path)}`)
    .digest("hex");
  const file = join(dirname(contextsFile(process.env)), "applied", `${id}.json`);
  const known = path === "-" ? new Map<string, number>() : recordIn(file, revision);
  return {
    baseRevisionOf: (key) => known.get(key) ?? revision,
    remember(written) {
      if (path === "-" || written.size === 0) return;
      try {
        mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
        writeFileSync(
          file,
          JSON.stringify({ revision, keys: [...new Map([...known, ...written])] }),
        );
      } catch (error) {
        say(
          `Export again before you next edit ${path}, because this apply could not be recorded: ${messageOf(error)}`,
        );
      }
    },
  };
}

function recordIn(file: string, exportRevision: number): ReadonlyMap<string, number> {
  try {
    const { revision, keys } = JSON.parse(readFileSync(file, "utf8"));
    return new Map(revision === exportRevision ? keys : []);
  } catch {
    return new Map();
  }
}
