/** Finds the stored values that applications have rejected. */
import type { ConnectedClient, KeyholdClient } from "../../../../openapi/client/index.ts";
import {
  distinctClients,
  type ListFailure,
  listClients,
  missingText,
  rejectionsByKey,
  rejectionText,
  someOf,
} from "./client-list.ts";
import type { Finding } from "./finding.ts";

type Reader = Pick<KeyholdClient, "cluster" | "config">;
/** Builds a `keyhold` command that is safe to paste. */
type CommandOf = (subcommand: string, keys: readonly string[], flags?: readonly string[]) => string;

/** One bad file can have hundreds of keys, which must not bury the other findings. */
const keysMax = 10;
const page = "docs/operations/troubleshooting.md#clients-reject-a-value";

/** Checks the keys that the caller may read. It reports nothing if no client reports. */
export async function clientFindings(
  client: Reader,
  commandOf: CommandOf,
): Promise<readonly Finding[]> {
  const list = await listClients(client, { prefix: "" });
  if (!list.ok) return unlistedFindings(list.error);
  const reporting = distinctClients(list.value).filter(({ state }) => state !== "unknown");
  const rejections = [...rejectionsByKey(reporting)];
  const findings = await Promise.all(
    rejections.slice(0, keysMax).map(
      async ([key, by]): Promise<Finding> => ({
        level: "warning",
        what: rejectionText(key, by),
        help:
          key === undefined
            ? `read the client's log, which has the cause; see ${page}`
            : await adviceOn(key, by, { client, commandOf }),
      }),
    ),
  );

  const more = rejections.length - keysMax;
  if (more > 0)
    findings.push({
      level: "warning",
      what: `more keys that clients reject: ${more}`,
      help: "run `keyhold clients`",
    });
  if (rejections.length === 0 && reporting.length > 0)
    findings.push(okFinding(`no client rejects a value (${reporting.length} checked)`));
  // A member that is down or old has a finding of its own.
  return [...findings, ...list.value.missing.map(missingText).map(okFinding)];
}

async function adviceOn(
  key: string,
  by: readonly ConnectedClient[],
  { client, commandOf }: { readonly client: Reader; readonly commandOf: CommandOf },
): Promise<string> {
  const rejections = by.flatMap(({ rejected }) => rejected.filter((one) => one.key === key));
  const references = [...new Set(rejections.flatMap((one) => one.references ?? []))];
  const fix = "the clients' logs say why. Write a valid value, or";
  const restore = (revision: string) =>
    `\`${commandOf("history", [key], ["--restore", revision])}\``;
  const choose = `${fix} find the last version that they accepted with \`${commandOf("history", [key])}\`, and restore it with ${restore("REVISION")}`;
  // The key itself may not have changed for years.
  if (references.length > 0)
    return `${choose}. Or do that for a key that this one refers to: ${someOf(references)}`;

  const stored = await client.config.get(key);
  if (!stored.ok) return choose;
  const { rollout, version, modRevision } = stored.value;
  if (rollout !== undefined)
    return `${fix} abort the rollout with \`${commandOf("rollout abort", [key])}\``;
  if (version === 1) return `${fix} delete the new key with \`${commandOf("del", [key])}\``;
  // A report does not say which version was valid. Always advising the previous one would alternate
  // between two invalid values.
  if (version > 2) return choose;
  return `${fix} restore the only earlier one with ${restore(String(modRevision - 1))}`;
}

function okFinding(what: string): Finding {
  return { level: "ok", what, help: "" };
}

function unlistedFindings({ code, detail }: ListFailure): readonly Finding[] {
  if (code === "permission_denied")
    return [okFinding("clients were not checked: that needs read:config")];
  if (code === "rate_limited")
    return [okFinding("clients were not checked: you have reached your rate limit")];
  // The cluster's own faults have their findings, and a gateway may lack this route.
  return [
    {
      level: "ok",
      isNote: true,
      what: `cannot check the clients: ${detail}`,
      help: "fix the other findings, and try `keyhold clients`",
    },
  ];
}
