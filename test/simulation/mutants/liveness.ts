import type { Mutant } from "./mutant.ts";

const file = "src/core/raft/liveness.ts";
const scenarios = "test/simulation/blocked-threads.test.ts";
const leaderRule =
  "if (progress.silentTicks * raft.options.tickMs < stallMsMax) progress.recentActive = true;";
const onLeader = (more: string) => [{ file, find: leaderRule, replace: `${leaderRule} ${more}` }];

export const livenessMutants: readonly Mutant[] = [
  {
    name: "signal-acknowledges-entries",
    why: "The leader commits entries that a stalled follower has not stored.",
    edits: onLeader("progress.matchIndex = progress.nextIndex - 1;"),
  },
  {
    name: "signal-confirms-read",
    why: "A deposed leader serves a stale read.",
    caughtBy: scenarios,
    edits: onLeader("progress.roundAcked = role.round;"),
  },
  {
    name: "signal-extends-lease",
    why: "The leader relies on a promise that no follower has made.",
    caughtBy: scenarios,
    edits: onLeader("role.lease.untilMs = raft.monotonicMs + raft.options.leasePromiseMs;"),
  },
  {
    name: "signals-hold-followers",
    why: "A leader without Raft streams keeps a connected majority from electing another.",
    caughtBy: scenarios,
    edits: [{ file, find: "&& raft.monotonicMs - leaderContactMs < stallMsMax", replace: "" }],
  },
  {
    name: "signals-hold-leader",
    why: "A leader that receives no responses never steps down, and its heartbeats prevent an election.",
    caughtBy: scenarios,
    edits: [{ file, find: leaderRule, replace: "progress.recentActive = true;" }],
  },
  {
    name: "signal-of-any-peer",
    why: "A stalled follower delays the replacement of a dead leader.",
    caughtBy: scenarios,
    edits: [{ file, find: "peer === leaderId &&", replace: "" }],
  },
  {
    name: "signals-ignored",
    why: "A blocked main thread costs the leader its term.",
    caughtBy: scenarios,
    edits: [
      { file: "src/core/raft/step.ts", find: "onPeerStalled(raft, input.peer);", replace: "" },
    ],
  },
];
