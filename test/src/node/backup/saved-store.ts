import { writeSnapshot } from "../../../../src/node/backup/snapshot-writer.ts";
import { MachineFixture } from "../../core/machine/machine-fixture.ts";

export const noS3 = {
  endpoint: "",
  region: "",
  accessKeyId: "",
  secretAccessKey: "",
  sessionToken: "",
};

/** An empty store. */
export function newStore(storeId = "old", addresses = {}): MachineFixture {
  const machine = new MachineFixture();
  const membership = {
    voters: ["n1"],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses,
    removed: [],
  };
  machine.initialize({ storeId, membership });
  return machine;
}

export function snapshotOf(machine: MachineFixture): string[] {
  return [...writeSnapshot(machine.tables, { clusterId: "c", nodeId: "n1" })];
}
