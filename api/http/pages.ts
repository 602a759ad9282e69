import { promisify } from "node:util";
import { gunzip } from "node:zlib";
import type { Express, Response } from "express";
import { parseTagList } from "../contract/headers.ts";
import type { Reply } from "../contract/reply.ts";
import type { AppResponse } from "./native-classes.ts";
import type { Responder } from "./responder.ts";

/** The targets are relative, because a proxy may serve the node under a path prefix. */
const redirects = { "/": "ui", "/ui/": "../ui", "/docs/": "../docs", "/sdk": "sdk/" } as const;

const policies: Readonly<Record<string, Reply["pagePolicy"]>> = {
  "/docs": "viewer",
  "/sdk": "sdk",
};

/** Serves `/ui`, `/docs`, `/sdk/` and their assets, if the build includes them. */
export function bindPages(app: Express, pages: Pages, responder: Responder): void {
  if (pages.size === 0) return;
  const send = (response: Response, route: string, reply: Omit<Reply, "pagePolicy">): void => {
    const appResponse = response as unknown as AppResponse;
    appResponse.route = route;
    responder.send(appResponse, { ...reply, pagePolicy: policies[route] ?? "ui" });
  };
  for (const [path, to] of Object.entries(redirects)) {
    app.get(path, (_request, response) =>
      send(response, path, { status: 302, headers: ["Location", to], body: "" }),
    );
  }
  // There are hundreds of files. A route for each would slow down the routes after them, and add a
  // metric series for each.
  for (const route of ["/ui", "/docs", "/sdk"]) {
    app.get(new RegExp(`^${route}(?:/|$)`), async (request, response, next) => {
      const page = pages.get(request.path);
      if (page === undefined) return next();
      const tags = parseTagList(request.headers["if-none-match"] ?? "") ?? [];
      const isCached = tags === "*" || tags.some(({ opaque }) => `"${opaque}"` === page.etag);
      const isCompressed = request.acceptsEncodings("gzip", "identity") === "gzip";
      // The two encodings of a file must not share a strong ETag.
      const headers = [
        "Content-Type",
        page.contentType,
        "ETag",
        isCompressed ? `W/${page.etag}` : page.etag,
        "Vary",
        "Accept-Encoding",
      ];
      if (isCached) return send(response, route, { status: 304, headers, body: "" });
      if (isCompressed) headers.push("Content-Encoding", "gzip");
      send(response, route, {
        status: 200,
        headers,
        body: isCompressed ? page.gzipped : await decompressed(page),
      });
    });
  }
}

const decompressedFiles = new WeakMap<PageFile, Promise<Uint8Array>>();

/** Decompresses a file once, off the main thread. */
function decompressed(page: PageFile): Promise<Uint8Array> {
  const bytes = decompressedFiles.get(page) ?? promisify(gunzip)(page.gzipped);
  decompressedFiles.set(page, bytes);
  return bytes;
}

export type PageFile = {
  readonly contentType: string;
  /** Files are held compressed, which takes a quarter of the memory. */
  readonly gzipped: Uint8Array;
  /** Includes the quotes. */
  readonly etag: string;
};

/** The built files of the console, by URL path. */
export type Pages = ReadonlyMap<string, PageFile>;
