import type { Result } from "../../../core/base/result.ts";

type Failure = { readonly code: string; readonly errors?: readonly { readonly path: string }[] };

/**
 * Writes with `expect` for the role or the principal that the caller has just read, or has found
 * missing. A cluster below version 15 cannot compare. Administrators must be able to change access
 * during an upgrade too, so there the write relies on that read alone.
 */
export async function ifUnchanged<Items, Written extends Result<unknown, Failure>>(
  current: Items | undefined,
  write: (options: { readonly expect?: Items | "absent" }) => Promise<Written>,
): Promise<Written> {
  const written = await write({ expect: current ?? "absent" });
  const cannotCompare =
    !written.ok && written.error.errors?.some(({ path }) => path === "body/expect") === true;
  return cannotCompare ? write({}) : written;
}
