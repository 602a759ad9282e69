/**
 * A call waits only for others in its lane. These are in the order of their priority, each with its
 * limit on HTTP requests to one endpoint. Each request takes a connection. Two batches keep the
 * pipeline full: one is prepared while the other executes.
 */
export const requestsMax = {
  renewal: 2, // Must not wait behind slow writes.
  poll: 256, // Long polls.
  passing: 2, // Frees a lock, or takes one over.
  stale: 2, // Stale reads, which need no leader.
  ordinary: 2,
  alone: 64, // Needs an HTTP request of its own.
  following: 64, // The same, and follows a write in flight.
} as const;

export type Lane = keyof typeof requestsMax;
export const lanes = Object.keys(requestsMax) as readonly Lane[];

export function byLane<Value>(create: () => Value): Record<Lane, Value> {
  return Object.fromEntries(lanes.map((lane) => [lane, create()])) as Record<Lane, Value>;
}
