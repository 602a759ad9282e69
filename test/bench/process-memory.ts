/**
 * Samples a cluster's memory: each process's anonymous memory, which excludes the mapped file, and
 * the kernel's socket buffers (Linux).
 */
import { readFileSync } from "node:fs";
import { at } from "../../src/core/base/assert.ts";
import { call } from "../cluster/rest.ts";
import type { TestCluster } from "../kit/test-cluster.ts";
import type { TestNode } from "../kit/test-node.ts";

export const MIB = 1024 * 1024;
const sampleMs = 100;

/** One node's memory in MiB. */
export type MemoryUse = {
  readonly node: string;
  readonly before: number;
  readonly most: number;
  readonly after: number;
};

/** Each process's peak memory, and the number of term changes. */
export type ClusterUse = {
  readonly memoryMib: readonly MemoryUse[];
  /**
   * Peak kernel memory of all sockets on this machine, counting both ends of loopback connections.
   */
  readonly kernelSocketMibMost: number;
  readonly terms: number;
};

/** Measures the nodes while `work` runs. Uncollected garbage is included. */
export async function measureUse<Result>(
  cluster: TestCluster,
  work: () => Promise<Result>,
): Promise<{ readonly result: Result; readonly use: ClusterUse }> {
  const { nodes } = cluster;
  const termBefore = await termOf(nodes);
  const before = nodes.map(anonymousMib);
  const most = [...before];
  let kernelMost = 0;
  const timer = setInterval(() => {
    for (const [index, node] of nodes.entries())
      most[index] = Math.max(at(most, index), anonymousMib(node));
    kernelMost = Math.max(kernelMost, kernelSocketMib());
  }, sampleMs);
  try {
    const result = await work();
    const memoryMib = nodes.map((node, index) => ({
      node: node.id,
      before: Math.round(at(before, index)),
      most: Math.round(at(most, index)),
      after: Math.round(anonymousMib(node)),
    }));
    return {
      result,
      use: {
        memoryMib,
        kernelSocketMibMost: Math.round(kernelMost),
        terms: (await termOf(nodes)) - termBefore,
      },
    };
  } finally {
    clearInterval(timer);
  }
}

/** Memory of the process that is not backed by a file. */
export function anonymousMib(node: TestNode): number {
  return field(readFileSync(`/proc/${node.pid}/status`, "utf8"), /^RssAnon:\s+(\d+) kB$/m) / 1024;
}

function kernelSocketMib(): number {
  const pageBytes = 4096;
  return (
    (field(readFileSync("/proc/net/sockstat", "utf8"), /^TCP: .* mem (\d+)$/m) * pageBytes) / MIB
  );
}

function field(text: string, pattern: RegExp): number {
  return Number(pattern.exec(text)?.[1] ?? 0);
}

async function termOf(nodes: readonly TestNode[]): Promise<number> {
  const reply = await call(at(nodes, 0).apiUrl, { path: "/v1/cluster", timeoutMs: 10_000 });
  return Number(reply?.body["term"]);
}
