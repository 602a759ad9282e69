import { useEffect, useState } from "preact/hooks";
import { withMovedReferences } from "../../../openapi/client/config/references.ts";
import { err, ok, type Result } from "../../core/base/result.ts";
import type { LeftOut } from "../shared/changes/left-out.ts";
import { planOf } from "../shared/changes/plan.ts";
import { copyMistake } from "../shared/changes/prefixes.ts";
import type { Change, Outcome } from "./changes/changes.ts";
import { isSameAsShown } from "./changes/content.ts";
import { ContentDiff, Excerpt } from "./changes/diff.tsx";
import { LeftOutList } from "./changes/left-out.tsx";
import { OutcomeNotice } from "./changes/outcome.tsx";
import { readPrefix } from "./changes/read-prefix.ts";
import { client } from "./cluster.ts";
import { Badge, Loading } from "./design/labels.tsx";
import { lazy } from "./design/lazy.tsx";
import { Action } from "./design/permitted.tsx";
import { Masked } from "./design/sensitive.tsx";
import { Text } from "./design/text.tsx";
import { Empty, Problem } from "./parts.tsx";
import { currentUrl, goTo } from "./routing.ts";
import { count, counted } from "./words.ts";

const SaveDialog = lazy(async () => (await import("./changes/save-dialog.tsx")).SaveDialog);

const pageRows = 100;

export function CompareView() {
  const { parameters } = currentUrl.value;
  const [source, target] = [parameters.get("source") ?? "", parameters.get("target") ?? ""];
  const [runs, setRuns] = useState<{
    readonly count: number;
    readonly outcome?: Outcome;
    readonly leftOut?: readonly LeftOut[];
  }>({
    count: 0,
  });
  return (
    <section class="compare">
      <h1>Compare</h1>
      <form
        class="toolbar"
        key={parameters.toString()}
        onSubmit={(event) => {
          event.preventDefault();
          const entered = new FormData(event.currentTarget);
          goTo("compare", "", {
            source: String(entered.get("source")),
            target: String(entered.get("target")),
          });
          setRuns({ count: runs.count + 1 });
        }}
      >
        <label class="field">
          Target prefix
          <input
            name="target"
            placeholder="prod/"
            defaultValue={target}
            required
            spellcheck={false}
          />
        </label>
        <label class="field">
          Source prefix
          <input
            name="source"
            placeholder="staging/"
            defaultValue={source}
            required
            spellcheck={false}
          />
        </label>
        <button type="submit">Compare</button>
      </form>
      <OutcomeNotice outcome={runs.outcome}>
        <LeftOutList leftOut={runs.leftOut ?? []} />
      </OutcomeNotice>
      {source === "" || target === "" ? (
        <Empty>
          Enter two prefixes to see what differs, and to copy changes from the source to the target.
        </Empty>
      ) : (
        <Comparison
          source={source}
          target={target}
          onDone={(outcome, leftOut = []) => setRuns({ count: runs.count + 1, outcome, leftOut })}
          key={`${runs.count} ${parameters}`}
        />
      )}
    </section>
  );
}

/** Does not watch the prefixes, so that what is copied is what the user saw. */
function Comparison(props: {
  readonly source: string;
  readonly target: string;
  readonly onDone: (outcome: Outcome, leftOut?: readonly LeftOut[]) => void;
}) {
  const { source, target, onDone } = props;
  const [found, setFound] = useState<Awaited<ReturnType<typeof differences>>>();
  const [chosen, setChosen] = useState<ReadonlySet<Change>>(new Set());
  const [shown, setShown] = useState(pageRows);
  const [isConfirming, setConfirming] = useState(false);
  useEffect(() => void differences(source, target).then(setFound), []);
  if (found === undefined) return <Loading />;
  if (!found.ok) return <Problem text={found.error} />;
  const { changes, equal, leased } = found.value;
  const skipped = leased === 0 ? "" : `, apart from ${counted(leased, "source key")} on a lease`;
  if (changes.length === 0) return <Empty>The two prefixes are equal{skipped}.</Empty>;
  const toggle = (change: Change) => {
    const next = new Set(chosen);
    if (!next.delete(change)) next.add(change);
    setChosen(next);
  };
  const denial = chosen.size === 0 ? "Select the differences to copy." : undefined;
  const labels = [`Current: ${target}`, `New: from ${source}`] as const;
  return (
    <>
      <div class="notice">
        {counted(changes.length, "difference")}, {counted(equal, "equal key")}
        {skipped}
        <button
          type="button"
          onClick={() =>
            setChosen(new Set(chosen.size > 0 ? [] : changes.filter(({ after }) => after)))
          }
        >
          {chosen.size > 0 ? "Clear selection" : "Select all but deletions"}
        </button>
        <Action denial={denial} isPrimary onClick={() => setConfirming(true)}>
          Copy {count(chosen.size)} selected
        </Action>
      </div>
      <div class="scroll">
        <table aria-label="Differences">
          <thead>
            <tr>
              {["Key", ...labels].map((head) => (
                <th scope="col" key={head}>
                  {head}
                </th>
              ))}
              <th scope="col">
                <span class="hidden">Diff</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {changes.slice(0, shown).map((change) => (
              <Difference
                change={change}
                name={change.key.slice(target.length)}
                source={source}
                labels={labels}
                isChosen={chosen.has(change)}
                onToggle={() => toggle(change)}
                key={change.key}
              />
            ))}
          </tbody>
        </table>
      </div>
      {changes.length > shown && (
        <div class="toolbar">
          <button type="button" onClick={() => setShown(shown + pageRows)}>
            Show more ({count(changes.length - shown)} left)
          </button>
        </div>
      )}
      {isConfirming && (
        <SaveDialog
          changes={deletesLast(changes.filter((change) => chosen.has(change)))}
          skipsPending
          copy={{ source, target }}
          onDone={onDone}
          onCancel={() => setConfirming(false)}
        />
      )}
    </>
  );
}

