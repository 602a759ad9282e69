import type { Mutant } from "./mutant.ts";

const file = "src/core/raft/reads.ts";
const search = "test/simulation/exhaustive/reads.slow.test.ts";
const quorum = "hasQuorum(membershipOf(raft), (id) => id === self || id === sender)";

function quorumOf(voters: string): string {
  const membership = `{ ...membershipOf(raft), voters: ${voters}, votersOutgoing: [] }`;
  return quorum.replace("membershipOf(raft)", membership);
}

/** Each drops one condition under which a ReadIndex request needs no heartbeat round. */
export const followerReadMutants: readonly Mutant[] = [
  {
    name: "read-confirmed-by-a-learner",
    why: "The other voters can elect a leader without the learner's knowledge.",
    caughtBy: search,
    edits: [
      {
        file,
        find: quorum,
        replace: `(${quorum} || membershipOf(raft).learners.includes(sender))`,
      },
    ],
  },
  {
    name: "read-confirmed-by-any-voter",
    why: "Two of five voters are no quorum.",
    edits: [{ file, find: quorum, replace: "membershipOf(raft).voters.includes(sender)" }],
  },
  {
    name: "read-confirmed-by-the-new-voters",
    why: "Old voters that lack the joint membership can elect a leader.",
    caughtBy: search,
    edits: [{ file, find: quorum, replace: quorumOf("membershipOf(raft).voters") }],
  },
  {
    name: "read-confirmed-before-own-commit",
    why: "The commit index is from an earlier term, and may miss an acknowledged write.",
    caughtBy: search,
    edits: [
      {
        file,
        find: "if (!hasCommittedInTerm(raft))",
        replace: "if (!hasCommittedInTerm(raft) && !isConfirmedBy(raft, leader, read.from))",
      },
    ],
  },
];
