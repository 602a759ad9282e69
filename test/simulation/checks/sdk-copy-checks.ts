import type { CommittedFact } from "./committed-log.ts";
import type { Finding } from "./finding.ts";
import { purgedRevisions } from "./purged-versions.ts";
import type { SdkCopy, SdkCurrentCopy } from "./sdk-records.ts";
import { valueText } from "./sdk-watch-checks.ts";

/**
 * Checks live copies of `storeId`: each shows its whole prefix at one revision of the log, and
 * never an older revision than before, even after its process restarts.
 */
export function checkSdkCopies(
  facts: readonly CommittedFact[],
  copies: readonly SdkCopy[],
  { storeId, findingsMax }: { readonly storeId: string; readonly findingsMax: number },
): readonly Finding[] {
  const findings: Finding[] = [];
  for (const copy of copies) {
    const detail = checkCopy(facts, copy, storeId);
    if (detail !== null)
      findings.push({
        check: "SDK copies",
        detail: `machine ${copy.machine}, prefix "${copy.prefix}": ${detail}`,
      });
  }
  return findings.slice(0, findingsMax);
}

/**
 * Checks that no client was listed as current while its program saw an older value. The program may
 * have received later changes by the time that the list arrived.
 */
export function checkCurrentCopies(
  facts: readonly CommittedFact[],
  copies: readonly SdkCurrentCopy[],
  { storeId, findingsMax }: { readonly storeId: string; readonly findingsMax: number },
): readonly Finding[] {
  const findings = copies.flatMap(({ program, prefix, listedAt, rejected, ...state }) => {
    if (state.storeId !== storeId) return [];
    // A value is also rejected when a key that it refers to is deleted.
    const hasChangedSince = (name: string) => {
      let keys = [prefix + name];
      for (const { revision, changes } of facts.flatMap(({ batches }) => batches)) {
        if (revision > state.revision) break;
        for (const change of changes) {
          if (!("key" in change) || !keys.includes(change.key)) continue;
          if (revision > listedAt) return true;
          if (change.key === prefix + name)
            keys = [change.key, ...("record" in change ? referredKeys(change.record.value) : [])];
        }
      }
      return false;
    };
    const older = rejected.find((name) => !hasChangedSince(name));
    const states = [{ ...state, revision: Math.max(listedAt, state.revision) }];
    const detail =
      rejected.length === 0
        ? checkCopy(facts, { prefix, states }, storeId)
        : older === undefined
          ? null
          : `it rejects the value of ${older}`;
    if (detail === null) return [];
    return {
      check: "current clients",
      detail: `${program}, prefix "${prefix}", was current at ${listedAt}: ${detail}`,
    };
  });
  return findings.slice(0, findingsMax);
}

function checkCopy(
  facts: readonly CommittedFact[],
  { prefix, states }: Omit<SdkCopy, "machine">,
  storeId: string,
): string | null {
  const decoder = new TextDecoder();
  const truth = facts.flatMap(({ batches }) => batches);
  const stored = new Map<string, string>();
  const purged = purgedRevisions(facts);
  /** For each name whose version was purged later, the values of a copy that skipped it. */
  const earlier = new Map<string, readonly (string | undefined)[]>();
  let next = 0;
  let known = 0;
  for (const state of states) {
    if (state.storeId !== storeId) continue;
    const { revision } = state;
    if (revision < known) return `it shows ${revision} after ${known}`;
    known = revision;
    for (
      let batch = truth[next];
      batch !== undefined && batch.revision <= revision;
      batch = truth[++next]
    ) {
      for (const change of batch.changes) {
        if (!("key" in change) || !change.key.startsWith(prefix)) continue;
        const name = change.key.slice(prefix.length);
        if (purged.has(batch.revision))
          earlier.set(name, [...(earlier.get(name) ?? []), stored.get(name)]);
        else earlier.delete(name);
        if (change.kind === "configPut") stored.set(name, decoder.decode(change.record.value));
        else stored.delete(name);
      }
    }
    const values = new Map(
      Object.entries(state.value).map(([name, value]) => [name, valueText(value)]),
    );
    const { resolved, broken } = resolve(stored, prefix);
    const linesOf = (texts: ReadonlyMap<string, string>) =>
      [...texts]
        .filter(([name]) => !broken.has(name))
        .filter(([name]) => earlier.get(name)?.includes(values.get(name)) !== true)
        .map(([name, text]) => `${name}=${text}`);
    const [shown, there] = [linesOf(values), linesOf(resolved)];
    if (shown.sort().join() !== there.sort().join())
      return `at ${revision} it shows ${shown.join()}; there is ${there.join()}`;
  }
  return null;
}

const referencePattern = /{"\$ref":"keyhold:([^"]+)"}/g;

function referredKeys(value: Uint8Array): readonly string[] {
  return Array.from(
    new TextDecoder().decode(value).matchAll(referencePattern),
    ([, key = ""]) => key,
  );
}

/** Replaces references to whole keys. A name with a broken one may show any earlier value, or none. */
function resolve(stored: ReadonlyMap<string, string>, prefix: string) {
  const broken = new Set<string>();
  const resolved = new Map(
    [...stored].map(([name, text]) => [
      name,
      text.replaceAll(referencePattern, (reference, key: string) => {
        const target = stored.get(key.slice(prefix.length));
        if (target === undefined) broken.add(name);
        return target ?? reference;
      }),
    ]),
  );
  return { resolved, broken };
}
