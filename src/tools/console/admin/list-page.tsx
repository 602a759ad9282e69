import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { self, useDenial } from "../design/permitted.tsx";
import { type Columns, Table, type TableProps } from "../design/table.tsx";
import { Search } from "../paging.tsx";
import { Empty } from "../parts.tsx";
import { currentUrl, setParameter } from "../routing.ts";
import { count } from "../words.ts";
import { type Outcome, useLoaded } from "./loading.ts";
import { DialogButton, Loaded, Page, type PageProps } from "./page.tsx";

/** `Related` is whatever else the table and the forms need, such as the roles of principals. */
export type ListProps<Item, Related> = PageProps & {
  readonly noun: string;
  readonly read: () => Promise<Outcome<readonly [readonly Item[], Related]>>;
  readonly keyOf: (item: Item) => string;
  /** The text that the search looks in. */
  readonly textOf: (item: Item) => string;
  /** A parameter of the URL with which another page links to the items of exactly one name. */
  readonly filter?: {
    readonly parameter: string;
    readonly matches: (item: Item, name: string) => boolean;
  };
  /** Whether the caller's permissions may hide some items. */
  readonly isPartial?: boolean;
  readonly columns: (related: Related) => Columns<Item>;
  readonly actions: (item: Item, related: Related) => ComponentChildren;
  /** The dialog for a new item. */
  readonly create: (related: Related) => ComponentChildren;
};

/** A page that lists, searches and creates one kind of item. */
export function ListPage<Item, Related>(
  props: ListProps<Item, Related> & { readonly createDenial: string | undefined },
) {
  const { noun, read, keyOf, textOf, columns, actions, create, createDenial, ...page } = props;
  const loaded = useLoaded(read, page.readDenial);
  const { filter, isPartial } = props;
  const only = (filter && currentUrl.value.parameters.get(filter.parameter)) || undefined;
  const plural = page.title.toLowerCase();
  const none =
    only !== undefined
      ? "There are none."
      : `There are no ${plural} ${isPartial ? "that you may read" : "yet"}.`;
  return (
    <Page
      {...page}
      actions={
        loaded?.ok && (
          <DialogButton
            text={`New ${noun}`}
            denial={createDenial}
            dialog={create(loaded.value[1])}
          />
        )
      }
    >
      {page.children}
      {filter !== undefined && only !== undefined && (
        <p class="soft note">
          Only the {plural} with the {filter.parameter} <code>{only}</code>.{" "}
          <button type="button" class="plain" onClick={() => setParameter(filter.parameter, "")}>
            Show all
          </button>
        </p>
      )}
      <Loaded outcome={loaded}>
        {([all, related]) => {
          const items = all.filter((item) => only === undefined || filter?.matches(item, only));
          return items.length === 0 ? (
            <Empty>{none}</Empty>
          ) : (
            <SearchableTable
              label={page.title}
              items={items}
              keyOf={keyOf}
              textOf={textOf}
              columns={columns(related)}
              actions={(item) => actions(item, related)}
            />
          );
        }}
      </Loaded>
    </Page>
  );
}

/** Why the caller may not change roles, principals and tokens. */
export function useIdentityDenial(): string | undefined {
  return useDenial([{ kind: "identity", verb: "manage" }]);
}

/** The page of roles, principals or tokens. */
export function IdentityPage<Item, Related>(props: ListProps<Item, Related>) {
  const readDenial = useDenial([{ kind: "identity", verb: "read" }]);
  const denial = useIdentityDenial();
  return (
    <ListPage {...props} readDenial={readDenial} denial={denial} createDenial={denial}>
      {self.value?.principal === null && (
        <p class="notice">
          <span>
            Authentication is off on this node. These settings take effect when it runs with{" "}
            <code>KEYHOLD_AUTH=required</code>.
          </span>
        </p>
      )}
      {props.children}
    </ListPage>
  );
}

const rowsPerStep = 100;

function SearchableTable<Item>(
  props: TableProps<Item> & { readonly textOf: (item: Item) => string },
) {
  const [rowsMax, setRowsMax] = useState(rowsPerStep);
  const query = (currentUrl.value.parameters.get("q") ?? "").toLowerCase();
  const found = props.items.filter((item) => props.textOf(item).toLowerCase().includes(query));
  return (
    <>
      <div class="toolbar">
        <Search label="Search" />
      </div>
      {found.length === 0 ? (
        <Empty>Nothing matches the search.</Empty>
      ) : (
        <Table {...props} items={found.slice(0, rowsMax)} />
      )}
      {found.length > rowsMax && (
        <button type="button" class="more" onClick={() => setRowsMax(rowsMax + rowsPerStep)}>
          Show more ({count(found.length - rowsMax)} left)
        </button>
      )}
    </>
  );
}
