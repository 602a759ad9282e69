import { unreachable } from "../../../src/base/assert.ts";
import type { ClusterView } from "../world/cluster-view.ts";
import type { SimNode } from "../world/sim-node.ts";
import type { Fault } from "./plan.ts";

type Act = Extract<Fault, { readonly kind: "wipe" | "forget" | "takeBack" | "backup" | "restore" | "clone" }>;

/**
 * Injects data directory faults: replaced disks, restored backups and clones. It never destroys more than the cluster must
 * tolerate, and makes no copy that Keyhold does not promise to detect.
 */
export class FolderKeepers {
  readonly counts = { wiped: 0, wipedAtFirst: 0, restored: 0, begunAnew: 0, peersFilesLost: 0 };
  readonly #cluster: ClusterView;
  readonly #tell: (line: string) => void;
  /**
   * Initial members whose directory was lost after it had agreed to form the cluster. The others may still form it with that
   * directory's id.
   */
  readonly #lostWhenLocked = new Set<SimNode>();

  constructor(cluster: ClusterView, tell: (line: string) => void) {
    this.#cluster = cluster;
    this.#tell = tell;
  }

  act(fault: Act): void {
    const { nodes, impostors } = this.#cluster;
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
        this.#takeBack(node, fault);
        return;
      case "backup":
        impostors.backUp(node);
        return;
      case "restore":
        this.#restore(node);
        return;
      case "clone":
        impostors.clone(node);
        return;
      default:
        unreachable(fault);
    }
  }

  /** Restarts `node` without its `PEERS` file. */
  forget(node: SimNode): void {
    this.counts.peersFilesLost++;
    this.#tell(`${node.id} loses its PEERS file`);
    node.crash({ downMs: this.#cluster.streams.folders.magnitude(1, 20) });
    node.folder.known = new Map();
  }

  /**
   * Recovers from a stuck formation, in which some initial members wait forever for a directory that is lost. No node has served
   * yet, so an operator follows the log's advice, deletes all data directories and starts over.
   */
  beginAnew(): void {
    const first = this.#cluster.nodes.slice(0, this.#cluster.spareFrom);
    const instances = new Set(first.map(({ folder }) => folder.instanceId));
    const isStuck = first.some(
      ({ gone, folder: { standing } }) =>
        gone || (standing.kind === "locked" && Object.values(standing.set).some((one) => !instances.has(one))),
    );
    if (!isStuck || first.some(({ folder }) => folder.cluster !== null)) return;
    this.counts.begunAnew++;
    this.#lostWhenLocked.clear();
    this.#tell("all folders are deleted, because some of them chose one that is gone");
    for (const node of first) node.replaceFolder("second");
    for (const node of first) node.start();
  }

  /** Replaces a lost disk with an empty one. Before any node has served, no data is lost. */
  #wipe(node: SimNode): void {
    const { nodes, impostors, spareFrom } = this.#cluster;
    if (node.index < spareFrom && nodes.every(({ folder }) => folder.cluster === null)) {
      if (node.folder.standing.kind === "locked") {
        // A cluster that forms without a majority of its directories has lost its quorum, like any other.
        if (2 * new Set([...this.#lostWhenLocked, node]).size >= spareFrom) return;
        this.#lostWhenLocked.add(node);
      }
      this.counts.wipedAtFirst++;
      this.#tell(`the disk of ${node.id} is replaced before it served`);
      node.replaceFolder("second");
      node.start();
      return;
    }
    if (!this.#cluster.operators.mayLose(node)) return;
    this.counts.wiped++;
    this.#tell(`the disk of ${node.id} is lost`);
    node.retire();
    impostors.replace(node);
  }

  /** Corrupts the newer of LMDB's two meta pages while the process is down, which rolls back the last table transaction. */
  #takeBack(node: SimNode, { afterMs, downMs }: Extract<Act, { readonly kind: "takeBack" }>): void {
    const { disk } = node;
    disk.keepBefore();
    this.#cluster.scheduler.after(afterMs, () => {
      if (this.#cluster.calm || node.disk !== disk || !node.alive) return;
      node.crash({ downMs });
      if (disk.takeBackLast()) this.#tell(`the disk of ${node.id} takes back the last transaction of its tables`);
    });
  }

  /** Restores a machine from an old backup. */
  #restore(node: SimNode): void {
    const { impostors, operators } = this.#cluster;
    if (!impostors.canRestore(node) || !operators.mayLose(node)) return;
    this.counts.restored++;
    this.#tell(`${node.id} is put back to a backup`);
    node.retire();
    impostors.restore(node);
  }
}
