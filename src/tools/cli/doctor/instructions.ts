/** Puts a situation and its procedure into words and commands. */

import { unreachable } from "../../../core/base/assert.ts";
import { type ListedBackup, ownershipOf, takeOverCommand } from "../../../node/backup/ownership.ts";
import { isSilent, type Procedure, type Situation } from "../../shared/doctor/procedure.ts";
import type { Store } from "../../shared/doctor/survey.ts";
import { commandLine, plural, shellWord } from "../terminal/text.ts";

/** A command runs on a node's machine, with that node's settings in the environment. */
type Step = { readonly text: string; readonly command?: string };

export type Instructions = {
  readonly title: string;
  readonly loses: string;
  readonly steps: readonly Step[];
  readonly notes: readonly string[];
  /** A page of the manual. */
  readonly page: string;
};

const entryPage = "docs/operations/backup-and-recovery.md";
const twoStoresPage = "docs/operations/troubleshooting.md#a-node-belongs-to-another-cluster";
const replacedPage = "docs/operations/troubleshooting.md#a-store-is-replaced";
const again = { text: "Run this command again." };
const listAll = {
  text: "If the cluster has a node that is not listed above, add it to --endpoints and run this command again instead.",
};
const checkMounts = {
  text: "Check that every data directory is mounted. If one only looks empty, mount it, restart its node and run this command again instead.",
};
const stopAll = { text: "Stop all nodes, also those that do not respond from here." };
const moveFences = {
  text: `If applications fence writes to PostgreSQL (keyhold_fences) or Redis, those fail with store_changed until you move the fences to the new store: ${entryPage}#move-the-fences`,
};
const locks = "all leases and locks";
const locationNote = "The nodes wait while they cannot list KEYHOLD_BACKUP_TO.";
const ttlNote =
  "No lock has two holders if you wait for your longest TTL between the stop and the start.";

/** Nothing is deleted. The path is resolved, because a service manager may have made it a link. */
const moveAside = `d=$(realpath "\${KEYHOLD_DATA_DIR:?}") && mv "$d" "$d.old-$(date +%s)"`;

/** Any id makes an empty store start above the clock, and so above the old fencing tokens. */
const unknownStoreId = "0000000000000000";

const finalKinds = ["replace-a-node", "retire-old-nodes", "quorum-loss", "restore", "start-empty"];

const backupProblems = {
  unknown: "The backup location was not given.",
  unlisted: "The backup location cannot be listed.",
  incomplete: "A node has seen a backup that the given location lacks.",
  empty: "The given location has no verified backup. Check its name, and that it is mounted.",
};