/** If a copy of several transactions fails, a renamed key must still have its old name. */
function deletesLast(changes: readonly Change[]): readonly Change[] {
  return [...changes.filter(({ after }) => after), ...changes.filter(({ after }) => !after)];
}

function Difference(props: {
  readonly change: Change;
  /** The key without its prefix. */
  readonly name: string;
  readonly source: string;
  readonly labels: readonly [string, string];
  readonly isChosen: boolean;
  readonly onToggle: () => void;
}) {
  const { change, name, source, labels, isChosen, onToggle } = props;
  const { key, before, after } = change;
  const [isOpen, setOpen] = useState(false);
  const isRetyped = before && after && before.contentType !== after.contentType;
  const cell = (side: 0 | 1) => (
    <Masked name={key} source={source + name}>
      {isRetyped && <Badge tone="warn">{[before, after][side]?.contentType}</Badge>}
      <Excerpt before={before} after={after} side={side} />
    </Masked>
  );
  return (
    <>
      <tr>
        <th scope="row">
          <label>
            <input type="checkbox" checked={isChosen} onChange={onToggle} />
            <Text text={name || key} />
          </label>
        </th>
        <td data-label="Current">{before ? cell(0) : <span class="soft">Not set</span>}</td>
        <td data-label="New">{after ? cell(1) : <Badge tone="bad">copying deletes it</Badge>}</td>
        <td>
          <button
            type="button"
            class="plain"
            aria-label={`Diff of ${key}`}
            aria-expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          >
            Diff
          </button>
        </td>
      </tr>
      {isOpen && (
        <tr>
          <td colSpan={4}>
            <ContentDiff name={key} before={before} after={after} labels={labels} />
          </td>
        </tr>
      )}
    </>
  );
}

/**
 * The changes that would make the target equal to the source, and the number of keys that are equal
 * already. `leased` counts the source's keys on a lease, which are not compared.
 */
export type Differences = {
  readonly changes: readonly Change[];
  readonly equal: number;
  readonly leased: number;
};

/** Compares two prefixes at one revision. */
export async function differences(
  source: string,
  target: string,
): Promise<Result<Differences, string>> {
  const mistake = await copyMistake(client, { from: source, to: target, target, isPrefix: true });
  if (!mistake.ok) return err(`Cannot list ${target}: ${mistake.error.detail}`);
  if (mistake.value !== undefined) return err(`Cannot compare: ${mistake.value}.`);
  const from = await readPrefix(source);
  if (!from.ok) return from;
  // Copying from it could only delete every key of the target.
  if (from.value.items.length === 0) return err(`There are no keys under ${source}.`);
  const to = await readPrefix(target, from.value.revision);
  if (!to.ok) return to;

  const entries = new Map(
    from.value.items.map((item) => [
      target + item.key.slice(source.length),
      { ...item, value: withMovedReferences(item.value, { source, target }) },
    ]),
  );
  const current = new Map(to.value.items.map((item) => [item.key, item]));
  // The copy of a key on a lease would never expire.
  for (const [key, { leaseId }] of entries)
    if (leaseId !== null) for (const side of [entries, current]) side.delete(key);
  const { steps } = planOf(
    { entries, isSameValue: isSameAsShown, prunePrefix: target, prunesLeased: true },
    current,
  );
  return ok({
    leased: from.value.items.length - entries.size,
    changes: steps.slice().sort((a, b) => (a.key < b.key ? -1 : 1)),
    equal: entries.size - steps.filter(({ after }) => after !== undefined).length,
  });
}
