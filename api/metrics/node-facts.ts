import { notReadyReasons } from "../../src/core/service/service.ts";
import type { NodeFacts } from "../contract/wire-format.ts";
import type { MetricSource } from "./registry.ts";

/** The gauges for what a node's status reports about its process. */
export function gaugesOfFacts({
  version,
  readiness,
  encryptionKeyId,
  disk,
}: NodeFacts): readonly MetricSource[] {
  return [
    { name: "keyhold_build_info", value: () => [{ labels: { version }, value: 1 }] },
    {
      name: "keyhold_not_ready",
      value() {
        const failing = readiness().flatMap((check) => (check.ok ? [] : check.reason));
        return notReadyReasons.map((reason) => ({
          labels: { reason },
          value: Number(failing.includes(reason)),
        }));
      },
    },
    {
      name: "keyhold_encryption_key_info",
      value: () => [{ labels: { key_id: encryptionKeyId() ?? "none" }, value: 1 }],
    },
    { name: "keyhold_disk_free_bytes", value: () => disk()?.freeBytes ?? [] },
    { name: "keyhold_disk_size_bytes", value: () => disk()?.totalBytes ?? [] },
  ];
}
