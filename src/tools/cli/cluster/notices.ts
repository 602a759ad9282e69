/** Reports what a write keeps or leaves behind. Only a lost protection stops the write. */

import type { KeyholdClient } from "../../../../openapi/client/index.ts";
import { formatDuration } from "../../../core/base/units.ts";
import { lookup } from "../../shared/notices/common.ts";
import { type KeyLease, leaseNotices, readTimesLeft } from "../../shared/notices/leases.ts";
import {
  type CopiedKey,
  lostProtection,
  rulesLeftBehind,
} from "../../shared/notices/rules-left-behind.ts";
import { fail, must } from "../terminal/command-error.ts";
import { say } from "../terminal/messages.ts";

export async function sayKeptLeases(
  client: KeyholdClient,
  keys: readonly KeyLease[],
): Promise<void> {
  for (const line of leaseNotices(keys, await readTimesLeft(client, keys, formatDuration)))
    say(line);
}

/** For a write whose response does not name the lease. The caller may be unable to read the key. */
export async function sayIfOnLease(client: KeyholdClient, key: string): Promise<void> {
  // Unlike a get, this does not transfer the value.
  const read = await client.config.list({ prefix: key, keysOnly: true, limit: 1, ...lookup });
  if (read.ok)
    await sayKeptLeases(
      client,
      read.value.items.filter((item) => item.key === key),
    );
}

export async function sayRulesLeftBehind(
  client: KeyholdClient,
  copies: readonly CopiedKey[],
): Promise<void> {
  for (const line of await rulesLeftBehind(client, copies)) say(`Warning: ${line}`);
}

export async function rejectLostProtection(
  client: KeyholdClient,
  copies: readonly CopiedKey[],
  options: { readonly moves: boolean; readonly canExclude?: true },
): Promise<void> {
  const lost = must("reading the policies", await lostProtection(client, copies, options));
  const how = options.canExclude ? " with --exclude" : "";
  if (lost !== undefined) fail("usage", `nothing was written. ${lost}${how}`);
}

/** The node would accept these writes, because they name the revisions that they replace. */
export function failWeakening(weakened: readonly string[], alternative = ""): never {
  fail(
    "usage",
    `nothing was written: that would remove ${weakened.join(", ")}. To change or remove single rules, use \`keyhold policy update\`${alternative}`,
  );
}
