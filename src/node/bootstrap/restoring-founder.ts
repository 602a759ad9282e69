/**
 * A cluster that is founded with a state starts with one voter, which builds that state from a
 * backup or from its own old log. The other founders start as learners and receive it as a
 * snapshot. As voters with empty logs they could elect a leader that lacks it.
 *
 * All founders must agree on that, even if their settings differ or change. So a node that has a
 * state to offer marks its instance id, and the set of instances, on which the founders agree
 * anyway, decides.
 */
import type { Membership } from "../../core/raft/types.ts";
import type { InstanceSet } from "../transport/cluster-info.ts";
import type { BootstrapLog } from "./ports.ts";

export const restoringMark = "-restoring";

/** The last entry of a log that has survived the loss of its cluster's quorum. */
export type SurvivingLog = {
  readonly storeId: string;
  readonly term: number;
  readonly index: number;
};

const survivorPattern = /\.([0-9a-f]{16})\.([0-9a-z]+)\.([0-9a-z]+)-restoring$/;

/**
 * After 12 random digits, it fits into the 64 characters of an instance id. It ends with the
 * restoring mark, so that an empty founder starts as a learner.
 */
export function survivorMark({ storeId, term, index }: SurvivingLog): string {
  return `.${storeId}.${term.toString(36)}.${index.toString(36)}${restoringMark}`;
}

export function survivingLogOf(instanceId: string): SurvivingLog | undefined {
  const [, storeId, term = "", index = ""] = survivorPattern.exec(instanceId) ?? [];
  return storeId === undefined
    ? undefined
    : { storeId, term: Number.parseInt(term, 36), index: Number.parseInt(index, 36) };
}

/**
 * The instance with the most up-to-date log (§3.6.1). It has every committed entry that another
 * survivor has.
 */
export function bestSurvivor(
  instances: InstanceSet,
): (SurvivingLog & { readonly id: string }) | undefined {
  return Object.entries(instances)
    .flatMap(([id, instanceId]) => {
      const log = survivingLogOf(instanceId);
      return log === undefined ? [] : [{ ...log, id }];
    })
    .sort((a, b) => b.term - a.term || b.index - a.index || (a.id < b.id ? -1 : 1))[0];
}

/** The founder that builds the first state, or undefined if all begin with an empty one. */
export function restoringFounder(first: InstanceSet): string | undefined {
  const ids = Object.keys(first).sort();
  return bestSurvivor(first)?.id ?? ids.find((id) => first[id]?.endsWith(restoringMark));
}

/** Makes all founders but the restoring one learners. */
export function withRestoringFounder<
  Cluster extends { readonly genesis: Membership; readonly first: InstanceSet },
>(cluster: Cluster): Cluster {
  const { genesis, first } = cluster;
  const restoring = restoringFounder(first);
  if (restoring === undefined) return cluster;
  const founders = [...genesis.voters, ...genesis.learners];
  const [voters, learners] = [
    founders.filter((id) => id === restoring),
    founders.filter((id) => id !== restoring),
  ];
  return { ...cluster, genesis: { ...genesis, voters, learners } };
}

/**
 * Whether the settings ask for a first state: a backup, or an empty one whose revisions start above
 * an abandoned store's.
 */
export function offersState({
  restoreFrom,
  abandonStore,
}: {
  readonly restoreFrom: string;
  readonly abandonStore?: string;
}) {
  return restoreFrom !== "" || Boolean(abandonStore);
}

/** For a node that is about to join a cluster. A clone with production's peers gets here. */
export function warnOfIgnoredRestore(
  settings: Parameters<typeof offersState>[0],
  log: BootstrapLog,
): void {
  if (!offersState(settings)) return;
  const setting = settings.restoreFrom === "" ? "KEYHOLD_ABANDON_STORE" : "KEYHOLD_RESTORE_FROM";
  log.warn(
    {},
    `${setting} is ignored, because this node joins the existing cluster of its peers, and will serve that cluster's data. ` +
      "If it was meant to be a clone, stop it, remove it from that cluster with keyhold member remove, and start it with an empty " +
      "data directory and peers of its own",
  );
}
