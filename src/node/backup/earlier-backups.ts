/**
 * Gathers the evidence for `restore-check.ts`. It lists this node's locations, shares them
 * with the other nodes, and chooses the first state of a new cluster.
 */

import { messageOf } from "../../core/base/assert.ts";
import type { BackupReport, LocationReport } from "../../core/base/backup-report.ts";
import { err, ok, type Result } from "../../core/base/result.ts";
import type { Wait } from "../../core/base/waiting.ts";
import { SettingContradicted } from "../bootstrap/errors.ts";
import type { BackupCheck, PeerReports } from "../bootstrap/ports.ts";
import { bestSurvivor, restoringFounder } from "../bootstrap/restoring-founder.ts";
import type { Keyring } from "../security/encryption.ts";
import type { ProtectionSettings } from "../settings/protections.ts";
import type { NodeSettings } from "../settings/settings.ts";
import type { InstanceSet } from "../transport/cluster-info.ts";
import {
  essentialNames,
  findInCatalog,
  parseCatalog,
  readCatalog,
  type SnapshotSource,
} from "./catalog.ts";
import { type Location, LocationUnavailable } from "./location.ts";
import { type Catalog, ownershipOf } from "./ownership.ts";
import { checkProtections } from "./required-protections.ts";
import {
  backupElsewhere,
  type Founding,
  foundingBlocker,
  type Listing,
  laterBackup,
  type Origin,
} from "./restore-check.ts";
import { headOf, InvalidSnapshot } from "./snapshot-reader.ts";
import { claimBlocker } from "./takeover.ts";

type Settings = Pick<
  NodeSettings,
  "nodeId" | "restoreFrom" | "recoverStore" | "abandonStore" | "takeOverFrom"
> &
  ProtectionSettings;

type Sources = {
  /** Undefined if the node makes no backups. */
  readonly location: Location | undefined;
  /** Finds out what `KEYHOLD_RESTORE_FROM` leads to. */
  readonly resolveSource: () => Promise<SnapshotSource>;
  readonly masterKeys: () => Keyring | undefined;
  /** Called with the cause of a failed listing, unless the previous one had the same. */
  readonly onFailure: (url: string, why: string) => void;
};

/** The first state of a cluster, which has passed the check. */
export type FirstState = {
  /** Undefined for an empty store. */
  readonly origin: Origin | undefined;
  /** Undefined for an empty store, and for a survivor's log. */
  readonly snapshot?: Required<SnapshotSource> | undefined;
  readonly warning?: string | undefined;
  /** What the first state was compared with. */
  readonly listings: readonly Listing[];
};

/** What `KEYHOLD_RESTORE_FROM` leads to. */
type Offer = {
  /** Undefined if it names a file. */
  readonly listing: Listing | undefined;
  readonly backup: Result<Omit<FirstState, "listings">, unknown>;
};

/** The location has several stores, and an operator must choose one. */
class OpenChoice extends Error {}

export class EarlierBackups implements BackupCheck {
  /** Undefined if the node makes no backups. */
  readonly location: Location | undefined;
  readonly #settings: Settings;
  readonly #catalog: Polled<Catalog> | undefined;
  readonly #offer: Polled<Offer> | undefined;
  #blocker: Wait | undefined;

  constructor(settings: Settings, sources: Sources) {
    const { location, onFailure } = sources;
    const { restoreFrom } = settings;
    this.location = location;
    this.#settings = settings;
    this.#catalog =
      location &&
      new Polled(
        () => readCatalog(location),
        (why) => onFailure(location.url, why),
      );
    this.#offer =
      restoreFrom === ""
        ? undefined
        : new Polled(offerReader(settings, sources), (why) => onFailure(restoreFrom, why));
    this.#blocker = awaiting(settings.nodeId);
  }

