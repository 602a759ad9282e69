/**
 * A breadth-first search of every state that real Raft nodes can reach in a scenario.
 *
 * The network is the set of all packets ever sent. Each may arrive at any time, any number of times
 * or never, which covers reordering, duplication and loss. So more packets only allow more, and
 * two reductions lose no behaviour:
 *
 * - Of two states with the same nodes, remaining events and facts, one covers the other if its
 *   network includes the other's. Keys are exact, so no hash collision can hide a state.
 * - A delivery that changes no node and only adds responses is made at once.
 */
import { at } from "../../../src/core/base/assert.ts";
import type { RaftOptions } from "../../../src/core/raft/options.ts";
import { formatMessage } from "../../src/core/raft/format.ts";
import { Invariants } from "../checks/invariants.ts";
import type { NodeView } from "../world/node-view.ts";
import {
  type Action,
  type Event,
  firstMembership,
  ids,
  newReplica,
  type Packet,
  type Replica,
  Transition,
  viewOf,
} from "./replica.ts";

/** A bound on the messages that wait for a slow disk. Each duplicate adds one, without end. */
const waitingMessagesMax = 2;
/** The same for the reads that wait on a leader, and for the rounds that they start. */
const waitingReadsMax = 1;
const roundsMax = 2;

type NodeEvent = readonly [id: string, event: Event];

export type Scenario = {
  /** Leads to the first state. After each event, the nodes in `among` exchange all their messages. */
  readonly start: readonly (readonly [...NodeEvent, among: string])[];
  /** Each happens at most once, at any moment and in any order. */
  readonly events: readonly NodeEvent[];
  /** The nodes whose writes complete at any later moment. Other disks sync at once. */
  readonly slowDisks?: readonly string[];
  /** Adds n4 as a learner to the three voters. */
  readonly hasLearner?: boolean;
  readonly options?: Partial<RaftOptions>;
};

/** `reached` names the mechanisms that ran after the start. */
type Explored = { readonly states: number; readonly reached: readonly string[] };

type Node = {
  readonly number: number;
  readonly replica: Replica;
  readonly view: NodeView;
  readonly moves: Map<Action, Move>;
};
/** A transition, with its sets as bits. */
type Move = {
  readonly number: number;
  readonly action: Action;
  readonly transition: Transition;
  readonly node: Node;
  readonly sent: bigint;
  readonly facts: bigint;
};
type State = {
  readonly nodes: readonly Node[];
  readonly network: bigint;
  readonly facts: bigint;
  /** The highest commit index that any node has had. The facts determine it. */
  readonly committed: number;
  /** For each node, `committed` when its read began. */
  readonly readsFrom: readonly number[];
  /** One bit for each event that has happened. */
  readonly spent: number;
  readonly from?: { readonly state: State; readonly move: Move };
};

/** Numbers values by their content. */
class Numbering<Value> {
  readonly values: Value[] = [];
  readonly #numbers = new Map<string, number>();

  numberOf(content: unknown, create: (number: number) => Value): number {
    const key = JSON.stringify(content, (_, value) =>
      value instanceof Map ? [...value].sort() : value,
    );
    if (!this.#numbers.has(key))
      this.#numbers.set(key, this.values.push(create(this.values.length)) - 1);
    return this.#numbers.get(key) as number;
  }

  valuesOf(bits: bigint): Value[] {
    const digits = bits.toString(2);
    return this.values.filter((_, number) => digits[digits.length - 1 - number] === "1");
  }

  bitsOf(values: Iterable<Value>): bigint {
    return [...values].reduce(
      (bits, value) => bits | (1n << BigInt(this.numberOf(value, () => value))),
      0n,
    );
  }
}

/** Explores all of `scenario`. Throws at the first violation, with a shortest trace to it. */
export function explore(scenario: Scenario): Explored {
  try {
    return new Search(scenario).run({ isEager: true });
  } catch (error) {
    // The eager search is faster, but its paths have detours.
    new Search(scenario).run({ isEager: false });
    throw error;
  }
}

class Search {
  readonly #scenario: Scenario;
  readonly #nodes = new Numbering<Node>();
  readonly #packets = new Numbering<Packet>();
  readonly #facts = new Numbering<string>();
  readonly #checked = new Set<string>();
  readonly #reached = new Set<string>();
  #moves = 0;
  /** The moves that lead to the first state, once they are all made. Traces omit them. */
  #startMoves = 0;

  constructor(scenario: Scenario) {
    this.#scenario = scenario;
  }

