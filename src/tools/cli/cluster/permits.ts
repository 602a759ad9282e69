import type { KeyholdClient } from "../../../../openapi/client/index.ts";
import { ok, type Result } from "../../../core/base/result.ts";
import type { Permits } from "../../shared/changes/predict.ts";
import type { Failure } from "../terminal/failure.ts";

/** Reads what the caller may do with keys. */
export async function readPermits(client: KeyholdClient): Promise<Result<Permits, Failure>> {
  const self = await client.identity.whoami();
  if (!self.ok) return self;
  const { principal, grants } = self.value;
  return ok(
    (action, key) =>
      principal === null ||
      grants.some(
        ({ kind, verbs, exact, prefix = "" }) =>
          kind === "config" &&
          verbs.includes(action) &&
          (exact === undefined ? key.startsWith(prefix) : key === exact),
      ),
  );
}
