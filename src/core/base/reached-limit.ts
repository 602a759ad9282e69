/** A node that rejects a request at one of its limits is running, although it shows no status. */

/** It is empty if the error does not name the limit. */
export type ReachedLimit = { readonly name?: string; readonly max?: number };

/** The limit that an error response names. Undefined for any other response. */
export function limitIn(response: unknown): ReachedLimit | undefined {
  const { code, subcode, limit, max }: Readonly<Record<string, unknown>> = Object(response);
  // If only its last attempt gets no response, the SDK has the earlier code as the subcode.
  const cause = code === "unreachable" ? subcode : code;
  if (cause !== "overloaded" && cause !== "rate_limited") return undefined;
  return typeof limit === "string" && typeof max === "number" ? { name: limit, max } : {};
}

export function limitText(node: string, { name, max }: ReachedLimit): string {
  const limit = name === undefined ? "one of its limits" : `its limit ${name} (${max})`;
  return `${node} is running, but rejects requests at ${limit}`;
}
