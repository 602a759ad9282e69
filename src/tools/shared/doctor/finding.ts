/** The result of one check. `keyhold doctor -o json` prints these fields, so they are public. */
export type Finding = {
  /** `wrong` is an error. With any level but `ok`, `doctor` exits with a failure. */
  readonly level: "ok" | "warning" | "wrong";
  /**
   * Marks an `ok` finding that the operator should still act on. A healthy cluster can have notes
   * after a restore. As warnings, they would fail a script that restores and then runs `doctor`.
   */
  readonly isNote?: true;
  /** What the check found. */
  readonly what: string;
  /** What the operator should do. It is shown only if the finding `needsAction`. */
  readonly help: string;
};

export function needsAction({ level, isNote }: Finding): boolean {
  return level !== "ok" || isNote === true;
}
