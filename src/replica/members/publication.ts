/**
 * This file lets a node publish itself through its own driver.
 */
import { thisNode } from "../../machine/caller.ts";
import type { CommandBody } from "../../machine/command.ts";
import { SelfPublication } from "../../service/cluster/self-publication.ts";
import type { NodeEvents, NodeOptions } from "../../service/node.ts";
import { softwareVersion } from "../../service/version-check.ts";
import type { Driver } from "../driver.ts";
import type { Clock } from "../ports.ts";

/** Deadline of one publication; after it the node publishes again. */
const publicationMsMax = 5000;

/** The publication of a node; undefined when it has no instance to publish. */
export function publicationOf(
  options: NodeOptions,
  { driver, clock, events }: { readonly driver: Driver; readonly clock: Clock; readonly events: NodeEvents },
): SelfPublication | undefined {
  if (options.instanceId === null) return undefined;
  const { supported: version } = options.driver.software ?? softwareVersion;
  return new SelfPublication(
    { id: options.driver.raft.id, instanceId: options.instanceId, version, stateBytesMax: options.stateBytesMax },
    {
      tables: driver.tables,
      // The node's own command does not count at the gate of its clients.
      publish: (self) =>
        new Promise((resolve) => {
          const body: CommandBody = { kind: "memberHello", ...self };
          const deadlineMs = clock.monotonicMs() + publicationMsMax;
          driver.propose({ body, caller: thisNode, request: null, deadlineMs, settle: () => resolve() });
        }),
      onForeignInstance: events.onForeignInstance,
    },
  );
}
