import { createHash } from "node:crypto";
import type { TableReader } from "../../../src/core/machine/state/tables.ts";
import { type Entry, type Membership, toNodeId } from "../../../src/core/raft/types.ts";
import { firstSlice, hashSlice } from "../../../src/core/service/cluster/state-hash.ts";

/** A log from index 1, with what a release made of it. */
export type RecordedLog = {
  readonly name: string;
  /** The version under which the workload ran. The log may then raise it. */
  readonly clusterVersion: number;
  readonly parts: readonly LogPart[];
};

export type LogPart = {
  /** Their commands are encoded. */
  readonly entries: readonly Entry[];
  /** For each entry, the JSON of its outcome, or of the outcomes of its batch. */
  readonly outcomes: readonly string[];
  /** The state after the last entry. */
  readonly hash: string;
};

export function membershipOf(apiUrl: string): Membership {
  const lists = { votersOutgoing: [], learners: [], learnersNext: [], removed: [] };
  const addresses = { n1: { peerUrl: "http://n1:7101", apiUrl } };
  return { ...lists, voters: [toNodeId("n1")], addresses };
}

export const initialState = { storeId: "recorded", membership: membershipOf("http://n1:7001") };

export function outcomeText({ outcome, outcomes }): string {
  return JSON.stringify(outcomes ?? outcome ?? null);
}

/** Covers the hashes of a whole pass of the comparison that replicas make. */
export function hashOf(tables: TableReader): string {
  const digest = createHash("sha256");
  for (let start = firstSlice; start !== null;) {
    const { hash, next } = hashSlice(tables, start);
    digest.update(hash);
    start = next;
  }
  return digest.digest("base64url").slice(0, 12);
}
