/** A key that a rollback or a promotion does not change. An excluded one may be a prefix. */
export type LeftOut = {
  readonly key: string;
  readonly reason: "excluded" | "purged" | "compacted" | "pending";
  /** The pending change request, if the caller may see it. */
  readonly requestId?: number;
};

/** An error that the SDK returned. */
export type Failure = { readonly code: string; readonly detail: string; readonly subcode?: string };

export function whyLeftOut({ reason, requestId }: LeftOut): string {
  switch (reason) {
    case "excluded":
      return "you excluded it";
    case "purged":
      return "its earlier value was purged";
    case "compacted":
      return "its history does not reach back that far";
    case "pending":
      return `${requestId === undefined ? "another change request" : `change request ${requestId}`} is pending for it`;
  }
}

/** Whether a key was left out that the user did not choose. */
export function isPartial(leftOut: readonly LeftOut[]): boolean {
  return leftOut.some(({ reason }) => reason !== "excluded");
}