export function instructionsOf(procedure: Procedure): Instructions {
  const harmless = { loses: "nothing", notes: [], page: entryPage };
  switch (procedure.kind) {
    case "examine-nodes":
      return {
        ...harmless,
        title: "Examine the other nodes",
        steps: [
          {
            text: `Find out what runs at ${list(procedure.urls)}. It may hold the current store, so recover nothing yet.`,
          },
          {
            text: "Run this command again with its API URL, and a token and a CA that it accepts.",
          },
        ],
      };
    case "find-nodes":
      return {
        ...harmless,
        title: "Find the other nodes",
        steps: [
          {
            text: `A member of a cluster responds to ${list(procedure.urls)}, but not to this machine, so recover nothing yet.`,
          },
          { text: "Run this command again with the API URLs of all nodes, where it reaches them." },
        ],
      };
    case "choose-a-store":
      return {
        title: "Choose one store",
        loses:
          "the writes that only the other store has; they stay in its data directories and backups",
        steps: [
          {
            text: `Decide which store clients must use: ${procedure.storeIds.join(" or ")}. After a restore or a recovery it is the one with the highest revision, unless that was a clone.`,
          },
          { text: "Stop the nodes of every other store, and keep their data directories." },
          {
            text: "If the stores share a backup location, make the chosen one its owner. Put its id in place of ID. If the other owns the location, or may still run, add --replaces with its id:",
            command: takeOverCommand(procedure.location ?? "LOCATION", "ID"),
          },
          { text: "Start the nodes of the chosen store that still have their data." },
          { text: "Run this command again. Name the stopped nodes in --lost if they are to join." },
        ],
        notes: [],
        page: twoStoresPage,
      };
    case "stop-replaced-store":
      return {
        title: "Stop the replaced store",
        loses: "the writes that only the replaced store has; they stay in its data directories",
        steps: [
          {
            text: `Stop ${list(procedure.nodes)}, and keep their data directories. Store ${procedure.laterId} has replaced theirs.`,
          },
          { text: `Start the nodes of store ${procedure.laterId} that still have their data.` },
          { text: "Run this command again with their endpoints and the backup location." },
        ],
        notes: [
          `If no client has used store ${procedure.laterId}, as after a trial, keep this store instead: ${takeOverCommand(procedure.location ?? "LOCATION", procedure.storeId, procedure.laterId)}`,
        ],
        page: replacedPage,
      };
    case "retire-old-nodes": {
      const { nodes, surplus, storeId } = procedure;
      const keepStopped = {
        text: `Stop ${list(surplus)}. Keep each stopped and out of the endpoints, because store ${storeId} already has a member of that name.`,
      };
      const rejoin = [
        { text: `Stop ${list(nodes)}.` },
        ...emptying(nodes),
        { text: `Start ${list(nodes)}, so that each joins:`, command: server() },
      ];
      return {
        title: `${nodes.length > 0 ? "Replace" : "Stop"} the nodes of the old store`,
        loses: `nothing of store ${storeId}; the old store stays in its directories`,
        steps: [
          ...(surplus.length > 0 ? [keepStopped] : []),
          ...(nodes.length > 0 ? rejoin : [again]),
        ],
        notes: ["If they are meant to be another cluster, remove them from the endpoints instead."],
        page: twoStoresPage,
      };
    }
    case "start-nodes": {
      const { nodes, misplaced, waiting, lost, ifLost } = procedure;
      const isFinal = finalKinds.includes(ifLost?.kind ?? "");
      const check = {
        text: `Another store responds at the address of ${list(misplaced)}. Stop each, and check for a wrong volume or KEYHOLD_DATA_DIR: its current data may be intact elsewhere.`,
      };
      const next = ifLost && isFinal ? instructionsOf(ifLost) : undefined;
      const start = {
        text: `Start ${list(nodes)} with the existing data, or repair the network:`,
        command: server(),
      };
      const checkWaiting = {
        text: `Start the peers that ${list(waiting)} cannot reach. A waiting node still has data if its data directory has a subdirectory store-ID.`,
      };
      return {
        ...harmless,
        title: "Start the missing nodes",
        steps: [
          ...(misplaced.length > 0 ? [check] : []),
          ...(nodes.length > 0 ? [start] : []),
          ...(waiting.length > 0 ? [checkWaiting] : []),
          again,
        ],
        notes: [
          `Only if the data of ${list([...nodes, ...waiting])} is permanently lost, run it with ${lostFlag(lost)}`,
          ...(next ? [`The procedure is then "${next.title}", which loses ${next.loses}.`] : []),
        ],
      };
    }
    case "restore-contact":
      return {
        ...harmless,
        title: "Let the voters elect a leader",
        steps: [
          {
            text: "A majority of the voters runs with its data, so recover nothing. Check their logs, and that they reach each other's peer ports.",
          },
          again,
        ],
        notes: procedure.isJoint
          ? [
              "A membership change is in progress, so an election also needs a majority of the old voters. If that is permanently lost, see docs/operations/backup-and-recovery.md#recover-from-quorum-loss",
            ]
          : [],
        page: "docs/operations/troubleshooting.md#no-leader",
      };
    case "let-nodes-finish":
      return {
        ...harmless,
        title: "Let the waiting nodes finish",
        loses:
          "nothing, unless you name a store in KEYHOLD_TAKE_OVER_FROM or KEYHOLD_ABANDON_STORE. The first stops that store, " +
          "and with either the new cluster can lack its latest writes",
        steps: [
          checkMounts,
          {
            text: "Give the nodes what they wait for. Empty no data directory: during a recovery, a waiting node may have the only copy.",
          },
          again,
        ],
      };
    case "replace-a-node":
      return {
        title: "Replace a node",
        loses: "nothing",
        steps: [
          { text: `Make sure that no process of ${list(procedure.nodes)} runs.` },
          ...emptying(procedure.nodes),
          { text: `Start ${list(procedure.nodes)}:`, command: server() },
        ],
        notes: [byHand("replace-a-dead-node")],
        page: `${entryPage}#replace-a-node`,
      };
    case "quorum-loss": {
      const { storeId, survivors, unusable, backup } = procedure;
      const sources = [...survivors, ...(backup ? [`the backup of ${timeOf(backup)}`] : [])];
      return {
        title: "Recover from quorum loss",
        loses: `the acknowledged writes that did not reach ${sources.join(" or ")}, and ${locks}`,
        steps: [
          checkMounts,
          stopAll,
          ...emptying(unusable),
          {
            text: `Start every node. Keep the data of ${list(survivors)}, and give lost nodes empty directories:`,
            command: server({
              KEYHOLD_RECOVER_STORE: storeId,
              KEYHOLD_TAKE_OVER_FROM: procedure.takeOverFrom,
            }),
          },
          {
            text: `Check your data before you delete the survivors' subdirectory store-${storeId}.`,
          },
          moveFences,
        ],
        notes: [ttlNote, locationNote, byHand("recover-from-quorum-loss")],
        page: `${entryPage}#recover-from-quorum-loss`,
      };
    }
    case "find-backups": {
      const { why, location, lost } = procedure;
      const where = location === undefined ? "and the backup location" : shellWord(location);
      return {
        ...harmless,
        title: "Find the backups",
        steps: [
          {
            text: `${backupProblems[why]} The backups may hold later data or a later store, so recover nothing yet.`,
          },
          {
            text: `On a machine that has the location and its credentials, run this command again with --backups ${where}`,
          },
        ],
        notes: [`Only if no backup is left, run it with ${lostFlag(lost)}`],
      };
    }
    case "restore": {
      const { location, backup, unusable } = procedure;
      const file = `${location}/${backup.name}`;
      return {
        title: "Restore a backup",
        loses: `every change after ${timeOf(backup)} (revision ${backup.revision}), and ${locks}`,
        steps: [
          {
            text: "On one node, check the backup:",
            command: commandLine("snapshot verify", [file]),
          },
          listAll,
          checkMounts,
          stopAll,
          ...emptying(unusable),
          {
            text: "Start every node:",
            command: server({
              // A file's name would tell the nodes to leave out the later backups of other machines.
              KEYHOLD_RESTORE_FROM: location,
              KEYHOLD_TAKE_OVER_FROM: procedure.takeOverFrom,
            }),
          },
          {
            text: "A purge or a revocation causes a backup. Repeat any that this backup lacks.",
          },
          moveFences,
        ],
        notes: [
          ttlNote,
          `KEYHOLD_TAKE_OVER_FROM stops the nodes of store ${procedure.takeOverFrom} if they can list the new cluster's KEYHOLD_BACKUP_TO. For a clone, see docs/operations/backups.md#drills-and-staging-clones instead.`,
        ],
        page: `${entryPage}#restore-a-backup`,
      };
    }
    case "start-empty": {
      const { unusable, storeId = unknownStoreId } = procedure;
      return {
        title: "Start empty",
        loses: "everything, but fencing tokens still rise",
        steps: [
          {
            text: "Look for any snapshot that `keyhold snapshot verify` accepts. If you have one, restore it with KEYHOLD_RESTORE_FROM instead.",
          },
          listAll,
          checkMounts,
          stopAll,
          ...emptying(unusable),
          {
            text: "Start every node:",
            command: server({
              KEYHOLD_ABANDON_STORE: storeId,
              KEYHOLD_TAKE_OVER_FROM: procedure.takeOverFrom,
            }),
          },
          moveFences,
        ],
        notes: [ttlNote, locationNote],
        page: `${entryPage}#start-empty`,
      };
    }
    default:
      return unreachable(procedure);
  }
}

