import { unreachable } from "../../../src/core/base/assert.ts";
import type { ClusterView } from "../world/cluster-view.ts";
import type { SimNode } from "../world/sim-node.ts";
import type { Fault } from "./plan.ts";

type Act = Extract<
  Fault,
  { readonly kind: "wipe" | "forget" | "takeBack" | "backup" | "restore" | "clone" }
>;

/**
 * Injects data directory faults: replaced disks, restored backups and clones. It never destroys
 * more than the cluster must tolerate, and makes no copy that Keyhold does not promise to detect.
 */
export class DirectoryFaults {
  readonly counts = { wiped: 0, wipedAtFirst: 0, restored: 0, begunAnew: 0, peersFilesLost: 0 };
  readonly #cluster: ClusterView;
  readonly #log: (line: string) => void;
  /**
   * Initial members whose directory was lost after it had agreed to form the cluster. The others
   * may still form it with that directory's id.
   */
  readonly #lostWhenLocked = new Set<SimNode>();

  constructor(cluster: ClusterView, log: (line: string) => void) {
    this.#cluster = cluster;
    this.#log = log;
  }

  act(fault: Act): void {
    const { nodes, staleNodes } = this.#cluster;
    const node = fault.node >= 0 ? nodes[fault.node] : this.#cluster.leader();
    if (!node?.known || node.gone) return;
    switch (fault.kind) {
      case "wipe":
        this.#wipe(node);
        return;
      case "forget":
        this.forget(node);
        return;
      case "takeBack":
        this.#rollBack(node, fault);
        return;
      case "backup":
        staleNodes.backUp(node);
        return;
      case "restore":
        this.#restore(node);
        return;
      case "clone":
        staleNodes.clone(node);
        return;
      default:
        unreachable(fault);
    }
  }

  /** Restarts `node` without its `PEERS` file. */
  forget(node: SimNode): void {
    this.counts.peersFilesLost++;
    this.#log(`${node.id} loses its PEERS file`);
    node.crash({ downMs: this.#cluster.streams.directories.magnitude(1, 20) });
    node.directory.known = new Map();
  }

  /**
   * Recovers from a stuck formation, in which some initial members wait forever for a directory
   * that is lost. No node has served yet, so an operator follows the log's advice, deletes all data
   * directories and starts over.
   */
  beginAnew(): void {
    const first = this.#cluster.nodes.slice(0, this.#cluster.spareFrom);
    const instances = new Set(first.map(({ directory }) => directory.instanceId));
    const isStuck = first.some(
      ({ gone, directory: { standing } }) =>
        gone ||
        (standing.kind === "locked" &&
          Object.values(standing.set).some((one) => !instances.has(one))),
    );
    if (!isStuck || first.some(({ directory }) => directory.cluster !== null)) return;
    this.counts.begunAnew++;
    this.#lostWhenLocked.clear();
    this.#log("all folders are deleted, because some of them chose one that is gone");
    for (const node of first) node.replaceDirectory("second");
    for (const node of first) node.start();
  }

  /** Replaces a lost disk with an empty one. Before any node has served, no data is lost. */
  #wipe(node: SimNode): void {
    const { nodes, staleNodes, spareFrom } = this.#cluster;
    if (node.index < spareFrom && nodes.every(({ directory }) => directory.cluster === null)) {
      if (node.directory.standing.kind === "locked") {
        // A cluster that forms without a majority of its directories has lost its quorum, like any
        // other.
        if (2 * new Set([...this.#lostWhenLocked, node]).size >= spareFrom) return;
        this.#lostWhenLocked.add(node);
      }
      this.counts.wipedAtFirst++;
      this.#log(`the disk of ${node.id} is replaced before it served`);
      node.replaceDirectory("second");
      node.start();
      return;
    }
    if (!this.#cluster.operators.mayLose(node)) return;
    this.counts.wiped++;
    this.#log(`the disk of ${node.id} is lost`);
    node.retire();
    staleNodes.replace(node);
  }

  /**
   * Corrupts the newer of LMDB's two meta pages while the process is down, which rolls back the
   * last table transaction.
   */
  #rollBack(node: SimNode, { afterMs, downMs }: Extract<Act, { readonly kind: "takeBack" }>): void {
    const { disk } = node;
    disk.keepBefore();
    this.#cluster.scheduler.after(afterMs, () => {
      if (this.#cluster.calm || node.disk !== disk || !node.alive) return;
      node.crash({ downMs });
      if (disk.rollBackLast())
        this.#log(`the disk of ${node.id} takes back the last transaction of its tables`);
    });
  }

  /** Restores a machine from an old backup. */
  #restore(node: SimNode): void {
    const { staleNodes, operators } = this.#cluster;
    if (!staleNodes.canRestore(node) || !operators.mayLose(node)) return;
    this.counts.restored++;
    this.#log(`${node.id} is put back to a backup`);
    node.retire();
    staleNodes.restore(node);
  }
}