  report(): BackupReport {
    return { locations: this.#locations(), blocker: this.#blocker };
  }

  agree(set: InstanceSet, peers: PeerReports): Result<readonly LocationReport[], Wait> {
    const { nodeId, restoreFrom, recoverStore } = this.#settings;
    const silent = Object.keys(set).find((id) => id !== nodeId && !peers.has(id));
    if (silent !== undefined) return err(awaiting(silent));
    const isRecovery = bestSurvivor(set) !== undefined;
    if (!isRecovery && recoverStore !== "" && restoreFrom === "")
      return this.#published(err(this.#noSurvivor()));

    const founder = restoringFounder(set);
    if (founder !== undefined && founder !== nodeId) {
      const blocker = peers.get(founder)?.blocker;
      return blocker === undefined ? ok([]) : err(blocker);
    }

    // A node that will not be a founder need not have access to the backups.
    const others = [...peers.values()]
      .flatMap((report) => report?.locations ?? [])
      .filter(({ node, error }) => error === undefined || node in set);
    // A log's revision is known only once it has been replayed, which happens after the founding.
    const checked = isRecovery
      ? this.#listings(others, { hasSources: false })
      : this.firstState(others);
    if (!checked.ok) return this.#published(checked);
    const taken = this.#takenLocation(others, founder === undefined);
    return this.#published(taken ? err(taken) : ok(founder === undefined ? [] : others));
  }

  /** The wait if another store owns the `KEYHOLD_BACKUP_TO` of any node. */
  #takenLocation(others: readonly LocationReport[], startsAtOne: boolean): Wait | undefined {
    const targets = [...this.#locations(), ...others].filter(({ isSource }) => !isSource);
    for (const { url, catalog } of listingsIn(targets)) {
      const ownership = ownershipOf(catalog);
      const detail = claimBlocker(ownership, url, startsAtOne ? "" : this.#settings.takeOverFrom);
      const abandon = `. To replace it with an empty store, also set KEYHOLD_ABANDON_STORE=${ownership.owner ?? "ID"}`;
      if (detail !== undefined)
        return { reason: "other_store", detail: startsAtOne ? detail + abandon : detail };
    }
    return undefined;
  }

  /**
   * Chooses the first state, or says what it waits for. Call it until it succeeds. `log` is what a
   * survivor has replayed. Throws SettingContradicted if `KEYHOLD_RESTORE_FROM` is unusable.
   */
  firstState(others: readonly LocationReport[], log?: Origin): Result<FirstState, Wait> {
    if (log !== undefined) return this.#fromLog(others, log);
    if (this.#offer !== undefined) return this.#fromBackup(others, this.#offer.latest());
    const listings = this.#listings(others, { hasSources: true });
    if (!listings.ok) return listings;
    return this.#checked({ origin: undefined, listings: listings.value }, "nothing");
  }

  #fromLog(others: readonly LocationReport[], log: Origin): Result<FirstState, Wait> {
    const { nodeId, abandonStore } = this.#settings;
    const listed = this.#listings(others, { hasSources: false });
    if (!listed.ok) return listed;
    const listings = listed.value;
    const own = listings.filter(({ node }) => node === nodeId);
    const ahead = log.storeId === abandonStore ? undefined : laterBackup(log, own)?.backup;
    const snapshot = ahead && this.location && { location: this.location, name: ahead.name };
    return this.#checked({ origin: ahead ?? log, snapshot, listings }, "log");
  }

  #fromBackup(
    others: readonly LocationReport[],
    offer: Result<Offer, unknown> | undefined,
  ): Result<FirstState, Wait> {
    const { nodeId: node, restoreFrom: url } = this.#settings;
    if (offer === undefined) return err(unavailable({ node, url, isSource: true }));
    const backup = offer.ok ? offer.value.backup : offer;
    if (!backup.ok) return err(this.#withoutBackup(others, backup.error));

    const listings = this.#listings(others, { hasSources: true });
    if (!listings.ok) return listings;
    const isFile = offer.ok && offer.value.listing === undefined;
    const state = { ...backup.value, listings: listings.value };
    return this.#checked(state, isFile ? "file" : "location");
  }

  #withoutBackup(others: readonly LocationReport[], error: unknown): Wait {
    const { nodeId: node, restoreFrom: url } = this.#settings;
    if (error instanceof LocationUnavailable)
      return unavailable({ node, url, isSource: true, error: error.message });
    if (error instanceof OpenChoice) return { reason: "other_store", detail: error.message };
    if (error instanceof InvalidSnapshot) throw cannotRestore(url, error);

    const reports = [...this.#locations(), ...others];
    const pending = reports.find(({ names, error }) => names === undefined && error === undefined);
    const wait = pending ? unavailable(pending) : backupElsewhere(node, listingsIn(reports));
    if (wait === undefined) throw cannotRestore(url, error);
    return wait;
  }

  #checked(state: FirstState, chosenBy: Founding["chosenBy"]): Result<FirstState, Wait> {
    const { nodeId: node, abandonStore } = this.#settings;
    const founding = { node, origin: state.origin, chosenBy, abandonStore };
    const blocker = foundingBlocker(founding, state.listings);
    return blocker === undefined ? ok(state) : err(blocker);
  }

  /**
   * All listings, once every location has responded. Without `hasSources`, it leaves out
   * `KEYHOLD_RESTORE_FROM`, which may be left from an earlier restore.
   */
  #listings(
    others: readonly LocationReport[],
    { hasSources }: { readonly hasSources: boolean },
  ): Result<readonly Listing[], Wait> {
    const reports = [...this.#locations(), ...others].filter((one) => hasSources || !one.isSource);
    const unlisted = reports.find(({ names }) => names === undefined);
    return unlisted === undefined ? ok(listingsIn(reports)) : err(unavailable(unlisted));
  }

  /** The source comes first, so that it counts if both settings name one location. */
  #locations(): readonly LocationReport[] {
    const { nodeId: node, restoreFrom } = this.#settings;
    const reports: LocationReport[] = [];
    const add = (url: string, isSource: boolean, listed?: Result<Catalog, unknown>) =>
      reports.push({
        node,
        url,
        isSource,
        names: listed?.ok === true ? essentialNames(listed.value) : undefined,
        error: listed?.ok === false ? messageOf(listed.error) : undefined,
      });

    const offer = this.#offer?.latest();
    if (offer?.ok === true) {
      const { listing } = offer.value;
      if (listing !== undefined) add(listing.url, true, ok(listing.catalog));
    } else if (this.#offer !== undefined && !isMissing(offer?.error)) add(restoreFrom, true, offer);
    if (this.location !== undefined) add(this.location.url, false, this.#catalog?.latest());
    return reports;
  }

  #noSurvivor(): Wait {
    // The setting may be left from an earlier recovery, and a restore needs the owner's id.
    const own = this.#catalog?.latest();
    const takeOver =
      own?.ok && own.value.backups.length > 0
        ? `, with KEYHOLD_TAKE_OVER_FROM=${ownershipOf(own.value).owner ?? "ID"}`
        : "";
    return {
      reason: "no_surviving_log",
      detail:
        `KEYHOLD_RECOVER_STORE is set, but no node has a log of store ${this.#settings.recoverStore}. Check that the data directories are mounted, and start every node that has data. ` +
        `If none is left, remove the setting, and set KEYHOLD_RESTORE_FROM to restore a backup${takeOver}`,
    };
  }

  #published<Value>(result: Result<Value, Wait>): Result<Value, Wait> {
    this.#blocker = result.ok ? undefined : result.error;
    return result;
  }
}

