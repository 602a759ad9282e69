import type { SettingsError } from "../settings/settings.ts";

/** This node must not take part in the cluster. A restart does not help. */
export class NotAdmitted extends Error {
  override readonly name = "NotAdmitted";
  readonly code = "notAdmitted";
}

/**
 * The settings contradict what the data directory has recorded. The exit code is that of an invalid
 * setting.
 */
export class SettingContradicted extends Error {
  override readonly name = "SettingContradicted";
  readonly code = "settingContradicted";
  readonly exitCode: SettingsError["exitCode"];

  constructor({ message, exitCode }: Pick<SettingsError, "message" | "exitCode">) {
    super(message);
    this.exitCode = exitCode;
  }
}
