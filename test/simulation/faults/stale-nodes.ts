/**
 * Stale nodes claim a member's id: an empty data directory in place of a lost one, a restored
 * backup, or a second live copy. Each peer that has evidence must reject them, and they must not
 * cause the original to be rejected.
 *
 * A peer without evidence accepts a stale node, and Keyhold promises nothing about what follows.
 * Stale nodes therefore only connect. Their messages are dropped, and one that was accepted exits
 * after an election timeout.
 */
import type { PeerDecision } from "../../../src/node/transport/incarnation.ts";
import type { Report } from "../checks/finding.ts";
import { DataDirectory, type DirectoryImage, newInstanceId } from "../world/data-directory.ts";
import type { DiskModel } from "../world/disk-model.ts";
import type { NodeWorld } from "../world/node-world.ts";
import type { SimIncarnation } from "../world/peer-links.ts";
import type { RandomStream } from "../world/random.ts";
import { SimNode } from "../world/sim-node.ts";

/** The limit per run. The network model reserves links for this many extra machines. */
export const staleNodesMax = 4;
const backupsMax = 3;

export type StaleNodeWorld = {
  readonly nodes: readonly SimNode[];
  readonly nodeWorld: NodeWorld<SimNode>;
  readonly random: RandomStream;
  /** Restarts `node` without its `PEERS` file. */
  readonly forget: (node: SimNode) => void;
  readonly log: (line: string) => void;
  readonly report: Report;
};

type StaleNode = {
  readonly node: SimNode;
  readonly of: SimNode;
  readonly kind: "replacement" | "restored" | "clone" | "oldClone";
};

export class StaleNodes {
  readonly counts: Record<string, number> = {};
  readonly #world: StaleNodeWorld;
  readonly #all: StaleNode[] = [];
  readonly #backups: { readonly of: SimNode; readonly image: DirectoryImage }[] = [];

  constructor(world: StaleNodeWorld) {
    this.#world = world;
  }

  /** The stale nodes that have not been permanently rejected. */
  get runningStaleNodes(): readonly SimNode[] {
    return this.#all.filter(({ node }) => !node.gone).map(({ node }) => node);
  }

  /**
   * The running stale nodes that must still be rejected. A replacement queries the initial members,
   * and a copy dials the members that it knows. If none of those is left, it waits forever without
   * taking part, and Keyhold does not promise to reject it. Only a member with a record of the
   * original rejects a copy permanently.
   */
  get awaitingRejection(): readonly SimNode[] {
    const mustBeRejected = ({ node, of, kind }: StaleNode) =>
      !node.gone &&
      (kind === "replacement" ? this.#hasInitialMemberLeft(of) : this.#knowsLiving(node));
    return this.#all.filter(mustBeRejected).map(({ node }) => node);
  }

  /** The stale node with this machine index. Their indexes follow those of the cluster's nodes. */
  machine(index: number): SimNode | undefined {
    return this.#all.find(({ node }) => node.index === index)?.node;
  }

  /** The machine that listens at the address of `node`: the node itself, or its replacement. */
  listeningFor(node: SimNode): SimNode {
    if (!node.gone) return node;
    return (
      this.#all.findLast(
        ({ of, kind }) => of === node && (kind === "replacement" || kind === "restored"),
      )?.node ?? node
    );
  }

  isStaleNode(node: SimNode): boolean {
    return this.#all.some((one) => one.node === node);
  }

  backUp(node: SimNode): void {
    if (node.gone || node.directory.cluster === null) return;
    if (this.#backups.length >= backupsMax) this.#backups.shift();
    this.#backups.push({ of: node, image: node.directory.image() });
    this.#count("backups");
  }

  /** Starts a machine with an empty disk in place of the lost `node`. */
  replace(node: SimNode): void {
    const { nodeWorld } = this.#world;
    const instanceId = newInstanceId(node.id, nodeWorld.streams.directories);
    this.#add("replacement", node, (disk) => new DataDirectory(instanceId, disk, "replacement"));
  }

  /** Whether `node` has a backup that every peer must recognize as outdated. */
  canRestore(node: SimNode): boolean {
    return this.#oldBackup(node) !== undefined;
  }

  /** Starts a backup in place of the lost `node`. */
  restore(node: SimNode): void {
    const backup = this.#oldBackup(node);
    if (backup !== undefined)
      this.#add("restored", node, (disk) => DataDirectory.copyOf(backup, disk));
  }

  /** Starts a second process on an old or current copy of the data directory. */
  clone(node: SimNode): void {
    if (node.gone || node.process === null) return;
    const old = this.#world.random.chance(0.5) ? this.#oldBackup(node) : undefined;
    const image = old ?? node.directory.image();
    this.#add(old === undefined ? "clone" : "oldClone", node, (disk) =>
      DataDirectory.copyOf(image, disk),
    );
  }

