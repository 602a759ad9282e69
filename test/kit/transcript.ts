/**
 * `make test-shuffled` runs tests in a random order, so each sets up what it needs. A block whose
 * tests are the steps of one story declares that, and then keeps its order, nested blocks too:
 *
 *   describe("a sequence of requests", transcript, () => { ... });
 *
 * The block as a whole still moves among its siblings.
 */
export const transcript = { shuffle: false } as const;
