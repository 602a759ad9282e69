import type {
  Entry,
  HardState,
  LogReader,
  Membership,
  Payload,
  Role,
} from "../../../src/core/raft/types.ts";
import type { Report } from "../checks/finding.ts";
import { hashValue } from "./state-hash.ts";

/** A node as the checks see it. `disk` is also available while the process is down. */
export interface NodeView {
  readonly index: number;
  readonly id: string;
  readonly alive: boolean;
  /** The Raft fields are valid only while the process is alive. */
  readonly term: number;
  readonly role: Role;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** Includes entries that are not durable yet. */
  readonly lastIndex: number;
  /** The membership in effect. */
  readonly membership: Membership;
  /** All memberships in the log, with the one in effect last. */
  readonly memberships: readonly Membership[];
  termAt(index: number): number | undefined;
  /** `bare` reads the log without injected corruption. */
  readonly disk: {
    readonly bare: LogReader;
    readonly hardState: HardState;
    readonly stateHash: number;
  };
}

export type InvariantWorld = {
  readonly nodes: readonly NodeView[];
  readonly numberOf: (nodeId: string) => number;
  /** A finding ends the run. */
  readonly report: Report;
  readonly nowMs: () => number;
};

export function sameEntry(a: Entry, b: Entry): boolean {
  return (
    a.index === b.index &&
    a.term === b.term &&
    a.clusterTimeMs === b.clusterTimeMs &&
    a.wallTimeMs === b.wallTimeMs &&
    samePayload(a.payload, b.payload)
  );
}

function samePayload(a: Payload, b: Payload): boolean {
  return a === b || (a.kind === b.kind && hashValue(1, a) === hashValue(1, b));
}
