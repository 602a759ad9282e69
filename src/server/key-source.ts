/** Keys or certificates that are polled for changes until `close`. `reload` reads them immediately. */
export type Reloadable = { readonly reload: () => Promise<void>; readonly close: () => void };

/** A certificate or key file prevents the start. As with an invalid setting, a restart does not help. */
export class UnusableKeys extends Error {
  override readonly name = "UnusableKeys";
  readonly code = "unusableKeys";
  readonly exitCode = 2;
}
