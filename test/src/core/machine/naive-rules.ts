/**
 * A naive model of policies and retention: all keys are recounted for each write, and the history
 * floor is one formula. The naive model and the simulator both use it.
 */
import type { CommandBody, CommandError } from "../../../../src/core/machine/command.ts";
import {
  compactedPerEntryMax,
  pinMs,
  revisionsKeptMax,
  revisionsPinnedMax,
} from "../../../../src/core/machine/limits.ts";
import type { Policy } from "../../../../src/core/machine/policies.ts";
import { deletionType } from "../../../../src/core/machine/rule-keys.ts";
import type { Key, Version } from "./naive-records.ts";

/** A key and what it is to be; without a version it is deleted. */
export type Wanted = {
  readonly key: string;
  readonly version?: Omit<Version, "key" | "author">;
  readonly isConditional: boolean;
  readonly namesRevision?: boolean;
};

const textOf = (value: Uint8Array) => Buffer.from(value).toString();

/**
 * Why the policies among `keys`, which are in write order, reject the writes that `principal` makes
 * together.
 */
export function breachOf(
  keys: readonly Key[],
  wanted: readonly Wanted[],
  principal: string | null,
): CommandError | undefined {
  const kept = keys.filter(({ key }) => wanted.every((one) => one.key !== key));
  const after = [
    ...kept,
    ...wanted.flatMap(({ key, version }) =>
      version === undefined ? [] : [{ key, record: version }],
    ),
  ];
  for (const one of wanted) {
    const old = policiesIn(keys).find(({ prefix }) => `_policies/${prefix}` === one.key);
    if (old === undefined || one.version === undefined || one.namesRevision) continue;
    const text = textOf(one.version.value);
    const rules = Object.keys(old.policy).filter((rule) => !text.includes(`"${rule}"`));
    if (rules.length > 0 && stagedAs(keys, wanted, one) === undefined)
      return { kind: "rulesOmitted", prefix: old.prefix, rules };
  }
  for (const { prefix, policy } of policiesIn(keys)) {
    const under = wanted.filter(({ key }) => key.startsWith(prefix));
    if (policy.preconditionRequired && under.some((one) => !one.isConditional))
      return { kind: "preconditionRequired", prefix };
    if (policy.commentRequired && under.some(({ version }) => version?.comment === null))
      return { kind: "commentRequired", prefix };
    const sizeOf = (entries: typeof after) => {
      const records = entries
        .filter(({ key }) => key.startsWith(prefix))
        .map(({ record }) => record);
      const bytes = records.reduce(
        (sum, { value, rollout }) => sum + value.length + (rollout?.value.length ?? 0),
        0,
      );
      return { keys: records.length, bytes };
    };
    for (const unit of ["keys", "bytes"] as const) {
      const [used, limit = Number.POSITIVE_INFINITY] = [
        sizeOf([...keys])[unit],
        policy[`${unit}Max`],
      ];
      if (sizeOf(after)[unit] > Math.max(used, limit))
        return { kind: "prefixFull", prefix, unit, used, limit };
    }
  }
  for (const one of wanted) {
    const prefix = protectedBy(keys, one.key);
    const areTwo =
      new Set([null, principal, stagedAs(keys, wanted, one)?.author ?? null]).size === 3;
    if (prefix !== undefined && !areTwo) return { kind: "approvalRequired", prefix };
  }
  return undefined;
}

/** The staged version that `wanted` deletes, if it is the same change as the given one. */
export function stagedAs(
  keys: readonly Key[],
  wanted: readonly Wanted[],
  { key, version }: Wanted,
) {
  const isDeleted = wanted.some((one) => one.key === `_staged/${key}` && !one.version);
  const staged = keys.find((one) => isDeleted && one.key === `_staged/${key}`)?.record;
  const isSame =
    staged?.contentType === deletionType
      ? version === undefined
      : version?.leaseId === null &&
        version.contentType === staged?.contentType &&
        textOf(version.value) === textOf(staged.value);
  return isSame ? staged : undefined;
}

/** The prefix of the policy by which `key` takes two principals, if there is one. */
export function protectedBy(keys: readonly Key[], key: string): string | undefined {
  return policiesIn(keys).find(
    ({ prefix, policy }) => policy.approvalRequired && key.startsWith(prefix),
  )?.prefix;
}

function policiesIn(keys: readonly Key[]) {
  const root = "_policies/";
  return keys
    .filter(({ key }) => key.startsWith(root))
    .map(({ key, record }) => ({
      prefix: key.slice(root.length),
      policy: JSON.parse(textOf(record.value)) as Policy,
    }));
}

/** The oldest revision that can be read, as long as there is room. */
export class NaiveRetention {
  floor = 0;
  /** Whether only a pin has kept the floor where it is. */
  isHeld = false;
  #asked = 0;
  readonly #pins = new Map<string, { readonly revision: number; readonly untilMs: number }>();

  /** Records an executed command. */
  note(body: CommandBody, nowMs: number): void {
    if (body.kind === "historyCompact") this.#asked = Math.max(this.#asked, body.revision);
    if (body.kind === "historyPin")
      this.#pins.set(body.member, { revision: body.revision, untilMs: nowMs + pinMs });
  }

  /** An entry has ended at `revision`. */
  slide({ revision, nowMs }: { readonly revision: number; readonly nowMs: number }): void {
    const pinned = [...this.#pins.values()]
      .filter(({ untilMs }) => untilMs > nowMs)
      .map((pin) => pin.revision);
    const usual = revision - revisionsKeptMax;
    const wanted = Math.max(
      this.floor,
      this.#asked,
      revision - revisionsPinnedMax,
      Math.min(usual, ...pinned),
    );
    this.isHeld = wanted < usual;
    this.floor = Math.min(wanted, this.floor + compactedPerEntryMax);
  }
}
