import { useMemo, useState } from "preact/hooks";
import type { ConfigItem } from "../../../../openapi/client/index.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import type { Outcome } from "../changes/changes.ts";
import { textOf } from "../changes/content.ts";
import type { OnOutcome } from "../changes/outcome.tsx";
import { useProtection } from "../changes/protection.tsx";
import { client } from "../cluster.ts";
import { usePolled } from "../countdown.tsx";
import { Ago, Badge } from "../design/labels.tsx";
import { lazy } from "../design/lazy.tsx";
import { Action, Denial, mayRead, useDenial, usePartialDenial } from "../design/permitted.tsx";
import { Person } from "../design/person.tsx";
import { Masked } from "../design/sensitive.tsx";
import { Text } from "../design/text.tsx";
import { Pager, Search } from "../paging.tsx";
import { Empty, Problem } from "../parts.tsx";
import { currentUrl, linkTo } from "../routing.ts";
import { count, counted } from "../words.ts";
import { type Row, useFolder } from "./use-folder.ts";

const ImportDialog = lazy(async () => (await import("./file-dialog.tsx")).ImportDialog);
const ExportDialog = lazy(async () => (await import("./file-dialog.tsx")).ExportDialog);
const DeleteFolderDialog = lazy(
  async () => (await import("./erase-dialogs.tsx")).DeleteFolderDialog,
);

const previewMax = 200;
const reasonId = "cannot-write";

type Marks = {
  readonly schemas: readonly string[];
  readonly policies: readonly string[];
  readonly pending: readonly string[];
};

export function FolderView(props: {
  readonly prefix: string;
  readonly onNew: () => void;
  readonly onOutcome: OnOutcome;
}) {
  const { prefix, onNew, onOutcome } = props;
  const { q: search = "", after = "" } = Object.fromEntries(currentUrl.value.parameters);
  const [hasSystem, setSystem] = useState(false);
  const [dialog, setDialog] = useState<"import" | "export" | "delete">();
  const { rows, isLoading, next, problem } = useFolder({
    prefix,
    search,
    after,
    hidesSystem: prefix === "" && !hasSystem,
  });
  const marks = usePolled(() => readMarks(prefix), prefix)?.value;
  const [cannotWrite, cannotPropose] = [
    usePartialDenial("write", prefix),
    usePartialDenial("write", stagedRoot + prefix),
  ];
  const denial = cannotPropose && cannotWrite;
  const cannotRead = useDenial([{ verb: "read", prefix }]);
  const cannotDeleteAll = useDenial([{ verb: "delete", prefix }]);
  const cannotProposeAll = useDenial([{ verb: "write", prefix: stagedRoot + prefix }]);
  const cannotDelete = cannotRead ?? (cannotProposeAll && cannotDeleteAll);
  const protection = useProtection([prefix]);
  // Every poll returns new arrays. Given the same element, Preact skips the table, until the
  // relative times are due.
  const table = useMemo(
    () => <Table prefix={prefix} rows={rows} marks={marks} />,
    [rows, JSON.stringify(marks), Math.floor(Date.now() / 30_000)],
  );
  const close = (outcome?: Outcome, folder?: string) => {
    setDialog(undefined);
    onOutcome(outcome, folder);
  };
  return (
    <section>
      <h1 class={prefix === "" ? "" : "key"}>{prefix === "" ? "Keys" : prefix}</h1>
      {protection && (
        <p class="soft">
          <Text text={protection} /> <Badge tone="warn">protected</Badge>
        </p>
      )}
      <div class="toolbar">
        <Search label="Search names and values" />
        <Action denial={denial} reasonId={reasonId} onClick={() => setDialog("import")}>
          Import
        </Action>
        <button type="button" onClick={() => setDialog("export")}>
          Export
        </button>
        {prefix !== "" && cannotDelete === undefined && (
          <button type="button" onClick={() => setDialog("delete")}>
            Delete folder
          </button>
        )}
        <Action denial={denial} reasonId={reasonId} isPrimary onClick={onNew}>
          New key
        </Action>
      </div>
      <Denial id={reasonId} text={denial} />
      {cannotRead !== undefined && problem === undefined && (
        <p class="soft note">You see only the keys that you may read.</p>
      )}
      <Problem text={problem} />
      {rows.length > 0 && table}
      {rows.length === 0 && !isLoading && problem === undefined && (
        <Empty>
          {after !== ""
            ? "There are no more keys."
            : search === ""
              ? cannotRead === undefined
                ? "There are no keys here yet."
                : "There are no keys here that you may read."
              : "No name or value matches the search."}
        </Empty>
      )}
      <div class="toolbar summary soft">
        <span role="status">
          {isLoading ? "Loading ..." : summaryOf(rows, after !== "" || next !== null)}
        </span>
        {prefix === "" && (
          <label>
            <input type="checkbox" checked={hasSystem} onChange={() => setSystem(!hasSystem)} />
            Show schemas and policies
          </label>
        )}
        <Pager next={next} />
      </div>
      {dialog === "import" && <ImportDialog prefix={prefix} onClose={close} />}
      {dialog === "export" && <ExportDialog prefix={prefix} onClose={close} />}
      {dialog === "delete" && <DeleteFolderDialog prefix={prefix} onClose={close} />}
    </section>
  );
}

