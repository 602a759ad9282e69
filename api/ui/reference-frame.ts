/**
 * The layout shared by the API and SDK references: one static HTML page with a menu, which needs no
 * JavaScript or network.
 */
import { marked } from "marked";

/** A section and its subsections. `id` is the link target. */
export type MenuItem = { readonly id: string; readonly title: string; readonly inside?: readonly MenuItem[] };

/** A page's content. `body` is HTML. */
export type Reference = {
  readonly path: "docs" | "sdk";
  readonly title: string;
  readonly menu: readonly MenuItem[];
  readonly body: string;
};

export function referenceHtml({ path, title, menu, body }: Reference): string {
  const pages = [
    ["ui", "Cluster"],
    ["docs", "API"],
    ["sdk", "SDK"],
    ["openapi.json", "openapi.json"],
  ].map(([to, name]) => `<a href="${to}"${to === path ? ' aria-current="page"' : ""}>${name}</a>`);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<title>${escaped(title)}</title>
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<link rel="icon" href="ui/icon.svg">
<link rel="stylesheet" href="ui/style.css">
</head>
<body>
<header class="top"><span class="brand"><img src="ui/icon.svg" alt="" width="20" height="20"> Keyhold</span>
<nav aria-label="Pages">${pages.join("")}</nav></header>
<main class="reference">
<nav aria-label="Contents"><ul>${menu.map(menuHtml).join("")}</ul></nav>
<div>
<h1>${escaped(title)}</h1>
${body}
</div>
</main>
</body>
</html>
`;
}

function menuHtml({ id, title, inside = [] }: MenuItem): string {
  const deeper = inside.length === 0 ? "" : `<ul>${inside.map(menuHtml).join("")}</ul>`;
  return `<li><a href="#${id}">${escaped(title)}</a>${deeper}</li>`;
}

/** Renders Markdown as HTML. Anything but a string renders as empty. */
export function markdown(text: unknown): string {
  return typeof text === "string" ? marked.parse(text, { async: false }) : "";
}

/** Escapes text for HTML. */
export function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll('"', "&quot;");
}
