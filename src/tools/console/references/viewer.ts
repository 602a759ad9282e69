import type { RapiDocElement } from "rapidoc";
import { token } from "../session.ts";
import { showOneComponent } from "./one-component.ts";
import { requireFields, resetForms, showStreams } from "./trying.ts";
import { forViewer } from "./viewer-spec.ts";

/** Accessible names for the controls that RapiDoc leaves without one. */
const labels: Readonly<Record<string, (element: HTMLElement) => string>> = {
  "[data-pname]:is(input, textarea)": ({ dataset }) => `${dataset["pname"]} (${dataset["ptype"]})`,
  "textarea.request-body-param-user-input, input.request-body-param-file": () => "Request body",
  "input.api-key-input": () => "Token",
  "#nav-bar-search": () => "Search",
  "#nav-bar": () => "Contents",
  "#nav-bar-btn": () => "Show the contents",
};

/**
 * Labels the controls in `host`'s shadow tree and in the trees below it, whenever they are
 * rendered.
 */
export function keepLabelled(host: Element, observed = new WeakSet<ShadowRoot>()): void {
  const root = host.shadowRoot;
  if (root === null || observed.has(root)) return;
  observed.add(root);
  const label = () => {
    for (const [selector, nameOf] of Object.entries(labels))
      for (const element of root.querySelectorAll<HTMLElement>(selector))
        element.ariaLabel = nameOf(element);
    for (const element of root.querySelectorAll("api-request")) keepLabelled(element, observed);
  };
  new MutationObserver(label).observe(root, {
    childList: true,
    subtree: true,
    attributeFilter: ["data-pname"],
  });
  label();
}

const viewer = document.querySelector("rapi-doc") as RapiDocElement;
keepLabelled(viewer);
showOneComponent(viewer);
requireFields(viewer);
resetForms(viewer);
showStreams();
try {
  const response = await fetch("openapi.json");
  if (!response.ok) throw new Error(`status ${response.status}`);
  // Relative to this page, because a proxy may serve the node under a path prefix.
  await viewer.loadSpec(
    forViewer(await response.json(), new URL(".", location.href).href.slice(0, -1)),
  );
  if (token.value !== null)
    viewer.setApiKey("token", token.value, {
      note: "Requests use the token with which you signed in to the console.",
    });
} catch (error) {
  viewer.replaceWith(
    `Cannot load openapi.json (${error instanceof Error ? error.message : error}). Reload the page to retry.`,
  );
}
