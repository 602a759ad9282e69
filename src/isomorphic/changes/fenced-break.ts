type Failure = { readonly code: string; readonly errors?: readonly { readonly path: string }[] };

/** Whether a break with a valid `fence` was rejected because some node is older than 0.7.0. */
export function lacksFencedBreak({ code, errors }: Failure): boolean {
  return code === "upgrade_in_progress" || errors?.[0]?.path === "query/fence";
}