function emptying(nodes: readonly string[]): readonly Step[] {
  const text = `On ${list(nodes)}, move the data directory aside if there is one:`;
  return nodes.length === 0 ? [] : [{ text, command: moveAside }];
}

function lostFlag(names: readonly string[]): string {
  return `--lost ${shellWord(names.join(","))}`;
}

function server(settings: Readonly<Record<string, string | undefined>> = {}): string {
  const words = Object.entries(settings).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}=${shellWord(value)}`],
  );
  return [...words, "keyhold server"].join(" ");
}

function byHand(heading: string): string {
  return `Without KEYHOLD_PEERS, follow docs/reference/manual-membership.md#${heading} instead.`;
}

/** What is left, with one line for each store, each kind of other node, and the backups. */
export function inventoryOf(situation: Situation): readonly string[] {
  const { stores, waiting, failed } = situation;
  const line = (what: string, nodes: readonly { readonly url: string }[]) =>
    nodes.length === 0 ? [] : [`${what}: ${list(nodes.map(({ url }) => url))}`];
  return [
    ...stores.map(describeStore),
    ...line("waiting to form or join a cluster", waiting),
    ...line("no response", failed.filter(isSilent)),
    ...failed.filter((node) => !isSilent(node)).map(({ url, detail }) => `${url}: ${detail}`),
    ...describeBackups(situation),
  ];
}

