/**
 * Ends the ID of a member that registered itself: `web-2.i3f9a1c07`. The group is its role's mark.
 */
export const instanceSuffix = /\.([ir])[0-9a-f]{8}$/;

/** The ID of a founder, or of a member that an operator added, is its name. */
export function memberName(id: string): string {
  return id.replace(instanceSuffix, "");
}
