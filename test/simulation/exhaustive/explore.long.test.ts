import {
  committedWithoutN3,
  elected,
  itHolds,
  n2Diverged,
  oneEntryPerMessage,
} from "./scenarios.ts";

itHolds("when a log is lost during a write and an election", {
  start: elected,
  events: [
    ["n1", "appends"],
    ["n2", "loses its log"],
    ["n3", "times out"],
  ],
  reaches: [
    "quarantine entered",
    "quarantine left",
    "leader elected",
    "commit learned from a notice",
  ],
});

itHolds("when a log is lost during a write and a retransmission", {
  start: elected,
  events: [
    ["n1", "appends"],
    ["n2", "loses its log"],
    ["n1", "sends heartbeats"],
  ],
  reaches: ["quarantine entered", "quarantine left", "commit learned from a notice"],
});

itHolds("when the leader loses its log during a write", {
  start: elected,
  events: [
    ["n1", "appends"],
    ["n1", "loses its log"],
    ["n2", "times out"],
  ],
  reaches: ["quarantine entered", "quarantine left", "leader elected"],
});

itHolds("when a log is lost and the leader restarts before two elections", {
  start: [...committedWithoutN3, ["n2", "loses its log", ""], ["n1", "restarts", ""]],
  options: oneEntryPerMessage,
  events: [
    ["n1", "times out"],
    ["n3", "times out"],
  ],
  reaches: ["quarantine left", "leader elected"],
});

itHolds("when a node diverges during a write, and campaigns", {
  start: elected,
  events: [
    ["n1", "appends"],
    ["n2", "diverges"],
    ["n1", "sends a snapshot"],
    ["n2", "times out"],
  ],
  reaches: ["repair installed with later entries", "diverged node leads"],
});

itHolds("when the leader changes during a repair on a slow disk", {
  start: n2Diverged,
  events: [
    ["n1", "appends"],
    ["n1", "sends a snapshot"],
    ["n3", "times out"],
  ],
  slowDisks: ["n2"],
  reaches: ["repair installed with later entries", "leader elected"],
});

itHolds("when a repair overlaps two writes", {
  start: n2Diverged,
  events: [
    ["n1", "appends"],
    ["n1", "appends"],
    ["n1", "sends a snapshot"],
  ],
  reaches: ["repair installed with later entries", "commit learned from a notice"],
});