  /**
   * A copy of the current directory looks like a restart to a peer that is not connected to the
   * original. It exits before that happens.
   */
  isUndetectable(run: SimIncarnation, by: SimNode): boolean {
    const staleNode = this.#staleNodeOf(run);
    if (staleNode?.kind !== "clone" || this.#world.nodeWorld.calls().isLinked(run, by))
      return false;
    if (!staleNode.node.gone) this.#count("clonesUnseen");
    staleNode.node.retire();
    return true;
  }

  onPeerDecision(by: SimNode, run: SimIncarnation, admission: PeerDecision): void {
    if (admission.kind === "refused") {
      this.#count(`refused.${admission.code}`);
      return;
    }
    const staleNode = this.#staleNodeOf(run);
    if (staleNode === undefined || this.isStaleNode(by)) return;
    const { node, of, kind } = staleNode;
    const isRegistered =
      kind === "replacement" && by.process?.service.instanceOf(of.id) !== undefined;
    if (kind === "clone" || isRegistered || by.directory.known.has(of.id))
      this.#world.report(
        "copies kept out",
        `${by.id} accepts a ${kind} of ${of.id} (${run.instanceId} start ${run.incarnationNumber})`,
      );
    this.#count("acceptedWithoutEvidence");
    const { scheduler, options } = this.#world.nodeWorld;
    scheduler.after(options.tickMs * options.electionTicks, () => node.retire());
  }

  #staleNodeOf({ index }: SimIncarnation): StaleNode | undefined {
    return this.#all.find(({ node }) => node.index === index);
  }

  #knowsLiving({ id, process }: SimNode): boolean {
    const isKnown = (other: SimNode) => process === null || process.service.isMember(other.id);
    return this.#world.nodes.some(
      (other) => other.id !== id && !other.gone && isKnown(other) && other.directory.known.has(id),
    );
  }

  #hasInitialMemberLeft(node: SimNode): boolean {
    const { nodes, nodeWorld } = this.#world;
    const isFirst = ({ id }: SimNode) => nodeWorld.firstMembers.some((member) => member.id === id);
    return !isFirst(node) || nodes.some((other) => other !== node && !other.gone && isFirst(other));
  }

  #oldBackup(node: SimNode): DirectoryImage | undefined {
    const others = this.#world.nodes.filter(
      (other) => other !== node && !other.gone && other.directory.cluster !== null,
    );
    const isOld = (image: DirectoryImage): boolean =>
      others.every(({ directory }) => {
        const known = directory.known.get(node.id);
        return (
          known !== undefined &&
          known.instanceId === image.instanceId &&
          !runsOf(image).includes(known.incarnationId)
        );
      });
    return this.#backups.find(({ of, image }) => of === node && isOld(image))?.image;
  }

  #add(
    kind: StaleNode["kind"],
    of: SimNode,
    directoryOf: (disk: DiskModel) => DataDirectory,
  ): void {
    const { nodes, nodeWorld, log, random } = this.#world;
    if (this.#all.length >= staleNodesMax) return;
    this.#count(`made.${kind}`);
    const index = nodes.length + this.#all.length;
    const node = new SimNode(index, of.id, nodeWorld, directoryOf);
    this.#all.push({ node, of, kind });
    log(
      `a ${kind} of ${of.id} is put in as ${index}: ${node.directory.instanceId} after ${node.directory.history.incarnations.length} runs`,
    );
    const startsInMs = random.magnitude(20, 2000);
    nodeWorld.scheduler.after(startsInMs, () => {
      if (!node.gone && !node.up) node.start();
    });
    if ((kind === "restored" || kind === "oldClone") && random.chance(0.7))
      this.#forget(of, startsInMs);
  }

  /**
   * Restarts one member without its `PEERS` file at about the time when a copy of `of` starts. It
   * then knows as little as a node that has just joined.
   */
  #forget(of: SimNode, inMs: number): void {
    const { nodes, nodeWorld, random } = this.#world;
    const others = nodes.filter((node) => node !== of && node.alive);
    if (others.length === 0) return;
    const forgetful = random.pick(others);
    nodeWorld.scheduler.after(inMs - random.between(0, 20), () => {
      if (forgetful.alive && nodeWorld.injectsFaults()) this.#world.forget(forgetful);
    });
  }

  #count(name: string): void {
    const key = `impostors.${name}`;
    this.counts[key] = (this.counts[key] ?? 0) + 1;
  }
}

function runsOf({ identity }: DirectoryImage): readonly string[] {
  return (identity?.history.incarnations ?? []).map(({ incarnationId }) => incarnationId);
}
