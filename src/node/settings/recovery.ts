/** The settings that tell empty or stranded nodes how to found a cluster in place of a lost one. */
import { options } from "./options.ts";
import type { NodeSettings } from "./settings.ts";

const names = ["restoreFrom", "recoverStore", "abandonStore", "takeOverFrom"] as const;

/** The variables of those that are set. */
export function recoverySettingsOf(settings: NodeSettings): readonly string[] {
  return names.filter((name) => settings[name] !== "").map((name) => options[name].env);
}

/** For a node with data. The id may be mistyped, or left from the recovery that made this store. */
export function otherStoreAdvice(
  { recoverStore }: Pick<NodeSettings, "recoverStore">,
  storeId: string,
): string | undefined {
  return recoverStore === "" || recoverStore === storeId
    ? undefined
    : `KEYHOLD_RECOVER_STORE names another store, and is ignored. This node has store ${storeId}`;
}
