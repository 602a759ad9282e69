import { homedir, hostname } from "node:os";
import { messageOf } from "../../../core/base/assert.ts";
import type { Result } from "../../../core/base/result.ts";
import { reachabilityWarning } from "../../../node/settings/address-warnings.ts";
import { type OptionName, options } from "../../../node/settings/options.ts";
import type { SettingsError, SettingsSources } from "../../../node/settings/settings.ts";
import { loadSettings, type NodeSettings, readSettings } from "../../../node/settings/settings.ts";
import { readTextSync } from "../../../node/system/text-file.ts";
import { CommandError, fail } from "../terminal/command-error.ts";
import { say } from "../terminal/messages.ts";
import { writeLines } from "../terminal/output.ts";
import { environmentFrom } from "./environment-file.ts";

/** Loads a node's settings from the parsed flags, the environment and the settings file. */
export function settingsOf(flags: Record<string, unknown>): Result<NodeSettings, SettingsError> {
  return loadSettings(sourcesOf(flags, process.env));
}

/** Like `settingsOf`, for a command beside the node: `--config` may name its environment file. */
export function settingsOfService(
  flags: Record<string, unknown>,
): Result<NodeSettings, SettingsError> {
  return loadSettings(sourcesOfService(flags));
}

function sourcesOf(
  { config, ...flags }: Record<string, unknown>,
  env: NodeJS.ProcessEnv,
): SettingsSources {
  return {
    flags,
    env,
    configFile: typeof config === "string" ? config : undefined,
    readText: readTextSync,
    homeDirectory: homeDirectory(),
    hostName: hostname(),
  };
}

function sourcesOfService(flags: Record<string, unknown>): SettingsSources {
  const env = environmentFrom(flags["config"]);
  return env === undefined
    ? sourcesOf(flags, process.env)
    : sourcesOf({ ...flags, config: undefined }, env);
}

/** A container's user may have neither HOME nor an entry in /etc/passwd. */
function homeDirectory(): string | undefined {
  try {
    return homedir();
  } catch {
    return undefined;
  }
}

/** `keyhold config check`. It prints every error, and fails with the first. */
export async function checkSettings({
  settingsOnly,
  ...flags
}: Record<string, unknown>): Promise<void> {
  const sources = sourcesOfService(flags);
  const settings = settingsOnly ? loadWithoutFiles(sources) : loadSettings(sources);
  if (!settings.ok) fail(settings.error.exitCode, settings.error.message);

  const { errors, warnings } = settingsOnly
    ? { errors: [], warnings: [] }
    : await checkMachine(settings.value);
  if (errors.length === 0)
    writeLines([`ok: node ${settings.value.nodeId} ${planOf(settings.value)}`]);
  for (const warning of [
    ...settings.value.warnings,
    reachabilityWarning(settings.value),
    ...warnings,
  ])
    if (warning !== undefined) say(`keyhold: warning: ${warning}`);
  for (const error of errors) error.print();
  if (errors[0] !== undefined) throw errors[0];
}

/** Assumes that the files with the peer secret and with the cluster's size are valid. */
function loadWithoutFiles(sources: SettingsSources): Result<NodeSettings, SettingsError> {
  const given = readSettings(sources);
  if (!given.ok) return given;
  const { peerSecretFile } = given.value.values;
  const readText = (path: string) => (path === peerSecretFile ? "s".repeat(32) : "1");
  return loadSettings({ ...sources, readText });
}

/** Opens the node's files as a start does. */
async function checkMachine(
  settings: NodeSettings,
): Promise<{ readonly errors: readonly CommandError[]; readonly warnings: readonly string[] }> {
  const [{ openCertificates }, { openMasterKeys }, { readSuppliedToken }, { checkProviderFiles }] =
    await Promise.all([
      import("../../../server/certificates.ts"),
      import("../../../server/master-keys.ts"),
      import("../../../server/first-admin.ts"),
      import("../../../server/identity-provider.ts"),
    ]);
  const errors: CommandError[] = [];
  const warnings: string[] = [];
  const ignore = (): void => {};
  const warn = (_: object, message: string): void => void warnings.push(message);
  const logger = { debug: ignore, info: ignore, warn, error: warn };
  for (const read of [
    async () => (await openCertificates(settings, logger)).close(),
    async () => (await openMasterKeys(settings.encryptionKeyFile, logger)).close(),
    async () => void readSuppliedToken(settings),
    () => checkProviderFiles(settings, logger),
  ])
    await read().catch((error: unknown) =>
      errors.push(new CommandError("usage", messageOf(error))),
    );
  return { errors, warnings };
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

/**
 * `keyhold config print`. The output is a settings file. A secret that is set appears as null, which
 * a node rejects unless its environment has that secret.
 */
export function printSettings(flags: Record<string, unknown>): void {
  const settings = settingsOfService(flags);
  if (!settings.ok) fail(settings.error.exitCode, settings.error.message);
  for (const name of Object.keys(options) as OptionName[]) {
    const source = settings.value.optionSources[name];
    const value = source === "peerSecretFile" ? "" : settings.value[name];
    const isHidden = options[name].kind === "secret" && value !== "";
    const line = `${name}: ${JSON.stringify(isHidden ? null : value)}`;
    writeLines([`${line.padEnd(40)} # ${source}${isHidden ? " (set, and hidden)" : ""}`]);
  }
}
