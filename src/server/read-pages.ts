/**
 * Reads the console and the references, which the build has compressed. A node reads them at its
 * start, because its installation may hang or be replaced while it runs.
 */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { PageFile, Pages } from "../../api/http/pages.ts";

/** `dist/ui`, next to `dist/references`. Neither exists when the server runs from source. */
const builtDirectory = fileURLToPath(new URL("../../ui", import.meta.url));

const contentTypes: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".svg": "image/svg+xml",
};

const renamed: Readonly<Record<string, string>> = { "/ui/ui.html": "/ui", "/docs.html": "/docs" };

/** The files of the console and the references by URL path. Empty if they were not built. */
export function readPages(directory = builtDirectory): Pages {
  const pages = new Map([
    ...filesIn(directory, "/ui"),
    ...filesIn(join(directory, "../references"), ""),
  ]);
  const index = pages.get("/sdk/index.html");
  if (index !== undefined) pages.set("/sdk/", index);
  return pages;
}

function filesIn(directory: string, path: string): readonly (readonly [string, PageFile])[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const file = join(directory, entry.name);
    if (entry.isDirectory()) return filesIn(file, `${path}/${entry.name}`);
    const name = basename(entry.name, ".gz");
    const contentType = contentTypes[extname(name)];
    if (name === entry.name || contentType === undefined) return [];

    const gzipped = readFileSync(file);
    const etag = `"${createHash("sha256").update(gzipped).digest("base64url").slice(0, 16)}"`;
    const urlPath = `${path}/${name}`;
    return [[renamed[urlPath] ?? urlPath, { contentType, gzipped, etag }] as const];
  });
}
