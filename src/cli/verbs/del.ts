/**
 * This file is `keyhold del`: deletes keys.
 */

import type { Command } from "commander";
import type { Guard } from "../../../openapi/client/index.ts";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { given, guard, revision } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";

type Flags = { readonly ifRevision?: number; readonly ifHeld?: Guard; readonly ignoreMissing?: true };

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<keys...>", "keys to delete, one after another")
    .option("--if-revision <number>", "delete only if the key is at this revision; requires a single key", revision)
    .option(
      "--if-held <lock@fence>",
      'delete only while the lock is held with this fencing token; under lock run, pass "$KEYHOLD_LOCK@$KEYHOLD_FENCE"',
      guard,
    )
    .option("--ignore-missing", "skip keys that do not exist")
    .addHelpText("after", examples("keyhold del app/theme", "keyhold del app/theme app/font --ignore-missing"))
    .action(
      onCluster<Flags, [readonly string[]]>(async ({ client, flags, print }, keys) => {
        const { ifRevision, ignoreMissing } = flags;
        if (ifRevision !== undefined && keys.length > 1)
          return fail("usage", `--if-revision requires a single key, but got ${keys.length}`);
        const expect = ifRevision === undefined ? undefined : { revision: ifRevision };
        for (const key of keys) {
          const deleted = await client.config.delete(key, given({ expect, guard: flags.ifHeld }));
          if (!deleted.ok && deleted.error.code === "key_not_found" && ignoreMissing === true) continue;
          if (!deleted.ok) return failWith(key, deleted.error);
          const at = deleted.value.revision;
          await print({ data: deleted.value, raw: String(at), people: `${key} deleted at revision ${at}` });
        }
        return "ok";
      }),
    );
}
