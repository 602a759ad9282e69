import { ok } from "../../base/result.ts";
import type { LogIndex } from "../../raft/types.ts";
import { all } from "../identity/permissions.ts";
import { tableNames } from "../state/tables.ts";
import type { CommandDefinition } from "./definition.ts";
import * as field from "./fields.ts";
import { movesNothing } from "./moved-bytes.ts";

/** The longest key that storage accepts. */
const rowKeyBytesMax = 1978;

const hashed = field.nullable<{ readonly index: LogIndex; readonly hash: string }>(
  field.record({ index: field.integer(), hash: field.digest }),
);

/**
 * Changes nothing. It marks the index at which every node hashes a slice of its state
 * (`service/cluster/state-check.ts`).
 */
export const stateCheck: CommandDefinition<"stateCheck"> = {
  tag: 30,
  fields: field.fields({
    member: field.nodeId,
    previous: hashed,
    slice: field.nullable(
      field.record({
        table: field.oneOf<string>(tableNames),
        below: field.textOrNull(1, rowKeyBytesMax),
      }),
    ),
  }),
  permissions: () => all("cluster", "manage"),
  sender: "member",
  movedBytes: movesNothing,
  apply: () => ok({ noted: true } as const),
};

/** Changes nothing. It tells all members one member's result of a state check. */
export const stateReport: CommandDefinition<"stateReport"> = {
  tag: 31,
  fields: field.fields({ member: field.nodeId, hashed }),
  permissions: () => all("cluster", "manage"),
  sender: "member",
  movedBytes: movesNothing,
  apply: () => ok({ noted: true } as const),
};
