/**
 * The entry point for running Raft. Modules that do not run it import only `types.ts` (entries,
 * messages, inputs and effects) or a file of settings, limits or member IDs.
 */
export { membersOf } from "./members.ts";
export {
  createRaftNode,
  type MemberProgress,
  type RaftNode,
  type RaftStatus,
  type RaftView,
} from "./node.ts";
export type { RaftOptions } from "./options.ts";
export { isLagging } from "./progress.ts";
export { hasQuorum } from "./quorum.ts";
export { backgroundReadMark } from "./reads.ts";