function describeBackups({ listing, reported }: Situation): readonly string[] {
  if (listing?.ok !== true && reported?.enabled !== true)
    return [listing === undefined && reported ? "backups: none scheduled" : "backups: unknown"];
  const [verified, where] = listing?.ok
    ? [listing.value.backups.filter(({ isVerified }) => isVerified), listing.value.location]
    : [reported?.backups ?? [], `${reported?.destination}, as a node last listed it`];
  const newest = verified.filter(
    (backup) => verified.find(({ storeId }) => storeId === backup.storeId) === backup,
  );
  const ownership = listing?.ok && newest.length > 1 ? ownershipOf(listing.value) : undefined;
  const roleOf = (storeId: string) => {
    if (ownership?.owner === storeId) return " (the owner)";
    return ownership?.replaced.includes(storeId) ? " (replaced)" : "";
  };
  return [
    `${plural(verified.length, "verified backup")} in ${where}`,
    ...newest.map(
      (backup) =>
        `newest backup of store ${backup.storeId}${roleOf(backup.storeId)}: revision ${backup.revision}, ${timeOf(backup)}`,
    ),
  ];
}

function describeStore({ id, best, nodes, hasLeader, replacedBy }: Store): string {
  const ids = [...new Set(nodes.map(({ status }) => status.nodeId))].sort();
  const voters = best.members.filter(({ kind }) => kind !== "learner");
  const state = hasLeader ? "has a leader" : "has no leader";
  return (
    `store ${id} on ${list(ids)}: ${plural(voters.length, "voter")} configured, revision ${best.revision} applied, ` +
    (replacedBy === undefined ? state : `replaced by store ${replacedBy}`)
  );
}

function timeOf({ createdAtMs }: Pick<ListedBackup, "createdAtMs">): string {
  return new Date(createdAtMs).toISOString().replace(/\.\d+Z$/, "Z");
}

function list(names: readonly string[]): string {
  return names.join(", ");
}
