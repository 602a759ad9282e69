import type { Mutant } from "./mutant.ts";

const caughtBy = "test/simulation/autopilot.slow.test.ts";
const discovery = "src/node/bootstrap/discovery.ts";
const autopilot = "src/core/service/cluster/autopilot.ts";
const permits = "src/core/service/cluster/stop-permits.ts";
const sequence = "src/server/stop-serving.ts";
const stopRuns = "test/simulation/stop.slow.test.ts";

export const membershipMutants: readonly Mutant[] = [
  {
    name: "silence-counts-as-empty",
    why: "Empty nodes found a second cluster while the survivor is unreachable.",
    caughtBy,
    edits: [{ file: discovery, find: "if (failures.length > 0) {", replace: "if (false) {" }],
  },
  {
    name: "majority-founds",
    why: "Two nodes that lost their disks found a second cluster while DNS omits the survivor.",
    caughtBy,
    edits: [
      {
        file: discovery,
        find: "names.length < clusterSize",
        replace: "2 * names.length < clusterSize",
      },
    ],
  },
  {
    name: "dead-voter-removed-early",
    why: "A dead voter is removed before its replacement is ready, so its return no longer restores the fault tolerance.",
    caughtBy,
    edits: [{ file: autopilot, find: "&& voters.length > clusterSize", replace: "" }],
  },
  {
    name: "any-learner-promoted",
    why: "A read replica, or a learner that an operator added, becomes a voter.",
    caughtBy,
    edits: [{ file: autopilot, find: 'wantedRole(id) === "voter"', replace: "true" }],
  },
  {
    name: "removal-goes-unnoticed",
    why: "A kept volume of a removed member waits forever instead of rejoining.",
    caughtBy,
    edits: [{ file: discovery, find: "removed.includes(node.nodeId)", replace: "false" }],
  },
  {
    name: "unregistered-learner-promoted",
    why: "A learner votes before its data directory is registered, so the loss of it goes unnoticed.",
    caughtBy: "test/simulation/promotion.test.ts",
    edits: [
      {
        file: "src/core/service/cluster/cluster-changes.ts",
        find: 'tables.get("nodes", learner) !== undefined',
        replace: "true",
      },
    ],
  },
  {
    name: "idle-disk-counts",
    why: "On an idle cluster, a voter whose disk hangs counts as caught up, and another voter stops.",
    caughtBy: "test/simulation/lagging-member.slow.test.ts",
    edits: [
      {
        file: "src/core/service/cluster/catch-up.ts",
        find: "driver.appendClockEntry()",
        replace: "status.commitIndex",
      },
    ],
  },
  {
    name: "stop-request-shuts-down",
    why: "Machines that expire together are taken for a shutdown, and all voters stop.",
    caughtBy: stopRuns,
    edits: [
      {
        file: autopilot,
        find: "shutdown !== undefined && isMember(shutdown)",
        replace: "(shutdown ?? stop) !== undefined",
      },
    ],
  },
  {
    name: "stopping-voter-counts",
    why: "Voters that ask at the same time each count on the others, and all stop.",
    caughtBy: stopRuns,
    edits: [{ file: permits, find: "&& !this.has(id, queriedAtMs)", replace: "" }],
  },
  {
    name: "new-leader-forgets-permits",
    why: "A new leader permits a second stop while the voter that its predecessor permitted still runs.",
    caughtBy: stopRuns,
    edits: [{ file: permits, find: "nowMs < this.#sinceMs + this.#permitMs", replace: "false" }],
  },
  {
    name: "waiting-leader-keeps-leading",
    why: "A leader with a stale cluster size removes no dead voter, and a scale-down never ends.",
    caughtBy: stopRuns,
    edits: [{ file: autopilot, find: "name === memberName(self)", replace: "false" }],
  },
  {
    name: "stop-outlasts-permit",
    why: "A node that still sends its clients away counts as healthy, and a second voter stops.",
    caughtBy: stopRuns,
    edits: [{ file: sequence, find: "service.beginStopping();", replace: "" }],
  },
  {
    name: "service-stops-before-watches",
    why: "The clients that a stopping node has not sent away yet get no more changes.",
    caughtBy: stopRuns,
    edits: [{ file: sequence, find: "await api.watchesEnded();", replace: "" }],
  },
];
