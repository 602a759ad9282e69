/** Shows the key tree or search results beside the selected key. */
import { useEffect, useState } from "preact/hooks";
import { EntryView, NewEntry } from "./entry-view.tsx";
import { followKeys, heldPrefix, type KeyInfo, keys, keysState } from "./keys.ts";
import { Empty } from "./parts.tsx";
import { goTo, linkTo, place } from "./place.ts";
import { type Branch, treeOf } from "./tree.ts";
import { count } from "./words.ts";

/** Rows rendered initially. The rest are rendered on demand. */
const linesMax = 250;

export function ConfigView() {
  const [search, setSearch] = useState("");
  const [isNew, setNew] = useState(false);
  const prefix = heldPrefix.value;
  useEffect(() => {
    const ended = new AbortController();
    void followKeys(ended.signal);
    return () => ended.abort();
  }, [prefix]);
  const chosen = place.value.what;
  useEffect(() => setNew(false), [chosen]);
  return (
    <div class={`split ${chosen !== "" || isNew ? "chosen" : ""}`}>
      <aside class="keys">
        <div class="search">
          <input
            type="search"
            id="search"
            placeholder="Search keys"
            aria-label="Search keys"
            value={search}
            onInput={(event) => setSearch(event.currentTarget.value)}
            onKeyDown={(event) => {
              // If not all keys are loaded, load those with the typed prefix.
              if (event.key === "Enter" && keysState.value === "partial") heldPrefix.value = search;
            }}
          />
          <button type="button" onClick={() => setNew(true)}>
            New key
          </button>
        </div>
        <KeyList search={search} />
      </aside>
      <div class="entry">
        {isNew ? (
          <NewEntry onDone={(key) => (key === undefined ? setNew(false) : goTo("config", key))} />
        ) : chosen === "" ? (
          keys.value.size > 0 && <Empty>Select a key to see its value and history.</Empty>
        ) : (
          <EntryView name={chosen} key={chosen} />
        )}
      </div>
    </div>
  );
}

function KeyList({ search }: { readonly search: string }) {
  const all = [...keys.value.values()];
  if (keysState.value === "loading") return <p class="soft note">Loading keys ...</p>;
  if (all.length === 0) return <Empty command="keyhold put app/theme dark">No keys yet. Create the first one:</Empty>;
  const found = search === "" ? all : all.filter(({ key }) => key.toLowerCase().includes(search.toLowerCase()));
  return (
    <nav aria-label="Keys">
      {keysState.value === "partial" && (
        <p class="soft note">
          Showing the first {count(all.length)} keys{heldPrefix.value === "" ? "" : ` under ${heldPrefix.value}`}. Type a prefix
          and press Enter to load others.
        </p>
      )}
      {search === "" ? <Branches branches={treeOf(all)} isOpen={all.length <= 40} /> : <Found items={found} />}
      <p class="soft note">
        {search === "" ? `${count(all.length)} keys` : `${count(found.length)} of ${count(all.length)} keys`}
      </p>
    </nav>
  );
}

function Found({ items }: { readonly items: readonly KeyInfo[] }) {
  return (
    <ul class="tree">
      <Lines items={items} line={(item) => <KeyLine item={item} name={item.key} key={item.key} />} />
    </ul>
  );
}

function Branches({ branches, isOpen }: { readonly branches: readonly Branch<KeyInfo>[]; readonly isOpen: boolean }) {
  return (
    <ul class="tree">
      <Lines items={branches} line={(branch) => <BranchLine branch={branch} isOpen={isOpen} key={branch.path} />} />
    </ul>
  );
}

function Lines<Item>({ items, line }: { readonly items: readonly Item[]; readonly line: (item: Item) => preact.JSX.Element }) {
  const [shown, setShown] = useState(linesMax);
  return (
    <>
      {items.slice(0, shown).map(line)}
      {items.length > shown && (
        <li>
          <button type="button" class="plain" onClick={() => setShown(shown + 4 * linesMax)}>
            {count(items.length - shown)} more
          </button>
        </li>
      )}
    </>
  );
}

function BranchLine({ branch, isOpen }: { readonly branch: Branch<KeyInfo>; readonly isOpen: boolean }) {
  const { name, path, item, children } = branch;
  // The selected key's ancestors start expanded.
  const [isUnfolded, setUnfolded] = useState(isOpen || place.value.what.startsWith(`${path}/`));
  if (children.length === 0 && item !== undefined) return <KeyLine item={item} name={name} />;
  return (
    <li>
      <button type="button" class="branch" aria-expanded={isUnfolded} onClick={() => setUnfolded(!isUnfolded)}>
        {name}/<span class="soft"> {count(branch.count)}</span>
      </button>
      {isUnfolded && (
        <>
          {item !== undefined && (
            <ul class="tree">
              <KeyLine item={item} name={name} />
            </ul>
          )}
          <Branches branches={children} isOpen={isOpen} />
        </>
      )}
    </li>
  );
}

function KeyLine({ item, name }: { readonly item: KeyInfo; readonly name: string }) {
  const isChosen = place.value.what === item.key;
  return (
    <li>
      <a
        href={linkTo("config", item.key)}
        aria-current={isChosen ? "true" : undefined}
        class={item.isFresh === true ? "fresh" : ""}
        // A new element restarts the highlight animation on each change.
        key={item.modRevision}
        data-testid={`key-${item.key}`}
      >
        {name}
      </a>
    </li>
  );
}
