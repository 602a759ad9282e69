import { client } from "../cluster.ts";
import { useResponse } from "../design/use-response.ts";

/** Whether the key holds a schema, a policy or a staged change. Such a key needs no approval and cannot have a rollout. */
export function isSystemKey(key: string): boolean {
  return /^_(schemas|policies|staged)\//.test(key);
}

/**
 * Says which policy requires approval for one of `keys`. The caller sees only the policies of prefixes that it may read in
 * full, so a write must still expect `approval_required`.
 */
export function useProtection(keys: readonly string[]): string | undefined {
  const policies = useResponse(() => client.config.policies.usage(), "");
  const found = (policies?.ok ? policies.value.items : []).find(
    ({ prefix, policy }) => policy.approvalRequired === true && keys.some((key) => key.startsWith(prefix) && !isSystemKey(key)),
  );
  return found && `Changes ${found.prefix === "" ? "to all keys" : `under ${found.prefix}`} need approval.`;
}
