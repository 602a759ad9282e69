/** Corrects what the viewer's "Try" does with its form, and with a streamed response. */
import type { RapiDocElement } from "rapidoc";
import type { Viewer } from "./one-component.ts";

const bodyField = ".request-body-param-user-input";

/** The viewer's element for one operation's form. */
type RequestForm = Element & {
  readonly parameters: readonly {
    readonly name: string;
    readonly in: string;
    readonly required?: boolean;
  }[];
  readonly request_body?: { readonly required?: boolean };
};

/**
 * Stops "Try" at the first required field that is empty. The fields start empty, because some
 * examples delete keys or remove members, which one click should not do.
 */
export function requireFields(viewer: Element): void {
  const check = (event: Event) => {
    const path = event.composedPath().filter((target) => target instanceof Element);
    if (!path.some(({ part }) => part.contains("btn-try"))) return;
    const form = path.find(({ localName }) => localName === "api-request") as RequestForm;
    const selectors = form.parameters
      .filter(({ required }) => required)
      .map((parameter) => `[data-ptype="${parameter.in}"][data-pname="${parameter.name}"]`);
    if (form.request_body?.required) selectors.push(bodyField);

    const empty = selectors
      .map((selector) => form.shadowRoot?.querySelector<HTMLInputElement>(selector))
      .find((field) => field?.value === "");
    if (!empty) return;
    event.stopPropagation();
    empty.required = true;
    empty.reportValidity();
  };
  viewer.addEventListener("click", check, { capture: true });
}

/** All operations share one form, which would send the body of one to the next. */
export function resetForms(element: RapiDocElement): void {
  const viewer = element as Viewer;
  let shownId = viewer.focusedElementId;
  viewer.addController({
    hostUpdate: () => {
      if (viewer.focusedElementId === shownId) return;
      shownId = viewer.focusedElementId;
      const form = viewer.shadowRoot?.querySelector("api-request")?.shadowRoot;
      const body = form?.querySelector<HTMLTextAreaElement>(bodyField);
      if (body) body.value = "";
      for (const field of form?.querySelectorAll("[required]") ?? [])
        field.removeAttribute("required");
    },
    hostUpdated: () => {},
  });
}

const streamMs = 2_000;

/**
 * The viewer shows a response only when it has ended, which a watch never does. It also takes a
 * snapshot's JSON Lines for one JSON value, and reports the syntax error as a network failure.
 */
export function showStreams(): void {
  const send = fetch;
  globalThis.fetch = async (...request) => {
    const response = await send(...request);
    const type = response.headers.get("content-type") ?? "";
    if (type.startsWith("application/jsonl")) return asDownload(response);
    return type.startsWith("text/event-stream") ? cutShort(response) : response;
  };
}

/** The viewer lists the headers with `forEach`, so it still shows the real content type. */
function asDownload(response: Response): Response {
  const { headers } = response;
  const get = headers.get.bind(headers);
  headers.get = (name) => (name === "content-type" ? "application/octet-stream" : get(name));
  return response;
}

function cutShort(response: Response): Response {
  const note = `: This page closed the stream after ${streamMs / 1_000} seconds.\n`;
  let timer: ReturnType<typeof setTimeout>;
  const limit = new TransformStream<Uint8Array, Uint8Array>({
    start(controller) {
      timer = setTimeout(() => {
        controller.enqueue(new TextEncoder().encode(note));
        controller.terminate();
      }, streamMs);
    },
    flush: () => clearTimeout(timer),
  });
  return new Response(response.body?.pipeThrough(limit), response);
}
