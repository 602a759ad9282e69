/**
 * Runs transcripts: text files of commands, each followed by `----` and the cluster's output.
 * A line that starts with # is a comment on the command below it.
 *
 *   create n1 n2 n3 [+x1] [option=number ...]  voters, and +spares that are not members yet
 *   tick n1 [count] · pass ms
 *   campaign n1 · clock-entry n1
 *   unreachable n1 n2
 *   propose n1 a b
 *   flush n1 2                                 raises the epoch to 2 and flushes lower ones
 *   read n1 · transfer n1 n2
 *   change n1 addLearner|promote|remove x1
 *   change n1 replace n2 x1
 *   deliver n1>n2 [count] · deliver all        oldest first; `all` is what is in flight now
 *   drop n1>n2 [count] · drop all
 *   persist n1 [count]                         completes a node's oldest writes
 *   cut n1 · heal                              a cut node loses its messages on delivery
 *   settle [-n1]                               runs quietly until idle; -n1 writes nothing
 *   elect n1                                   campaign and settle, printed as one line
 *   quiet <command>                            prints only milestones
 *   hold n1 · release n1                       collects inputs and runs them as one step
 *   crash n1 · restart n1 · compact n1 index
 *   state [n1] · progress n1
 */
import { assert, at, InvariantViolation } from "../../../../src/core/base/assert.ts";
import {
  type Input,
  type MembershipChange,
  type NodeId,
  toLogIndex,
  toNodeId,
} from "../../../../src/core/raft/types.ts";
import { formatEffect, formatInput, formatMessage, formatNode, formatProgress } from "./format.ts";
import {
  type Cluster,
  compactTo,
  completeWrite,
  crash,
  createCluster,
  deliver,
  endsOf,
  type Flight,
  lose,
  type NodeStep,
  nodeOf,
  raftOf,
  restart,
  settle as settleCluster,
  stepNode,
} from "./scripted-cluster.ts";

type Script = {
  cluster: Cluster | undefined;
  readonly lines: string[];
  readonly cut: Set<NodeId>;
  readonly sequences: Map<string, number>;
  /** The proposal epoch of each incarnation, initially 0. */
  readonly epochs: Map<string, number>;
  readId: number;
  /** Print only milestones. */
  quiet: boolean;
};

/** Runs the commands in `file` and returns it with the actual output after each `----`. */
export function runTranscript(file: string): string {
  const script: Script = {
    cluster: undefined,
    lines: [],
    cut: new Set(),
    sequences: new Map(),
    epochs: new Map(),
    readId: 0,
    quiet: false,
  };
  const blocks = file.trim().split(/\n\n+/);
  const played = blocks.map((block) => {
    const head = block.split("\n----")[0] ?? "";
    const commands = head.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
    if (commands.length === 0) return head;
    script.lines.length = 0;
    for (const command of commands) run(script, command);
    return [head, "----", ...script.lines].join("\n");
  });
  return `${played.join("\n\n")}\n`;
}

function run(script: Script, command: string): void {
  const [name = "", ...args] = command.split(/\s+/);
  if (name === "create") {
    script.cluster = create(args);
    script.cluster.observe = (done) => printStep(script, done);
    return;
  }
  const { cluster } = script;
  assert(cluster !== undefined, "a transcript begins with create");
  const handler = handlers[name];
  assert(handler !== undefined, `there is no command ${command}`);
  try {
    handler({ script, cluster, args });
  } catch (error) {
    if (!(error instanceof InvariantViolation)) throw error;
    script.quiet = false;
    script.lines.push(`INVARIANT VIOLATION: ${error.message}`);
  }
}

type Call = {
  readonly script: Script;
  readonly cluster: Cluster;
  readonly args: readonly string[];
};

const handlers: Readonly<Record<string, (call: Call) => void>> = {
  tick: ({ cluster, args }) =>
    repeat(args[1], () => stepNode(cluster, node(args, 0), [{ kind: "tick" }])),
  pass: ({ cluster, args }) => {
    cluster.nowMs += Number(args[0]);
  },
  campaign: (call) => input(call, { kind: "campaignWanted" }),
  "clock-entry": (call) => input(call, { kind: "clockEntryWanted" }),
  unreachable: (call) => input(call, { kind: "peerUnreachable", peer: node(call.args, 1) }),
  transfer: (call) => input(call, { kind: "transferWanted", to: node(call.args, 1) }),
  read: (call) => {
    call.script.readId++;
    input(call, { kind: "readIndexWanted", readId: call.script.readId });
  },
  propose,
  flush: (call) => {
    const epoch = Number(call.args[1]);
    call.script.epochs.set(raftOf(call.cluster, node(call.args, 0)).options.incarnationId, epoch);
    input(call, { kind: "flushWanted", epoch });
  },
  change: (call) =>
    input(call, { kind: "membershipProposed", changeId: 1, change: changeOf(call.args) }),
  deliver: (call) => move(call, (flight) => bring(call, flight)),
  drop: (call) => move(call, (flight) => drop(call, flight)),
  persist: ({ cluster, args }) => repeat(args[1], () => completeWrite(cluster, node(args, 0))),
  cut: ({ script, args }) => {
    for (const id of args) script.cut.add(toNodeId(id));
  },
  heal: ({ script }) => script.cut.clear(),
  settle,
  elect: (call) => {
    const before = call.script.lines.length;
    input(call, { kind: "campaignWanted" });
    settle({ ...call, args: call.args.slice(1) });
    const { role, currentTerm } = raftOf(call.cluster, node(call.args, 0));
    call.script.lines.splice(
      before,
      call.script.lines.length,
      `${call.args[0]} is ${role.kind} in term ${currentTerm}`,
    );
  },
  quiet: ({ script, args }) => {
    script.quiet = true;
    run(script, args.join(" "));
    script.quiet = false;
  },
  hold: ({ cluster, args }) => {
    nodeOf(cluster, node(args, 0)).gathered = [];
  },
  release: ({ cluster, args }) => {
    const held = nodeOf(cluster, node(args, 0));
    const inputs = held.gathered ?? [];
    held.gathered = null;
    stepNode(cluster, held.id, inputs);
  },
  crash: ({ cluster, args }) => crash(cluster, node(args, 0)),
  restart: ({ cluster, args }) => restart(cluster, node(args, 0)),
  compact: ({ cluster, args }) => compactTo(cluster, node(args, 0), toLogIndex(Number(args[1]))),
  state: ({ script, cluster, args }) => {
    for (const shown of cluster.nodes.values())
      if (args.length === 0 || args.includes(shown.id)) script.lines.push(formatNode(shown));
  },
  progress: ({ script, cluster, args }) => {
    script.lines.push(...formatProgress(raftOf(cluster, node(args, 0))));
  },
};

