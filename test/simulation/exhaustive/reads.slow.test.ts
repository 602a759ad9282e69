import { sized } from "../../kit/size.ts";
import { elected, itHolds } from "./scenarios.ts";

/** For the scenarios with the most states. */
const itHoldsAtFullSize = sized<typeof itHolds>(() => undefined, itHolds);
const confirmed = "read confirmed by its request";

itHolds("when a follower reads while another deposes the leader", {
  start: elected,
  events: [
    ["n3", "reads"],
    ["n2", "times out"],
  ],
  reaches: [confirmed, "read served", "leader elected"],
});

itHolds("when a follower reads from a new leader that does not know the last commit", {
  start: [...elected, ["n1", "appends", "n1 n2"], ["n2", "restarts", ""]],
  events: [
    ["n2", "times out"],
    ["n3", "reads"],
  ],
  // Otherwise the follower's first acknowledgement already commits.
  slowDisks: ["n2"],
  reaches: [confirmed, "read served", "leader elected"],
});

itHoldsAtFullSize("when a follower reads during a transfer", {
  start: elected,
  events: [
    ["n1", "transfers to n2"],
    ["n3", "reads"],
  ],
  reaches: [confirmed, "read served", "leader elected"],
});

itHoldsAtFullSize("when a follower reads after a power cut that may lose its vote", {
  start: elected,
  events: [
    ["n2", "times out"],
    ["n3", "restarts"],
    ["n1", "sends heartbeats"],
    ["n3", "reads"],
  ],
  slowDisks: ["n3"],
  reaches: [confirmed, "read served", "leader elected"],
});

itHoldsAtFullSize("when a follower reads while the leader removes itself", {
  start: elected,
  events: [
    ["n1", "removes n1"],
    ["n3", "reads"],
  ],
  reaches: [confirmed, "read served", "voters changed"],
});

itHolds("when a learner reads from a deposed leader", {
  start: [...elected, ["n2", "times out", "n2 n3"]],
  hasLearner: true,
  events: [
    ["n4", "reads"],
    ["n2", "sends heartbeats"],
  ],
  reaches: ["read served"],
});

itHolds("when a new voter reads from a leader that the old voters have deposed", {
  start: [...elected, ["n1", "replaces n3 by n4", "n1 n4"], ["n2", "times out", "n2 n3"]],
  hasLearner: true,
  events: [
    ["n4", "reads"],
    ["n2", "sends heartbeats"],
  ],
  reaches: ["read served"],
});

itHolds("when the leader reads while it is deposed", {
  start: elected,
  events: [
    ["n1", "reads"],
    ["n2", "times out"],
  ],
  reaches: ["read served", "leader elected"],
});

itHoldsAtFullSize("when a follower that has lost its log reads during an election", {
  start: [...elected, ["n3", "loses its log", ""]],
  events: [
    ["n1", "sends heartbeats"],
    ["n3", "reads"],
    ["n2", "times out"],
  ],
  reaches: [confirmed, "read served", "quarantine left", "leader elected"],
});
