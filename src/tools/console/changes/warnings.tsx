import { useEffect, useState } from "preact/hooks";
import { changesMax } from "../../shared/changes/writes.ts";
import { client } from "../cluster.ts";
import { isMasked } from "../design/sensitive.tsx";
import { Text } from "../design/text.tsx";
import type { Change } from "./changes.ts";
import { textOf } from "./content.ts";
import { useLeaseWarnings } from "./lease-warnings.tsx";

type Checks = "references" | "all";
type Verb = "Saving" | "Deleting" | "Approving";

/**
 * What applying the changes does besides what their diff shows. Every form that writes a key shows
 * this before it writes.
 */
export function ChangeWarnings(props: {
  readonly changes: readonly Change[];
  readonly verb: Verb;
  /** By default, only an approval detaches a key from its lease. */
  readonly keepsLeases?: boolean;
  /** Has the node check the values with a reference, or `all` values, and then against schemas too. */
  readonly checks?: Checks | undefined;
  readonly others?: readonly string[] | undefined;
}) {
  const { changes, verb, checks, others = [], keepsLeases = verb !== "Approving" } = props;
  const kept = changes.filter(({ after }) => keepsLeases && after !== undefined);
  const warnings = [
    ...changes.flatMap((change) => sideEffects(change, verb, keepsLeases)),
    ...useLeaseWarnings(kept.map(({ key, before }) => ({ key, leaseId: before?.leaseId }))),
    ...useSyntaxWarnings(changes),
    ...useCheckWarnings(changes, checks),
    ...others,
  ];
  return (
    <div aria-live="polite">
      {warnings.length > 0 && (
        <ul class="warnings" aria-label="Warnings">
          {warnings.map((warning) => (
            <li key={warning}>
              <Text text={warning} />
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

function sideEffects(
  { key, before, after }: Change,
  verb: Verb,
  keepsLeases: boolean,
): readonly string[] {
  const effects: string[] = [];
  if (before?.rollout !== undefined)
    effects.push(
      `${verb} cancels the rollout of ${key}, which is at ${before.rollout.percent}% of clients.`,
    );
  if (before?.leaseId && after !== undefined && !keepsLeases)
    effects.push(
      `Approving detaches ${key} from the lease ${before.leaseId}, so the key no longer expires.`,
    );
  return effects;
}

/** Asks the node once typing pauses. Only it knows every schema and policy. */
function useCheckWarnings(
  changes: readonly Change[],
  checks: Checks | undefined,
): readonly string[] {
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const puts = changes
    .flatMap(({ key, after }) =>
      checks && after && key ? [{ key, after, text: textOf(after) }] : [],
    )
    .filter(({ text }) => checks === "all" || text.includes("keyhold:"));
  useEffect(() => {
    if (puts.length === 0) return setWarnings([]);
    const ended = new AbortController();
    const { signal } = ended;
    const timer = setTimeout(async () => {
      const found: string[] = [];
      for (const { key, after } of puts.slice(0, changesMax)) {
        const { value, contentType } = after;
        if (value === undefined) continue;
        const checked = await client.config.check(key, value, { contentType, signal });
        if (signal.aborted) return;
        if (checked.ok) found.push(...(checked.value.warnings ?? []));
        else if (checks === "all" && checked.error.code === "schema_violation")
          found.push(checked.error.detail);
      }
      if (puts.length > changesMax) found.push(`Only ${changesMax} of the values were checked.`);
      setWarnings(found);
    }, 300);
    return () => {
      clearTimeout(timer);
      ended.abort();
    };
  }, [checks, JSON.stringify(puts.map(({ key, text }) => [key, text]))]);
  return warnings;
}

/**
 * Checks YAML text once typing pauses. The parser is large, so it is loaded only for such a value.
 */
function useSyntaxWarnings(changes: readonly Change[]): readonly string[] {
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const texts = changes.flatMap(({ key, after }) =>
    after && /yaml/i.test(after.contentType) ? [[key, textOf(after)] as const] : [],
  );
  useEffect(() => {
    if (texts.length === 0) return setWarnings([]);
    let isWanted = true;
    const timer = setTimeout(async () => {
      // The chunk cannot be loaded while the node is down, which the page already reports.
      const loaded = await import("./yaml-syntax.ts").catch(() => undefined);
      if (!isWanted || loaded === undefined) return;
      const errors = texts.map(([key, text]) => [key, loaded.yamlSyntaxError(text)] as const);
      setWarnings(
        // The parser's message can quote the text.
        errors.flatMap(([key, error]) =>
          error === undefined
            ? []
            : `${key} is not valid YAML${isMasked(key) ? "" : `: ${error}`}.`,
        ),
      );
    }, 200);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [JSON.stringify(texts)]);
  return warnings;
}
