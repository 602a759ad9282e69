export type Finding = {
  readonly level: "ok" | "warning" | "wrong";
  /**
   * With the level `ok`: it needs action, but must not fail a released script that restores a
   * cluster and then runs `doctor`.
   */
  readonly isNote?: true;
  readonly what: string;
  readonly help: string;
};

export function needsAction({ level, isNote }: Finding): boolean {
  return level !== "ok" || isNote === true;
}
