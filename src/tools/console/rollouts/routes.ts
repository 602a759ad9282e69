/** Whether a change to a rollout is written or proposed. */
import { isReserved } from "../../../core/machine/rule-keys.ts";
import { type Route, useRoute } from "../changes/protection.tsx";
import { useDenial } from "../design/permitted.tsx";
import type { Running } from "./running.tsx";

/** How the caller can start a rollout of `key`. */
export function useStartRoute(key: string): Route {
  const route = useRoute([{ key, after: { value: null, contentType: "application/json" } }]);
  const denial = "Schemas, policies and staged changes cannot have a rollout.";
  return isReserved(key) ? { ...route, denial } : route;
}

/** The approval or the override that started a rollout covers its promotion in the last step. */
export function isCovered({ rollout, review, override }: Running): boolean {
  return rollout.step === rollout.steps.length - 1 && (review ?? override) !== undefined;
}

/** How the caller can change a rollout. `isFree`: a writer needs no approval for this change. */
export function useRolloutRoute(item: Running, { isFree }: { readonly isFree: boolean }): Route {
  const { key, rollout } = item;
  const mayWrite = useDenial([{ verb: "write", name: key }]) === undefined;
  const after = { value: rollout.value, contentType: "application/json" };
  return useRoute(isFree && mayWrite ? [] : [{ key, after }]);
}
