import { anyone } from "../../../src/core/machine/caller.ts";
import type { Query } from "../../../src/core/machine/query.ts";
import type { Revision } from "../../../src/core/machine/types.ts";
import type { KeyholdService } from "../../../src/core/service/service.ts";
import type { Workload } from "./workload.ts";

const timeoutMs = 1000;

/** Checks that no node returns `secret`, which was written at `revision` and has been purged. */
export function probePurged(
  { port, report }: Pick<Workload, "port" | "report">,
  { key, secret, revision }: { key: string; secret: string; revision: Revision },
): void {
  const page = { limit: 100, bytesMax: 100_000 };
  const queries: readonly Query[] = [
    { kind: "config", key, revision },
    { kind: "configVersion", key, revision },
    { kind: "configHistory", key, before: null, ...page },
    { kind: "configList", prefix: key, after: null, revision, ...page },
  ];
  const options = {
    caller: anyone,
    consistency: "linearizable",
    minRevision: null,
    timeoutMs,
  } as const;
  for (let index = 0; index < port.nodeCount; index++) {
    const node = port.machineAt(index);
    if (node?.alive !== true) continue;
    for (const query of queries)
      node.later(0, () =>
        node.call(
          { what: "a read", withinMs: timeoutMs },
          (service) => service.read(query, options),
          (result) => {
            // A linearizable read has succeeded, so this node has applied the purge.
            const service = node.process?.service;
            if (result.ok && service && holds(watched(service, key, revision), secret))
              report("purges", `${node.id} returns the purged ${secret} to a watch`);
            if (holds(result, secret))
              report("purges", `${node.id} returns the purged ${secret} for ${query.kind}`);
          },
        ),
      );
  }
}

function watched(service: Pick<KeyholdService, "openWatch">, key: string, from: Revision): unknown {
  const targets = [{ kind: "config", key }] as const;
  const watch = service.openWatch({ caller: anyone, targets, from, onReady: () => undefined });
  if (!watch.ok) return undefined;
  const read = watch.value.next({ batchesMax: 100, bytesMax: 100_000 });
  watch.value.close();
  return read;
}

function holds(item: unknown, text: string): boolean {
  if (item instanceof Uint8Array) return Buffer.from(item).toString() === text;
  return (
    typeof item === "object" && item !== null && Object.values(item).some((one) => holds(one, text))
  );
}
