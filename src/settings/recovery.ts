/** The settings that tell empty or stranded nodes how to found a cluster in place of a lost one. */
import { options } from "./options.ts";
import type { NodeSettings } from "./settings.ts";

const names = ["restoreFrom", "recoverStore", "abandonStore", "takeOverFrom"] as const;

/** The variables of those that are set. */
export function recoverySettingsOf(settings: NodeSettings): readonly string[] {
  return names.filter((name) => settings[name] !== "").map((name) => options[name].env);
}
