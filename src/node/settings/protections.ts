import { type Protection, protections, protectionsIn } from "../../core/base/protections.ts";

/** An absent setting has its default. */
export type ProtectionSettings = {
  readonly encryptionKeyFile?: string;
  readonly auth?: "off" | "required";
  readonly turnOff?: string;
};

/** The protections that a node with these settings has. */
export function protectionsOf(settings: ProtectionSettings): readonly Protection[] {
  const has = {
    encryption: Boolean(settings.encryptionKeyFile),
    authentication: settings.auth === "required",
  };
  return protections.filter((protection) => has[protection]);
}

/** The protections that the operator deliberately runs this node without. */
export function turnedOff({ turnOff = "" }: ProtectionSettings): readonly Protection[] {
  return protectionsIn(turnOff.split(",").map((name) => name.trim()));
}

/** The setting that turns each protection on, as an operator writes it. */
export const settingFor: Readonly<Record<Protection, string>> = {
  encryption: "KEYHOLD_ENCRYPTION_KEY_FILE",
  authentication: "KEYHOLD_AUTH=required",
};
