/**
 * The security features that a whole cluster loses if one node lacks them: encryption at rest, and
 * the authentication of clients. The order is part of the log's format.
 */
export const protections = ["encryption", "authentication"] as const;

export type Protection = (typeof protections)[number];

/** The protections that are among `names`, each once and in their fixed order. */
export function protectionsIn(names: readonly unknown[]): readonly Protection[] {
  return protections.filter((protection) => names.includes(protection));
}
