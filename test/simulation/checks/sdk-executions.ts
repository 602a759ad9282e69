/**
 * Finds the calls of SDK programs in the committed log. A program and the log derive the same *mark*
 * from a call's arguments, so a call is also found if the SDK sends it with a wrong idempotency key.
 */
import type { CommandBody, Write } from "../../../src/core/machine/command.ts";
import { type CommittedFact, valueText } from "./committed-log.ts";

/** One execution of a call's command, or one grant to an acquire. */
export type Execution = {
  /** Its place in the log. */
  readonly position: number;
  /** False if the state machine rejected the command, or a condition was not met. */
  readonly isApplied: boolean;
  readonly revisions: readonly number[];
};

/** The executions of each mark, in log order. */
export type Executions = ReadonlyMap<string, readonly Execution[]>;

export function executionsIn(facts: readonly CommittedFact[]): Executions {
  const found = new Map<string, Execution[]>();
  const add = (mark: string, execution: Execution): void => {
    if (!found.get(mark)?.push(execution)) found.set(mark, [execution]);
  };
  for (const [position, { command, request, batches, renewed }] of facts.entries()) {
    for (const { revision, changes } of batches)
      for (const change of changes)
        if (change.kind === "lockGranted")
          add(`acquire ${change.name} ${change.owner}`, {
            position,
            isApplied: true,
            revisions: [revision],
          });
    for (const { leaseId } of renewed)
      add(`keepAlive ${leaseId}`, { position, isApplied: true, revisions: [] });
    if (!command) continue;
    // A program's request ids are its name, a hyphen and a number.
    const mark = markOf(command.body, request?.id.split("-")[0]);
    const revisions = batches.map(({ revision }) => revision);
    if (mark !== null) add(mark, { position, isApplied: command.isApplied, revisions });
  }
  return found;
}

/** A command whose arguments other clients may also send is marked with its program. */
function markOf(body: CommandBody, program: string | undefined): string | null {
  switch (body.kind) {
    case "configPut":
      return `put ${labelOf({ ...body, kind: "put" })}`;
    case "configAdd":
      return `add ${body.key} ${body.comment}`;
    case "configDelete":
      return `delete ${body.key} by ${program}`;
    case "configDeleteRange":
      return `deletePrefix ${body.prefix}`;
    case "transaction":
      return body.writes[0] === undefined ? null : `transact ${labelOf(body.writes[0])}`;
    case "reviewPropose":
      return `propose ${folderOf(body.changes[0]?.key)}`;
    case "reviewDecide":
      return `decide ${folderOf(body.changes[0]?.key)}`;
    case "configPurge":
      // A node first sends an empty one, which only checks the permissions.
      return body.versions.length === 0 ? null : `purge ${body.key}`;
    case "leaseGrant":
      return `grant ${body.owner}`;
    case "leaseRevoke":
      return `revoke ${body.leaseId} by ${program}`;
    case "lockRelease":
      return `release ${body.fence} by ${program}`;
    case "lockBreak":
      return `break ${body.reason}`;
    case "lockAsk":
      return `ask ${body.reason}`;
    case "jobPut":
      return `putJob ${body.name} by ${program}`;
    case "jobStart":
      return `startJob ${body.name} by ${program}`;
    case "jobFinish":
      return `finishJob ${body.name} by ${program}`;
    default:
      return null;
  }
}

/** The key, and the comment or else the start of the value. */
function labelOf(write: Write): string {
  if (write.kind === "delete") return write.key;
  return `${write.key} ${write.comment ?? valueText(write.value.subarray(0, 64))}`;
}

/** The segment before the last one. */
function folderOf(key = ""): string | undefined {
  return key.split("/").at(-2);
}

/** Groups `items` by key, and keeps their order. */
export function groupedBy<Item, Key>(
  items: readonly Item[],
  keyOf: (item: Item) => Key,
): ReadonlyMap<Key, readonly Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items)
    if (!groups.get(keyOf(item))?.push(item)) groups.set(keyOf(item), [item]);
  return groups;
}
