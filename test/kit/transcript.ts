/**
 * Tests run in a shuffled order, so each sets up what it needs. A block whose tests are the steps of
 * one story declares that, and then runs in the order in which it is written, nested blocks too:
 *
 *   describe("a sequence of requests", transcript, () => { ... });
 *
 * The block as a whole still moves among its siblings.
 */
export const transcript = { shuffle: false } as const;
