/**
 * Upper limits for the numbers and memberships in peer messages. The numbers are far below
 * `Number.MAX_SAFE_INTEGER`, so arithmetic on a received one stays exact. A correct cluster never
 * reaches them: 2^48 is nine years at a million terms or entries per second, and nine thousand
 * years in milliseconds.
 */
import type { Membership } from "./types.ts";

/** The highest term. A node that reaches it stops campaigning. */
export const termMax = 2 ** 48;
/** No node campaigns or leads with a log this long. */
export const logIndexMax = 2 ** 48;
/**
 * The highest index accepted in a message. It exceeds `logIndexMax` because a leader that passes
 * that limit during a step still sends the entries that it appended.
 */
export const receivedIndexMax = 2 * logIndexMax;
/** Cluster time stops here: leaders keep stamping this value. */
export const clusterTimeMsMax = 2 ** 48;
/** The range of a `Date` in both directions, since an entry's wall time is displayed as a date. */
export const wallTimeMsMax = 8.64e15;
/**
 * The maximum cluster size, including learners. Each member costs the leader a stream and a copy of
 * every entry, and more voters make a cluster slower, not safer.
 */
export const membersMax = 15;
/** The limit for a membership received from a peer. Later versions may allow larger clusters. */
export const receivedMembersMax = 64;
/**
 * The limit for current and removed member IDs together. Every membership carries all removed IDs,
 * and this many 64-character IDs fill half of a 1 MiB message. A cluster that replaces one member a
 * day reaches the limit in 22 years.
 */
export const memberIdsMax = 8_192;
/** The maximum length of a peer or API URL. A host name has at most 253 characters. */
export const addressLengthMax = 320;
const addressPattern = /^[\x21-\x7e]*$/;

/** Returns why `membership` is invalid, or null. Every result of `membershipAfter` is valid. */
export function validateMembership(membership: Membership): string | null {
  const { voters, votersOutgoing, learners, learnersNext, removed } = membership;
  if (voters.length === 0) return "a membership without voters";
  const counts = { voters, votersOutgoing, learners, learnersNext };
  for (const [name, ids] of Object.entries(counts)) {
    if (ids.length > receivedMembersMax) return `${ids.length} ${name}`;
    if (new Set(ids).size !== ids.length) return `a node id twice among ${name}`;
  }
  if (removed.length > memberIdsMax) return `${removed.length} removed nodes`;
  if (new Set(removed).size !== removed.length) return "a node id twice among removed";
  const voting = new Set([...voters, ...votersOutgoing]);
  const twice = learners.find((id) => voting.has(id));
  if (twice !== undefined) return `${twice} both votes and learns`;
  const gone = new Set(removed);
  const back = [...voting, ...learners, ...learnersNext].find((id) => gone.has(id));
  if (back !== undefined) return `${back} is a member and removed`;
  for (const [id, { peerUrl, apiUrl }] of Object.entries(membership.addresses)) {
    // Addresses are sent in HTTP headers, and `entryBytes` counts one byte per character.
    if (!isAddress(peerUrl) || !isAddress(apiUrl))
      return `the address of ${id} is not plain ASCII of at most ${addressLengthMax}`;
  }
  return null;
}

function isAddress(url: string): boolean {
  return url.length <= addressLengthMax && addressPattern.test(url);
}
