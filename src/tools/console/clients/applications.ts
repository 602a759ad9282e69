import type { ConnectedClient } from "../../../../openapi/client/index.ts";
import { consoleName } from "../cluster.ts";

/** Open consoles, such as this one, watch keys but do not use them. */
export function isApplication({ name, state }: ConnectedClient): boolean {
  return name !== consoleName || state !== "unknown";
}