function summaryOf(rows: readonly Row[], isPaged: boolean): string {
  const keys = rows.filter(({ item }) => item !== undefined).length;
  const parts = [
    rows.length > keys && counted(rows.length - keys, "folder"),
    keys > 0 && counted(keys, "key"),
  ];
  return `${parts.filter(Boolean).join(" and ")}${isPaged && rows.length > 0 ? " on this page" : ""}`;
}

function Table(props: {
  readonly prefix: string;
  readonly rows: readonly Row[];
  readonly marks: Marks | undefined;
}) {
  const { prefix, rows, marks } = props;
  return (
    <div class="scroll">
      <table class="folder">
        <thead>
          <tr>
            {["Name", "Value", "Version", "Author", "Updated"].map((head) => (
              <th scope="col" key={head}>
                {head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ path, item }) => (
            <tr key={path}>
              <th scope="row">
                <a
                  href={linkTo(
                    "config",
                    path,
                    item !== undefined && path.endsWith("/") ? { as: "key" } : {},
                  )}
                  data-testid={`key-${path}`}
                >
                  <Text text={path.slice(prefix.length) || path} />
                </a>
                {marks?.schemas.some((ruled) => path.startsWith(ruled)) && <Badge>schema</Badge>}
                {marks?.policies.some((ruled) => path.startsWith(ruled)) && <Badge>policy</Badge>}
                {marks?.pending.some((key) =>
                  item === undefined ? key.startsWith(path) : key === path,
                ) && <Badge tone="warn">pending</Badge>}
                {item?.leaseId && <Badge>lease</Badge>}
                {item?.rollout && <Badge tone="good">rollout</Badge>}
              </th>
              {item === undefined ? (
                <>
                  <td class="soft">Folder</td>
                  <td colSpan={3} />
                </>
              ) : (
                <KeyCells item={item} />
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function KeyCells({ item }: { readonly item: ConfigItem }) {
  const preview = useMemo(() => textOf(item).slice(0, previewMax), [item]);
  return (
    <>
      <td>
        <Masked name={item.key}>
          <Text text={preview} />
        </Masked>
      </td>
      <td>{count(item.version)}</td>
      <td>{item.author === null ? "–" : <Person author={item.author} />}</td>
      <td>
        <Ago time={item.updatedAt} />
      </td>
    </>
  );
}

/** Reads the first 1,000 of each kind of mark. Marks that the caller may not read are omitted. */
async function readMarks(prefix: string): Promise<Marks> {
  const names = async (root: string, under = "") => {
    if (!mayRead("config", root + under)) return [];
    const page = await client.config.list({ prefix: root + under, keysOnly: true, limit: 1_000 });
    return page.ok ? page.value.items.map(({ key }) => key.slice(root.length)) : [];
  };
  const [schemas, policies, pending] = await Promise.all([
    names("_schemas/"),
    names("_policies/"),
    names(stagedRoot, prefix),
  ]);
  return { schemas, policies, pending };
}