function create(args: readonly string[]): Cluster {
  const options = args.filter((arg) => arg.includes("=")).map((arg) => arg.split("="));
  const names = args.filter((arg) => !arg.includes("="));
  return createCluster({
    voters: names.filter((name) => !name.startsWith("+")),
    spares: names.filter((name) => name.startsWith("+")).map((name) => name.slice(1)),
    options: Object.fromEntries(options.map(([name, value]) => [name, Number(value)])),
  });
}

function propose(call: Call): void {
  const { incarnationId } = raftOf(call.cluster, node(call.args, 0)).options;
  const proposals = call.args.slice(1).map((word) => {
    const sequence = (call.script.sequences.get(incarnationId) ?? 0) + 1;
    call.script.sequences.set(incarnationId, sequence);
    return { id: { incarnationId, sequence }, command: new TextEncoder().encode(word) };
  });
  input(call, { kind: "proposed", epoch: call.script.epochs.get(incarnationId) ?? 0, proposals });
}

function changeOf(args: readonly string[]): MembershipChange {
  const id = node(args, 2);
  switch (args[1]) {
    case "addLearner":
      return {
        kind: "addLearner",
        id,
        address: { peerUrl: `http://${id}:1`, apiUrl: `http://${id}:2` },
      };
    case "promote":
      return { kind: "promote", id };
    case "remove":
      return { kind: "remove", id };
    default:
      return { kind: "replace", id, by: node(args, 3) };
  }
}

function move({ cluster, args }: Call, each: (flight: Flight) => void): void {
  if (args[0] === "all") {
    for (const flight of [...cluster.flights]) each(flight);
    return;
  }
  const [from = "", to = ""] = (args[0] ?? "").split(">");
  const passing = (flight: Flight): boolean =>
    (from === "*" || endsOf(flight).from === from) && (to === "*" || endsOf(flight).to === to);
  const found = cluster.flights.filter(passing);
  const count = args[1] === undefined ? found.length : Number(args[1]);
  assert(found.length >= count && found.length > 0, `only ${found.length} are on their way`);
  for (const flight of found.slice(0, count)) each(flight);
}

function bring(call: Call, flight: Flight): void {
  const { from, to } = endsOf(flight);
  if (call.script.cut.has(from) || call.script.cut.has(to)) drop(call, flight);
  else deliver(call.cluster, flight);
}

function drop({ script, cluster }: Call, flight: Flight): void {
  const { from, to } = endsOf(flight);
  const what =
    flight.kind === "message"
      ? formatMessage(flight.message)
      : `snapshot ${flight.snapshot.lastIncludedIndex}`;
  if (!script.quiet) script.lines.push(`lost ${from} to ${to}: ${what}`);
  lose(cluster, flight);
}

function settle(call: Call): void {
  const { script, cluster, args } = call;
  script.quiet = true;
  const isCut = (flight: Flight): boolean => {
    const { from, to } = endsOf(flight);
    return script.cut.has(from) || script.cut.has(to);
  };
  const hung = new Set(
    args.filter((arg) => arg.startsWith("-")).map((arg) => toNodeId(arg.slice(1))),
  );
  settleCluster(cluster, { isCut, hung });
  script.quiet = false;
}

const milestones = new Set([
  "roleChanged",
  "apply",
  "readReady",
  "readDropped",
  "proposalsRefused",
  "membershipChanged",
]);

function printStep(script: Script, { node: { id }, inputs, effects }: NodeStep): void {
  const printed = script.quiet ? effects.filter((effect) => milestones.has(effect.kind)) : effects;
  if (script.quiet) {
    for (const effect of printed) script.lines.push(`${id} ${formatEffect(effect)}`);
    return;
  }
  const isTick = inputs.every((given) => given.kind === "tick");
  if (isTick && printed.length === 0) return;
  script.lines.push(`${id} ${inputs.map(formatInput).join("; ")}`);
  for (const effect of printed) script.lines.push(`  ${formatEffect(effect)}`);
}

function input({ cluster, args }: Call, given: Input): void {
  stepNode(cluster, node(args, 0), [given]);
}

function node(args: readonly string[], position: number): NodeId {
  return toNodeId(at(args, position));
}

function repeat(count: string | undefined, action: () => void): void {
  for (let i = 0; i < Number(count ?? 1); i++) action();
}
