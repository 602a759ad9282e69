import { isSystemKey, useProtection } from "../changes/protection.ts";
import { useDenial } from "../design/permitted.tsx";

/** Says why the caller cannot start a rollout of `key`. */
export function useStartDenial(key: string): string | undefined {
  const denial = useDenial([{ verb: "write", name: key }]);
  const protection = useProtection([key]);
  if (isSystemKey(key)) return "Schemas, policies and staged changes cannot have a rollout.";
  return protection === undefined ? denial : `${protection} A rollout cannot be approved, so edit the key to propose a value.`;
}