/** The returned function rejects if the setting cannot be resolved or listed. */
function offerReader(
  settings: Settings,
  { resolveSource, masterKeys }: Sources,
): () => Promise<Offer> {
  // A source that works is kept, and with it the credentials that it has fetched.
  let working: SnapshotSource | undefined;
  return async () => {
    const source = working ?? (await resolveSource());
    working = undefined;
    const offer = await offerIn(source, settings, masterKeys());
    if (offer.backup.ok) working = source;
    return offer;
  };
}

async function offerIn(
  { location, name: file }: SnapshotSource,
  settings: Settings,
  masterKeys: Keyring | undefined,
): Promise<Offer> {
  const { nodeId: node, takeOverFrom } = settings;
  // This finds a missing key or protection while the nodes have agreed to nothing.
  const open = async (name: string) => {
    const snapshot = { read: () => location.read(name), masterKeys };
    const origin = await headOf(snapshot);
    await checkProtections(snapshot, settings);
    return { origin, snapshot: { location, name } };
  };
  if (file !== undefined) return { listing: undefined, backup: await open(file).then(ok, err) };

  const catalog = await readCatalog(location);
  const openNewest = async () => {
    const { name, choice, warning } = findInCatalog(location, catalog, takeOverFrom);
    if (choice !== undefined) throw new OpenChoice(choice);
    // It is compared by its name, like the others.
    const origin = catalog.backups.find((backup) => backup.name === name);
    return { ...(await open(name)), origin, warning };
  };
  const backup = await openNewest().then(ok, err);
  return { listing: { node, url: location.url, catalog }, backup };
}

