import type { ApiServer } from "../../api/server.ts";
import type { Timers } from "../core/replica/ports.ts";
import type { KeyholdNode } from "../core/service/node.ts";
import { thisNode } from "../core/service/service.ts";

type Parts = {
  readonly service: KeyholdNode;
  readonly api: Pick<ApiServer, "close" | "watchesEnded">;
  readonly timers: Pick<Timers, "after">;
};

/** How long requests in flight may still run after the last watch has ended. */
const drainMs = 500;

/**
 * The part of a graceful shutdown that clients and peers see. The node takes part in Raft until it
 * has sent its clients away. Afterwards, the caller closes the transport and the storage.
 */
export async function stopServing({ service, api, timers }: Parts, graceMs: number): Promise<void> {
  service.beginStopping();
  const closed = api.close(graceMs);
  const { raft } = service.inside;
  const { currentTerm } = raft.status;
  await handOver(service, graceMs);
  await api.watchesEnded();
  // The node may have been elected while its clients left.
  if (raft.status.currentTerm !== currentTerm) await handOver(service, graceMs);

  // A long poll for a lock can last a minute. Stopping the service completes it with a response.
  await new Promise<void>((resolve) => {
    const cancel = timers.after(Math.min(drainMs, graceMs), resolve);
    void closed.then(cancel).then(resolve);
  });
  service.stop();
  await closed;
}

/**
 * Lets a successor take over at once. It gets an election timeout to catch up, and Raft abandons the
 * transfer after another.
 */
async function handOver(service: KeyholdNode, graceMs: number): Promise<void> {
  const { status, options } = service.inside.raft;
  if (status.role !== "leader") return;
  const timeoutMs = Math.min(
    2 * options.tickMs * options.electionTicks,
    Math.max(drainMs, graceMs),
  );
  await service.transferLeadership(null, { caller: thisNode, timeoutMs });
}
