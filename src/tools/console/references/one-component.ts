import type { RapiDocElement } from "rapidoc";

type Item = { readonly id: string; component: unknown };

/** What RapiDoc's types leave out of its Lit element. Its version is pinned. */
export type Viewer = RapiDocElement & {
  readonly focusedElementId: string;
  readonly resolvedSpec?: {
    readonly components?: readonly { readonly subComponents: readonly Item[] }[];
  } | null;
  addController(controller: { hostUpdate(): void; hostUpdated(): void }): void;
};

/**
 * Gives each schema and each other component a page of its own, as an operation has. RapiDoc puts
 * them all on one page, whose hundreds of thousands of DOM nodes freeze the browser for seconds.
 */
export function showOneComponent(element: RapiDocElement): void {
  const viewer = element as Viewer;
  const definitions = new WeakMap<Item, unknown>();
  viewer.addController({
    hostUpdate: () => {
      for (const { subComponents } of viewer.resolvedSpec?.components ?? [])
        for (const item of subComponents) {
          if (!definitions.has(item)) definitions.set(item, item.component);
          item.component =
            viewer.focusedElementId === `cmp--${item.id}` ? definitions.get(item) : {};
        }
    },
    hostUpdated: () => {
      const sections = [...(viewer.shadowRoot?.querySelectorAll<HTMLElement>("[id^=cmp--]") ?? [])];
      // A stale link or a search can leave none chosen. The page then shows its first heading.
      const chosen = sections.find(({ id }) => id === viewer.focusedElementId) ?? sections[0];
      for (const section of sections) section.hidden = section !== chosen;
    },
  });
}
