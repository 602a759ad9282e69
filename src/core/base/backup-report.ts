/** What nodes without a cluster tell each other about the backups that they can see. */
import type { Wait, WaitReason } from "./waiting.ts";

/** One location, as one node sees it. Until it responds, it has neither `names` nor an `error`. */
export type LocationReport = {
  readonly node: string;
  readonly url: string;
  /** Whether it is `KEYHOLD_RESTORE_FROM`, and not `KEYHOLD_BACKUP_TO`. */
  readonly isSource: boolean;
  /** The files that say which stores it has, and how far their backups reach. */
  readonly names?: readonly string[] | undefined;
  readonly error?: string | undefined;
};

export type BackupReport = {
  readonly locations: readonly LocationReport[];
  /** Why this node would not build the first state yet. Only the restoring founder's counts. */
  readonly blocker?: Wait | undefined;
};

/** Throws TypeError if the value has another shape. */
export function parseBackupReport(value: unknown): BackupReport {
  const { locations, blocker } = fieldsOf(value);
  return {
    locations: parseLocationReports(locations),
    blocker: blocker === undefined ? undefined : waitOf(blocker),
  };
}

/** Throws TypeError if the value has another shape. */
export function parseLocationReports(value: unknown): readonly LocationReport[] {
  return listOf(value)
    .map(fieldsOf)
    .map(({ node, url, isSource, names, error }) => ({
      node: textOf(node),
      url: textOf(url),
      isSource: isSource === true,
      names: names === undefined ? undefined : listOf(names).map(textOf),
      error: error === undefined ? undefined : textOf(error),
    }));
}

function waitOf(value: unknown): Wait {
  const { reason, detail, backup } = fieldsOf(value);
  // A later release may have other reasons. Each becomes the label of a metric.
  if (!/^[a-z_]+$/.test(textOf(reason))) throw new TypeError("not a reason");
  const wait = { reason: reason as WaitReason, detail: textOf(detail) };
  if (backup === undefined) return wait;

  const { location, storeId, revision } = fieldsOf(backup);
  if (typeof revision !== "number") throw new TypeError("not a revision");
  return { ...wait, backup: { location: textOf(location), storeId: textOf(storeId), revision } };
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  if (typeof value !== "object" || value === null) throw new TypeError("not an object");
  return value as Readonly<Record<string, unknown>>;
}

function listOf(value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw new TypeError("not a list");
  return value;
}

function textOf(value: unknown): string {
  if (typeof value !== "string") throw new TypeError("not a text");
  return value;
}
