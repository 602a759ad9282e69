import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { extname } from "node:path";
import { fileURLToPath } from "node:url";
import type { PageFile, Pages } from "../../api/http/pages.ts";

/** `dist/ui`. It does not exist when the server runs from source. */
const builtDirectory = fileURLToPath(new URL("../../ui", import.meta.url));

const contentTypes: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".svg": "image/svg+xml",
};

/** The web UI's files by URL path: `docs.html` is `/docs`, and assets are under `/ui/`. Empty if the UI was not built. */
export function readPages(directory = builtDirectory): Pages {
  if (!existsSync(directory)) return new Map();
  return new Map(readdirSync(directory).flatMap((name) => pageOf(directory, name)));
}

function pageOf(directory: string, name: string): readonly (readonly [string, PageFile])[] {
  const contentType = contentTypes[extname(name)];
  if (contentType === undefined) return [];
  const bytes = readFileSync(`${directory}/${name}`);
  const etag = `"${createHash("sha256").update(bytes).digest("base64url").slice(0, 16)}"`;
  const path = name.endsWith(".html") ? `/${name.slice(0, -".html".length)}` : `/ui/${name}`;
  return [[path, { contentType, bytes, etag }]];
}
