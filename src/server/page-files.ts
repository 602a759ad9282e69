/**
 * This file reads the pages that the build has made.
 */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { extname } from "node:path";
import { fileURLToPath } from "node:url";
import type { PageFile, Pages } from "../../api/http/pages.ts";

/** Beside the compiled service; the sources have none. */
const beside = fileURLToPath(new URL("../../ui", import.meta.url));

const contentTypes: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".svg": "image/svg+xml",
};

/** The files of the pages in `folder` by their path: `docs.html` is `/docs`, other files are under `/ui/`. Empty when the service was not built. */
export function readPages(folder = beside): Pages {
  if (!existsSync(folder)) return new Map();
  return new Map(readdirSync(folder).flatMap((name) => pageOf(folder, name)));
}

function pageOf(folder: string, name: string): readonly (readonly [string, PageFile])[] {
  const contentType = contentTypes[extname(name)];
  if (contentType === undefined) return [];
  const bytes = readFileSync(`${folder}/${name}`);
  const etag = `"${createHash("sha256").update(bytes).digest("base64url").slice(0, 16)}"`;
  const path = name.endsWith(".html") ? `/${name.slice(0, -".html".length)}` : `/ui/${name}`;
  return [[path, { contentType, bytes, etag }]];
}