  run({ isEager }: { readonly isEager: boolean }): Explored {
    const queue = [this.#start()];
    /** The networks that no other covers, by the rest of the state. */
    const networks = new Map<string, bigint[]>();
    const groupOf = (state: State) => `${keyOf(state)} ${state.spent}`;
    let states = 0;
    for (const state of queue) {
      if (isEager && networks.get(groupOf(state))?.includes(state.network) === false) continue;
      states++;
      for (let next of this.#successors(state)) {
        if (isEager) next = this.#withResponses(next);
        const { network } = next;
        const known = networks.get(groupOf(next)) ?? [];
        if (known.some((other) => (other & network) === network)) continue;
        networks.set(groupOf(next), [
          ...known.filter((other) => (other & network) !== other),
          network,
        ]);
        queue.push(next);
      }
    }
    return { states, reached: [...this.#reached].sort() };
  }

  #withResponses(first: State): State {
    let state = first;
    for (let before = 0n; before !== state.network;) {
      before = state.network;
      for (const packet of this.#packets.valuesOf(before)) {
        const { node, sent } = this.#move(state, packet.to, packet);
        if (state.nodes.includes(node) && (sent & state.network) !== sent)
          state = this.#after(state, packet.to, packet);
      }
    }
    return state;
  }

  #start(): State {
    const membership = firstMembership(this.#scenario.hasLearner === true);
    let state: State = {
      nodes: ids.map((id) => this.#node(newReplica(id, membership, this.#scenario.options))),
      network: 0n,
      facts: 0n,
      committed: 0,
      readsFrom: ids.map(() => 0),
      spent: 0,
    };
    let moves = 0;
    for (const [id, event, among] of this.#scenario.start) {
      const actions: [string, Action][] = [[id, event]];
      for (const [to, action] of actions) {
        const { sent, replica } = this.#move(state, to, action).transition;
        state = this.#after(state, to, action);
        moves++;
        if (replica.writes.length > 0) actions.push([to, "syncs"]);
        for (const packet of sent) if (among.includes(packet.to)) actions.push([packet.to, packet]);
      }
    }
    this.#reached.clear();
    this.#startMoves = moves;
    return { ...state, network: 0n };
  }

  *#successors(state: State): Iterable<State> {
    for (const [number, [id, event]] of this.#scenario.events.entries())
      if ((state.spent & (1 << number)) === 0 && this.#matters(state, id, event))
        yield { ...this.#after(state, id, event), spent: state.spent | (1 << number) };
    for (const { replica, view } of state.nodes)
      if (replica.writes.length > 0) yield this.#after(state, view.id, "syncs");
    for (const packet of this.#packets.valuesOf(state.network))
      if (this.#matters(state, packet.to, packet)) yield this.#after(state, packet.to, packet);
  }

  /** Whether the action does anything, and stays within the bounds. */
  #matters(state: State, id: string, action: Action): boolean {
    const { transition, node, sent } = this.#move(state, id, action);
    const waiting = node.replica.raft.persistPending.flatMap((write) => write.messages);
    if (waiting.length > waitingMessagesMax) return false;
    const { role } = node.replica.raft;
    if (role.kind === "leader") {
      const reads = role.reads.length + role.earlyReads.length;
      if (reads > waitingReadsMax || (reads > 0 && role.round > roundsMax)) return false;
    }
    return transition.failed || !state.nodes.includes(node) || sent !== 0n;
  }

  /** Makes a move and checks it. */
  #after(state: State, id: string, action: Action): State {
    const move = this.#move(state, id, action);
    const { index, commitIndex } = move.node.view;
    const next = {
      nodes: state.nodes.with(index, move.node),
      network: state.network | move.sent,
      facts: state.facts | move.facts,
      committed: Math.max(state.committed, commitIndex),
      readsFrom:
        action === "reads" ? state.readsFrom.with(index, state.committed) : state.readsFrom,
      spent: state.spent,
      from: { state, move },
    };
    // The invariants see neither the network nor the remaining events.
    const key = `${move.number} ${keyOf(state)}`;
    if (!this.#checked.has(key)) check(next, this.#startMoves);
    this.#checked.add(key);
    for (const mechanism of move.transition.reached) this.#reached.add(mechanism);
    return next;
  }

  #move(state: State, id: string, action: Action): Move {
    const { replica, moves } = at(state.nodes, (ids as string[]).indexOf(id));
    let move = moves.get(action);
    if (move === undefined) {
      const transition = new Transition(
        replica,
        action,
        this.#scenario.slowDisks?.includes(id) === true,
      );
      const [sent, facts] = [
        this.#packets.bitsOf(transition.sent),
        this.#facts.bitsOf(transition.facts),
      ];
      move = {
        number: this.#moves++,
        action,
        transition,
        node: this.#node(transition.replica),
        sent,
        facts,
      };
      moves.set(action, move);
    }
    return move;
  }

  #node(replica: Replica): Node {
    const create = (number: number) => ({
      number,
      replica,
      view: viewOf(replica),
      moves: new Map(),
    });
    return at(this.#nodes.values, this.#nodes.numberOf(replica, create));
  }
}

function keyOf({ nodes, facts, readsFrom }: State): string {
  return `${nodes.map((node) => node.number)} ${facts.toString(32)} ${readsFrom}`;
}

/** The invariants cannot be copied, so new ones are shown the whole path to `state`. */
function check(state: State, startMoves: number): void {
  const path: Move[] = [];
  let first = state;
  for (; first.from !== undefined; first = first.from.state) path.push(first.from.move);
  path.reverse();
  const nodes = first.nodes.map((node) => node.view);
  const invariants = new Invariants({
    nodes,
    numberOf: (id) => (ids as string[]).indexOf(id),
    nowMs: () => 0,
    report: (name, detail) => {
      throw new Error(`${name}: ${detail}`);
    },
  });
  try {
    for (const { transition } of path) {
      for (const { view, run } of transition.checks) {
        nodes[view.index] = view;
        run(invariants);
      }
      // A commit at one node also binds the others.
      for (const view of nodes) invariants.afterEvent(view);
    }
    checkRead(state, at(path, path.length - 1));
  } catch (cause) {
    throw new Error([String(cause), ...path.slice(startMoves).map(describe)].join("\n  "), {
      cause,
    });
  }
}

/** A read sees every entry that was committed when it began. */
function checkRead({ readsFrom }: State, { transition: { readIndex }, node }: Move): void {
  const committed = at(readsFrom, node.view.index);
  if (readIndex !== undefined && readIndex < committed)
    throw new Error(`stale read: ${node.view.id} reads at ${readIndex}, after ${committed}`);
}

function describe({ action, node: { view } }: Move): string {
  const after = `${view.role} in term ${view.term}, log to ${view.lastIndex}, commit ${view.commitIndex}`;
  if (typeof action === "string") return `${view.id} ${action} (${after})`;
  const { input } = action;
  const text = input.kind === "messageReceived" ? formatMessage(input.message) : "a snapshot";
  return `${view.id} receives ${text} (${after})`;
}
