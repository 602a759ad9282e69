/**
 * Lets `keyhold snapshot save` of 0.2.0 and 0.3.0 save the snapshot of a newer cluster. Those
 * releases reject a header with a cluster version above their own, in `save` as in `restore`. So
 * they get a header that they accept, with the true versions in `actual`. Their `restore` must still
 * reject the file, and does: it takes every such file for a full snapshot, and then finds either an
 * unknown table or no counters.
 *
 * `snapshot inspect` of 0.4.0 has the same check, and reads `actual`. It gets `actualClusterVersion`.
 */
import { createHash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import type { SnapshotHead } from "../../../openapi/client/index.ts";
import { ok } from "../../../src/base/result.ts";
import {
  endLine,
  laterReleaseTable,
  lineOf,
  newerReleaseTable,
} from "../../../src/wire/snapshot-lines.ts";
import type { BodyParts } from "../../contract/reply.ts";

/** Up to this version, 0.3.0 can restore the snapshot, which a downgrade relies on. */
const clusterVersionOf030 = 7;
/** What 0.2.0 accepts. */
const accepted = { clusterVersion: 6, rowFormat: 10 } as const;

/** What 0.4.0 accepts. */
const inspectedClusterVersion = 8;

/** Those CLIs are known by a timeout and their user agent. Any other request gets `parts` itself. */
export function forReleasedCli(
  parts: BodyParts,
  headers: IncomingHttpHeaders,
  clusterVersion: number,
): BodyParts {
  const start = "keyhold-timeout-ms" in headers && startFor(headers["user-agent"], clusterVersion);
  if (!start) return parts;

  const hash = createHash("sha256");
  let lines = 0;
  const rewrite = (line: string): string => {
    if (line.startsWith('{"kind":"end"')) return endLine({ lines, sha256: hash.digest("hex") });
    const texts = lines === 0 ? start(JSON.parse(line) as SnapshotHead) : [line];
    for (const text of texts) hash.update(text);
    lines += texts.length;
    return texts.join("");
  };
  return {
    next() {
      const part = parts.next();
      return part.ok && part.value !== null ? ok(part.value.replace(/[^\n]*\n/g, rewrite)) : part;
    },
    close: () => parts.close(),
  };
}

function startFor(
  agent: string | undefined,
  clusterVersion: number,
): typeof acceptedStart | undefined {
  if (agent === undefined && clusterVersion > clusterVersionOf030) return acceptedStart;
  return agent === "keyhold" && clusterVersion > inspectedClusterVersion
    ? inspectedStart
    : undefined;
}

/** 0.4.0 may restore a file of keys, because their form has not changed since. */
function inspectedStart(head: SnapshotHead): readonly string[] {
  const actualClusterVersion = head.clusterVersion;
  const first = lineOf({ ...head, clusterVersion: inspectedClusterVersion, actualClusterVersion });
  return head.rowFormat === undefined
    ? [first]
    : [first, lineOf({ kind: "row", table: laterReleaseTable, key: "", row: "" })];
}

function acceptedStart(head: SnapshotHead): readonly string[] {
  const { clusterVersion, rowFormat } = head;
  const actual = rowFormat === undefined ? { clusterVersion } : { clusterVersion, rowFormat };
  const first = lineOf({ ...head, ...accepted, actual });
  // The CLI of 0.1.0 saves only keys, and rejects a row.
  return rowFormat === undefined
    ? [first]
    : [first, lineOf({ kind: "row", table: newerReleaseTable, key: "", row: "" })];
}
