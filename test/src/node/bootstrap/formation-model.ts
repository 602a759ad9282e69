/**
 * A model of cluster formation. Nodes crash, data directories are wiped or restored from old
 * copies, and responses are late, duplicated or lost. It runs any schedule, and throws if a safety
 * rule is violated.
 */

import { type NodeId, toNodeId } from "../../../../src/core/raft/types.ts";
import type {
  Formation,
  FormationPhase,
  FormationPlan,
} from "../../../../src/node/bootstrap/formation.ts";
import {
  beginFormation,
  clusterIdOf,
  clusterInfoResponseOf,
  decide,
  type FormationAction,
  lockedOn,
  sameSet,
  withoutResponse,
  withResponse,
} from "../../../../src/node/bootstrap/formation.ts";
import type { ClusterInfo, InstanceSet } from "../../../../src/node/transport/cluster-info.ts";

/** The functions under test. A mutant replaces one. */
export type Rules = {
  readonly decide: (formation: Formation) => FormationAction;
  readonly clusterInfoAnswerOf: (formation: Formation) => ClusterInfo;
};
export const realRules: Rules = { decide, clusterInfoAnswerOf: clusterInfoResponseOf };

export type Action =
  /** `who` queries `whom`, and the response is then in flight. */
  | { readonly kind: "ask" | "deliver" | "lose"; readonly who: number; readonly whom: number }
  | { readonly kind: "act" | "crash" | "wipe" | "restore"; readonly who: number };

/** One node id, with its current data directory and process. */
type Node = {
  readonly instanceId: string;
  readonly standing: FormationPhase;
  /** The set on which it has durably opened. */
  readonly open: InstanceSet | null;
  /** The data directory was restored from an old copy. */
  readonly copy: boolean;
  /**
   * The set on which the original ran Raft with another node. It may have voted there, which the
   * copy has forgotten.
   */
  readonly forgot: InstanceSet | null;
  readonly refused: string | null;
  /** Lost in a crash. */
  readonly responses: ReadonlyMap<NodeId, ClusterInfo>;
  readonly inFlight: ReadonlyMap<NodeId, ClusterInfo>;
};

/** `made` counts the data directories created so far. */
export type World = { readonly nodes: readonly Node[]; readonly made: number };

export function firstWorld(size: number): World {
  const nodes = Array.from({ length: size }, (_, index) => emptyFolder(`f${index}`));
  return { nodes, made: size };
}

/** Returns the same world if the action is not enabled. Throws SafetyViolation. */
export function step(world: World, action: Action, rules: Rules): World {
  const node = nodeAt(world, action.who);
  switch (action.kind) {
    case "ask": {
      const other = nodeAt(world, action.whom);
      if (action.who === action.whom || node.open !== null || !speaks(node) || !speaks(other))
        return world;
      const response = answerOf(world, action.whom, rules);
      return changed(world, action.who, {
        inFlight: new Map(node.inFlight).set(idAt(action.whom), response),
      });
    }
    case "deliver": {
      const response = node.inFlight.get(idAt(action.whom));
      // The response stays in flight, because a duplicate must be harmless.
      return response === undefined
        ? world
        : changed(world, action.who, afterResponse(world, action.who, action.whom, response));
    }
    case "lose": {
      const inFlight = new Map(node.inFlight);
      inFlight.delete(idAt(action.whom));
      const { responses } = withoutResponse(formationOf(world, action.who), idAt(action.whom));
      return changed(world, action.who, { inFlight, responses });
    }
    case "act":
      return node.open !== null || !speaks(node) ? world : act(world, action.who, rules);
    case "crash":
      return changed(world, action.who, {
        responses: new Map(),
        inFlight: new Map(),
        refused: null,
      });
    case "wipe": {
      const fresh = emptyFolder(`f${world.made}`);
      return { ...changed(world, action.who, fresh), made: world.made + 1 };
    }
    case "restore": {
      const promised =
        node.open !== null && world.nodes.some((other) => other !== node && other.open !== null);
      // The oldest possible copy, from before the node locked.
      return changed(world, action.who, {
        ...emptyFolder(node.instanceId),
        copy: true,
        forgot: promised ? node.open : node.forgot,
      });
    }
  }
}

/** Lets every node query and act until nothing changes. */
export function settle(world: World, rules: Rules): World {
  let settled = world;
  for (let round = 0; round < 2 * world.nodes.length + 4; round += 1) {
    for (const who of world.nodes.keys()) {
      for (const whom of world.nodes.keys()) {
        for (const kind of ["ask", "deliver"] as const)
          settled = step(settled, { kind, who, whom }, rules);
      }
      for (let acts = 0; acts < 3; acts += 1) settled = step(settled, { kind: "act", who }, rules);
    }
  }
  return settled;
}

export class SafetyViolation extends Error {
  override readonly name = "SafetyViolation";
}

/** A key that differs for any two distinguishable states. */
export function textOf({ nodes }: World): string {
  return nodes.map(nodeText).join(" ");
}

const nodeTexts = new WeakMap<Node, string>();

