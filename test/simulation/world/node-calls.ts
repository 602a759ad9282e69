/**
 * Requests from one simulated node's API to another's. Each uses its own connection through the
 * simulated network.
 */
import { responseBytesMax } from "../../../api/http/node-call.ts";
import type { CallNode, NodeCall, NodeCallError, NodeResponse } from "../../../api/ports.ts";
import { err, ok, type Result } from "../../../src/core/base/result.ts";
import { toNodeId } from "../../../src/core/raft/types.ts";
import type { CallsWorld } from "./cluster-calls.ts";
import type { SimNode } from "./sim-node.ts";

const delayMsMean = 2;
const responseLossRate = 0.05;

/**
 * Sends a request from `from` to `call.url`, whose host name is a node id. Settles within the
 * call's timeout.
 */
export function callNode(world: CallsWorld, from: SimNode, call: NodeCall): ReturnType<CallNode> {
  if (!URL.canParse(call.url)) return Promise.resolve(err({ wasSent: false }));
  const { scheduler, streams, isCalm } = world;
  const to = world.machineOf(toNodeId(new URL(call.url).hostname));
  const isCut = (): boolean =>
    world.network().isBlocked(from.index, to.index) ||
    world.network().isBlocked(to.index, from.index);
  return new Promise((resolve) => {
    let wasSent = false;
    const settle = (result: Result<NodeResponse, NodeCallError>): void => {
      scheduler.touched();
      resolve(result);
    };
    const hangUp = new AbortController();
    scheduler.after(from.clock.realMs(call.timeoutMs), () => {
      hangUp.abort();
      settle(err({ wasSent }));
    });
    const later = (run: () => void): void =>
      void scheduler.after(streams.net.exponential(delayMsMean), run);
    later(() => {
      // A partitioned connection times out. A machine without a process refuses the connection.
      if (isCut()) return;
      const { process } = to;
      if (process === null) return later(() => settle(err({ wasSent })));
      wasSent = true;
      const { method, headers, bytes, path } = call;
      const body = bytes.length === 0 ? {} : { body: Buffer.from(bytes) };
      const request = new Request(call.url + path, {
        method,
        headers,
        signal: hangUp.signal,
        ...body,
      });
      process.api
        .fetch(request)
        .then(async (response) => responseOf(response, await response.text()))
        .then(
          (result) => {
            if (isCut() || (!isCalm() && streams.net.chance(responseLossRate))) return;
            later(() => settle(isAcceptable(result) ? ok(result) : err({ wasSent })));
          },
          () => later(() => settle(err({ wasSent }))),
        );
    });
  });
}

/** As in production, a redirect or a response that is too large fails the call. */
function isAcceptable({ status, body }: NodeResponse): boolean {
  return (status < 300 || status >= 400) && Buffer.byteLength(body) <= responseBytesMax;
}

function responseOf({ status, headers }: Response, body: string): NodeResponse {
  const kept = ["Content-Type", "Retry-After"].flatMap((name) => {
    const value = headers.get(name);
    return value === null ? [] : [name, value];
  });
  return { status, headers: kept, body };
}
