import { clusterVersionSupported } from "../../../src/core/machine/versions.ts";
import { type SoftwareVersion, softwareVersion } from "../../../src/core/service/version-check.ts";
import type { ProtectionSettings } from "../../../src/node/settings/protections.ts";

/**
 * The release that is installed on a machine. An earlier release is today's code, which announces
 * and accepts only that release's cluster version.
 */
export class Release {
  /** What the next process runs with, if this machine differs from `RunOptions.protections`. */
  protections: ProtectionSettings | undefined;
  readonly #installs: { readonly atMs: number; readonly version: number }[];

  constructor(version = clusterVersionSupported) {
    this.#installs = [{ atMs: 0, version }];
  }

  /** What the next process runs. */
  get software(): SoftwareVersion {
    return { ...softwareVersion, supported: this.supportedAt(Number.POSITIVE_INFINITY) };
  }

  install(version: number, atMs: number): void {
    this.#installs.push({ atMs, version });
  }

  supportedAt(atMs: number): number {
    return this.#installs.findLast((install) => install.atMs <= atMs)?.version ?? 0;
  }
}