/** The locations that have responded. Of a node's two reports for one, the first counts. */
function listingsIn(reports: readonly LocationReport[]): readonly Listing[] {
  return reports.flatMap(({ node, url, names }, i) =>
    names === undefined || reports.findIndex((one) => one.node === node && one.url === url) < i
      ? []
      : [{ node, url, catalog: parseCatalog(names.map((name) => ({ name }))) }],
  );
}

/** Only the restoring node needs the path in `KEYHOLD_RESTORE_FROM`. */
function isMissing(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "ENOENT";
}

function awaiting(node: string): Wait {
  return { reason: "forming", detail: `waiting for ${node} to compare the backups of all nodes` };
}

function unavailable({ node, url, isSource, error = "no response yet" }: LocationReport): Wait {
  const detail = isSource
    ? `${node} cannot read the backups in ${url}: ${error}. Check KEYHOLD_RESTORE_FROM and its credentials`
    : `${node} cannot check ${url} for the backups of an earlier store: ${error}. ` +
      "No cluster is founded until it can be listed. Check KEYHOLD_BACKUP_TO, and its mount or credentials";
  return { reason: "backups_unavailable", detail };
}

export function whyUnusable(error: unknown): string {
  return error instanceof InvalidSnapshot ? `the snapshot ${error.message}` : messageOf(error);
}

export function cannotRestore(url: string, error: unknown, advice = ""): SettingContradicted {
  const message = `cannot restore from KEYHOLD_RESTORE_FROM=${url}: ${whyUnusable(error)}. Correct that and start this node again${advice}`;
  return new SettingContradicted({ message, exitCode: 78 });
}

const repeatMs = 2_000;
/** An older listing may lack the backups of a cluster that has run in the meantime. */
const ageMsMax = 30_000;

/**
 * Repeats a read in the background, one at a time, and only while its result is asked for. So a node
 * that has data never reads.
 */
class Polled<Value> {
  readonly #read: () => Promise<Value>;
  readonly #onFailure: (why: string) => void;
  #result: Result<Value, unknown> | undefined;
  #readAtMs = Number.NEGATIVE_INFINITY;
  #isReading = false;

  constructor(read: () => Promise<Value>, onFailure: (why: string) => void) {
    this.#read = read;
    this.#onFailure = onFailure;
  }

  /** Undefined if there is no recent result. */
  latest(): Result<Value, unknown> | undefined {
    const ageMs = performance.now() - this.#readAtMs;
    if (ageMs >= repeatMs && !this.#isReading) void this.#refresh();
    return ageMs < ageMsMax ? this.#result : undefined;
  }

  async #refresh(): Promise<void> {
    this.#isReading = true;
    const before = this.#result?.ok === false ? messageOf(this.#result.error) : undefined;
    const result = await this.#read().then(ok, err);
    if (!result.ok && messageOf(result.error) !== before) this.#onFailure(messageOf(result.error));
    this.#result = result;
    [this.#isReading, this.#readAtMs] = [false, performance.now()];
  }
}
