import { sized } from "../../kit/size.ts";
import {
  committedWithoutN3,
  elected,
  itHolds,
  n2Diverged,
  oneEntryPerMessage,
  stuckInQuarantine,
} from "./scenarios.ts";

/** For the scenarios with the most states. */
const itHoldsAtFullSize = sized<typeof itHolds>(() => undefined, itHolds);

itHoldsAtFullSize("while commit notices overtake two entries", {
  start: elected,
  events: [
    ["n1", "appends"],
    ["n1", "appends"],
  ],
  reaches: ["commit learned from a notice"],
});

itHolds("while a new leader replaces an uncommitted entry", {
  start: [...elected, ["n1", "appends", ""]],
  events: [
    ["n2", "times out"],
    ["n2", "sends heartbeats"],
  ],
  reaches: ["commit learned from a notice", "leader elected"],
});

itHoldsAtFullSize("when a log is lost and a node without its entry campaigns", {
  start: committedWithoutN3,
  options: oneEntryPerMessage,
  events: [
    ["n2", "loses its log"],
    ["n1", "sends heartbeats"],
    ["n3", "times out"],
  ],
  reaches: ["quarantine entered", "quarantine left", "leader elected"],
});

itHolds("when a quarantined node with a slow disk restarts", {
  start: committedWithoutN3,
  options: oneEntryPerMessage,
  events: [
    ["n2", "loses its log"],
    ["n1", "sends heartbeats"],
    ["n2", "restarts"],
  ],
  slowDisks: ["n2"],
  reaches: ["quarantine entered", "quarantine left"],
});

itHolds("when a quarantined node forces an election", {
  start: stuckInQuarantine,
  events: [
    ["n1", "times out"],
    ["n2", "sends heartbeats"],
    ["n3", "times out"],
  ],
  reaches: ["election forced from quarantine", "quarantine left"],
});

itHolds("when a node with a slow disk restarts during its repair", {
  start: n2Diverged,
  events: [
    ["n1", "appends"],
    ["n1", "sends a snapshot"],
    ["n2", "restarts"],
  ],
  slowDisks: ["n2"],
  reaches: ["repair installed with later entries"],
});
