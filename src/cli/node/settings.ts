import { readFileSync } from "node:fs";
import { homedir, hostname } from "node:os";
import { messageOf } from "../../base/assert.ts";
import type { Result } from "../../base/result.ts";
import { reachabilityWarning } from "../../settings/address-warnings.ts";
import { type OptionName, options } from "../../settings/options.ts";
import type { SettingsError } from "../../settings/settings.ts";
import { loadSettings, type NodeSettings } from "../../settings/settings.ts";
import { fail, say } from "../terminal/messages.ts";
import { writeLines } from "../terminal/output.ts";
import { environmentFrom } from "./environment-file.ts";

/** Loads a node's settings from the parsed flags, the environment and the settings file. */
export function settingsOf(
  flags: Record<string, unknown>,
  env: NodeJS.ProcessEnv = process.env,
): Result<NodeSettings, SettingsError> {
  const { config, ...rest } = flags;
  return loadSettings({
    flags: rest,
    env,
    configFile: typeof config === "string" ? config : undefined,
    readText: (path) => readFileSync(path, "utf8"),
    readBytes: (path) => readFileSync(path),
    homeDirectory: homeDirectory(),
    hostName: hostname(),
  });
}

/** Like `settingsOf`, for a command beside the node: `--config` may name its environment file. */
export function settingsOfService(
  flags: Record<string, unknown>,
): Result<NodeSettings, SettingsError> {
  const env = environmentFrom(flags["config"]);
  return env === undefined ? settingsOf(flags) : settingsOf({ ...flags, config: undefined }, env);
}

/** A container's user may have neither HOME nor an entry in /etc/passwd. */
function homeDirectory(): string | undefined {
  try {
    return homedir();
  } catch {
    return undefined;
  }
}

/** `keyhold config check`. Returns the exit code. */
export async function checkSettings(flags: Record<string, unknown>): Promise<number> {
  const settings = settingsOfService(flags);
  if (settings.ok) {
    writeLines([`ok: node ${settings.value.nodeId} ${planOf(settings.value)}`]);
    for (const warning of [
      ...settings.value.warnings,
      reachabilityWarning(settings.value),
      ...(await fileWarnings(settings.value)),
    ])
      if (warning !== undefined) say(`keyhold: warning: ${warning}`);
    return 0;
  }
  fail("usage", settings.error.message);
  return settings.error.exitCode;
}

/**
 * These are not errors, because the settings may be checked on a machine that lacks the node's
 * files.
 */
async function fileWarnings(settings: NodeSettings): Promise<readonly string[]> {
  const [{ openCertificates }, { openMasterKeys }, { readSuppliedToken }] = await Promise.all([
    import("../../server/certificates.ts"),
    import("../../server/master-keys.ts"),
    import("../../server/first-admin.ts"),
  ]);
  const warnings: string[] = [];
  const ignore = (): void => {};
  const warn = (_: object, message: string): void => void warnings.push(message);
  const logger = { debug: ignore, info: ignore, warn, error: warn };
  for (const read of [
    async () => (await openCertificates(settings, logger)).close(),
    async () => (await openMasterKeys(settings.encryptionKeyFile, logger)).close(),
    async () => void readSuppliedToken(settings),
  ])
    await read().catch((error: unknown) =>
      warnings.push(`the node would not start on this machine: ${messageOf(error)}`),
    );
  return warnings;
}

function planOf({ members, clusterName, join, discovery }: NodeSettings): string {
  if (discovery !== undefined) {
    const { self, clusterSize, peerUrls } = discovery;
    return `at ${self.peerUrl} will form or join a cluster of ${clusterSize} voters with ${peerUrls.join(", ")}`;
  }
  return join === ""
    ? `in cluster ${JSON.stringify(clusterName)} (initial members: ${members.length})`
    : `will join the cluster at ${join}`;
}

/** `keyhold config print`. Secrets are shown only as set or not set. Returns the exit code. */
export async function printSettings(flags: Record<string, unknown>): Promise<number> {
  const settings = settingsOfService(flags);
  if (!settings.ok) return checkSettings(flags);
  for (const name of Object.keys(options) as OptionName[]) {
    const value = settings.value[name];
    const shown =
      options[name].kind === "secret" ? (value === "" ? "not set" : "set") : JSON.stringify(value);
    writeLines([`${`${name}: ${shown}`.padEnd(40)} # ${settings.value.optionSources[name]}`]);
  }
  return 0;
}
