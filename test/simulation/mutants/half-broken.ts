import type { Mutant } from "./mutant.ts";

/** The witness (`clients/witness.ts`) must catch each of these. */
export const halfBrokenMutants: readonly Mutant[] = [
  {
    name: "cut-off-node-stays-current",
    why: "A client of a node that is cut off from its peers reports old values as live.",
    edits: [
      {
        file: "src/core/service/watches/freshness.ts",
        find: "return this.#asOfMs + this.#staleMs - nowMs;",
        replace: "return this.#staleMs;",
      },
    ],
  },
  {
    name: "silent-node-stays-live",
    why: "A client of a silent node reports old values as live.",
    edits: [
      {
        file: "openapi/client/watches/session.ts",
        find: "this.#options.onLapse(); this.#leaveIfGone();",
        replace: "",
      },
      {
        file: "openapi/client/watches/session.ts",
        find: "(mayStay || !isOverdue)",
        replace: "true",
      },
    ],
  },
  {
    name: "move-forgets-how-current",
    why: "A watch that moves to a node that then goes silent stays live beyond its bound.",
    caughtBy: "test/simulation/watch-moves.test.ts",
    edits: [
      {
        file: "openapi/client/watches/watch.ts",
        find: "ending.successor.takeOverFrom(session);",
        replace: "",
      },
    ],
  },
  {
    name: "late-renewal-discarded",
    why: "A holder loses its lock although every renewal is committed within half of the TTL.",
    edits: [
      {
        file: "openapi/client/locks/renewer.ts",
        find: "isSuperseded = true;",
        replace: "isSuperseded = true; call.abort();",
      },
    ],
  },
  {
    name: "large-writes-unlimited",
    why: "Renewals wait behind other clients' large values until the lock is lost.",
    edits: [
      {
        file: "src/core/service/writes/write-window.ts",
        find: "this.#large = new Semaphore({ weight: { max: bytesMax } });",
        replace: "this.#large = new Semaphore({ weight: { max: 1000 * bytesMax } });",
      },
    ],
  },
];
