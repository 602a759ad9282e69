/**
 * This file is the error for a file of certificates or keys that a node cannot start with.
 */

/** As a wrong setting it does not become right by starting again. */
export class UnusableKeys extends Error {
  override readonly name = "UnusableKeys";
  readonly code = "unusableKeys";
  readonly exitCode = 2;
}
