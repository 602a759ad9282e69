import type { StagedTables } from "../../../src/core/machine/state/staged-tables.ts";
import { hasQuorum, membersOf } from "../../../src/core/raft/index.ts";
import type { Report } from "../checks/finding.ts";
import { randomStreams } from "../world/random.ts";
import type { SimNode } from "../world/sim-node.ts";
import { strayRow } from "../world/state-hash.ts";
import type { Plan, ScheduleItem } from "./plan.ts";

export type DivergenceFault =
  /** The leader starts a comparison, as it does after a backup. */
  { readonly kind: "compare" } | { readonly kind: "diverge"; readonly node: number };

/** Long enough for an idle cluster to checkpoint between two comparisons. */
const stateCheckIntervalMs = 20_000;
const compareEveryMs = 3000;
/** The share of the runs with crashes or partitions in which a replica also diverges. */
const divergenceShare = 0.4;

/** Adds comparisons to a plan, and sometimes a divergence. */
export function withComparisons({ options, tape }: Plan): Plan {
  const random = randomStreams((options.seed ^ 0x2c1b_3c6d) >>> 0).checks;
  const added: ScheduleItem[] = [];
  for (let atMs = 0; atMs < options.durationMs; atMs += random.exponential(compareEveryMs))
    added.push({ atMs, kind: "fault", fault: { kind: "compare" } });

  const hasFailures = tape.some(
    (item) => item.kind === "fault" && ["crash", "partition", "ambush"].includes(item.fault.kind),
  );
  if (hasFailures && random.chance(divergenceShare)) {
    const node = random.chance(0.5) ? -1 : random.integer(0, options.nodes - 1);
    const atMs = random.between(0.2, 0.7) * options.durationMs;
    added.push(
      { atMs, kind: "fault", fault: { kind: "diverge", node } },
      { atMs: atMs + 1, kind: "fault", fault: { kind: "compare" } },
    );
  }
  return {
    options: { ...options, stateCheckIntervalMs },
    tape: [...tape, ...added].sort((a, b) => a.atMs - b.atMs),
  };
}

export class Divergence {
  readonly counts = {
    statesConfirmed: 0,
    leadersDiverged: 0,
    followersDiverged: 0,
    divergencesFound: 0,
    divergencesRepaired: 0,
  };
  readonly #report: Report;
  /** The nodes that ever had the stray row. A leader's snapshot spreads it until it is detected. */
  readonly #affected = new Set<string>();

  constructor(report: Report) {
    this.#report = report;
  }

  compare(leader: SimNode | null): void {
    if (leader?.process == null) return;
    const wasWrong = hasStrayRow(leader);
    leader.process.service.confirmState((verdict) => {
      if (verdict !== "confirmed") return;
      this.counts.statesConfirmed++;
      if (wasWrong && !this.#isQuorumAffected(leader))
        this.#report("replica comparison", `the wrong state of ${leader.id} was confirmed`);
    });
  }

  diverge(node: SimNode | null): void {
    if (node?.process == null) return;
    this.counts[node.role === "leader" ? "leadersDiverged" : "followersDiverged"]++;
    this.#affected.add(node.id);
    const tables = node.process.service.inside.tables as StagedTables;
    tables.put(strayRow.table, strayRow.key, { grants: [] });
  }

  /** The node has concluded that its own state is wrong. */
  onMarked(node: SimNode): void {
    this.counts.divergencesFound++;
    if (!hasStrayRow(node) && !this.#isQuorumAffected(node))
      this.#report("replica comparison", `${node.id} is healthy, but was found to have diverged`);
  }

  /** A snapshot has replaced the node's state. */
  onInstalled(node: SimNode, wasMarked: boolean): void {
    if (node.disk.tables.get(strayRow.table, strayRow.key) !== undefined)
      this.#affected.add(node.id);
    else if (wasMarked) this.counts.divergencesRepaired++;
  }

  /** The running members that await a repair, or whose state a quorum contradicts. */
  unrepaired(leader: SimNode, nodes: readonly SimNode[]): readonly SimNode[] {
    if (this.#affected.size === 0 || leader.process === null) return [];
    const { membership } = leader;
    const members = nodes.filter(({ id, alive }) => alive && membersOf(membership).includes(id));
    const isContradicted = (node: SimNode): boolean =>
      hasQuorum(membership, (voter) =>
        members.some((other) => other.id === voter && hasStrayRow(other) !== hasStrayRow(node)),
      );
    return members.filter((node) => node.disk.isDiverged || isContradicted(node));
  }

  /** A comparison cannot tell a wrong quorum from a right one. */
  #isQuorumAffected({ membership }: SimNode): boolean {
    return hasQuorum(membership, (voter) => this.#affected.has(voter));
  }
}

function hasStrayRow({ process, disk }: SimNode): boolean {
  const tables = process?.service.inside.tables ?? disk.tables;
  return tables.get(strayRow.table, strayRow.key) !== undefined;
}