function nodeText(node: Node): string {
  const known = nodeTexts.get(node);
  if (known !== undefined) return known;
  const { instanceId, standing, open, copy, forgot, refused, responses, inFlight } = node;
  const answers = (map: Node["responses"]) =>
    [...map]
      .sort(byId)
      .map(([id, response]) => id + answerText(response))
      .join();
  const own = [
    instanceId,
    standing.kind === "new" ? "" : setText(standing.set),
    open !== null,
    copy,
    forgot === null ? "" : setText(forgot),
    refused !== null,
  ];
  const text = `${own.join()}|${answers(responses)}|${answers(inFlight)}`;
  nodeTexts.set(node, text);
  return text;
}

function answerText(response: ClusterInfo): string {
  if (response.kind === "established") return `e${setText(response.first)}`;
  return response.kind === "new"
    ? `n${response.instanceId}`
    : `l${response.instanceId}${setText(response.set)}`;
}

function setText(set: InstanceSet): string {
  return Object.keys(set)
    .sort()
    .map((id) => `.${set[id]}`)
    .join("");
}

function act(world: World, who: number, rules: Rules): World {
  const node = nodeAt(world, who);
  const order = rules.decide(formationOf(world, who));
  switch (order.kind) {
    case "wait":
      return world;
    case "lock":
      if (node.standing.kind === "locked") throw new SafetyViolation(`n${who} locks a second time`);
      return changed(world, who, {
        standing: lockedOn(formationOf(world, who), order.set).standing,
      });
    case "refuse":
      return changed(world, who, { refused: order.message });
    case "open":
      return opened(world, who, order.set);
  }
}

function opened(world: World, who: number, set: InstanceSet): World {
  const node = nodeAt(world, who);
  if (node.standing.kind !== "locked" || !sameSet(node.standing.set, set))
    throw new SafetyViolation(`n${who} opens without its lock`);
  if (set[idAt(who)] !== node.instanceId)
    throw new SafetyViolation(`n${who} opens on a set without its instance`);
  if (node.forgot !== null && sameSet(node.forgot, set))
    throw new SafetyViolation(
      `n${who} took part with others, and takes part again on an older copy`,
    );
  for (const [index, other] of world.nodes.entries()) {
    if (other.open !== null && !sameSet(other.open, set))
      throw new SafetyViolation(`n${who} and n${index} open two different sets`);
    // Every live instance in the set must be locked. Otherwise it could choose another set while
    // this node serves.
    if (set[idAt(index)] !== other.instanceId || other.copy) continue;
    if (other.standing.kind !== "locked")
      throw new SafetyViolation(`n${who} opens while n${index} is not locked`);
  }
  return changed(world, who, { open: set });
}

function answerOf(world: World, who: number, rules: Rules): ClusterInfo {
  const { open, instanceId } = nodeAt(world, who);
  if (open === null) return rules.clusterInfoAnswerOf(formationOf(world, who));
  const { members } = planOf(world.nodes.length, who, instanceId);
  const addresses = Object.fromEntries(members.map(({ id, ...address }) => [id, address]));
  const membership = {
    voters: [],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses,
    removed: [],
  };
  return {
    kind: "established",
    clusterId: clusterIdOf("c", open),
    membership,
    first: open,
    instances: open,
    removed: [],
  };
}

function formationOf({ nodes }: World, who: number): Formation {
  const node = nodes[who];
  if (node === undefined) throw new Error(`no node ${who}`);
  return {
    ...beginFormation(planOf(nodes.length, who, node.instanceId), node.standing),
    responses: node.responses,
  };
}

function afterResponse(
  world: World,
  who: number,
  whom: number,
  response: ClusterInfo,
): Partial<Node> {
  return { responses: withResponse(formationOf(world, who), idAt(whom), response).responses };
}

const allMembers = Array.from({ length: 9 }, (_, index) => ({
  id: toNodeId(`n${index}`),
  peerUrl: `p${index}`,
  apiUrl: `a${index}`,
}));

function planOf(size: number, who: number, instanceId: string): FormationPlan {
  const members = allMembers.slice(0, size);
  return { self: idAt(who), instanceId, clusterName: "c", members };
}

function emptyFolder(instanceId: string): Node {
  const nothing = { responses: new Map(), inFlight: new Map() };
  return {
    instanceId,
    standing: { kind: "new" },
    open: null,
    copy: false,
    forgot: null,
    refused: null,
    ...nothing,
  };
}

function changed(world: World, who: number, change: Partial<Node>): World {
  return {
    ...world,
    nodes: world.nodes.map((node, index) => (index === who ? { ...node, ...change } : node)),
  };
}

function nodeAt({ nodes }: World, who: number): Node {
  const node = nodes[who];
  if (node === undefined) throw new Error(`no node ${who}`);
  return node;
}

/** A rejected process has exited. */
function speaks(node: Node): boolean {
  return node.refused === null;
}

function idAt(index: number): NodeId {
  return allMembers[index].id;
}

function byId([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1;
}
