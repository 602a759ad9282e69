/**
 * This file serves the pages for people: `/ui`, `/docs` and their files.
 */
import type { Express, Response } from "express";
import { parseTagList } from "../contract/entity-tags.ts";
import type { AppResponse } from "./native-classes.ts";
import type { Reply } from "./reply.ts";
import type { Responder } from "./responder.ts";

/** Where people are led who ask for nothing, or for a page with a slash after it. Relative, since a proxy may serve us under a path. */
const detours = { "/": "ui", "/ui/": "../ui", "/docs/": "../docs" } as const;

/** Adds the pages to `app`; a build without them has none. */
export function bindPages(app: Express, pages: Pages, responder: Responder): void {
  if (pages.size === 0) return;
  const send = (response: Response, route: string, reply: Omit<Reply, "isPage">): void => {
    const answer = response as unknown as AppResponse;
    answer.route = route;
    responder.send(answer, { ...reply, isPage: true });
  };
  for (const [path, { contentType, bytes, etag }] of pages) {
    app.get(path, (request, response) => {
      const known = parseTagList(request.headers["if-none-match"] ?? "") ?? [];
      const isKnown = known === "*" || known.some(({ opaque }) => `"${opaque}"` === etag);
      const headers = ["Content-Type", contentType, "ETag", etag];
      send(response, path, { status: isKnown ? 304 : 200, headers, body: isKnown ? "" : bytes });
    });
  }
  for (const [path, to] of Object.entries(detours)) {
    app.get(path, (_request, response) => send(response, path, { status: 302, headers: ["Location", to], body: "" }));
  }
}

/** One file. */
export type PageFile = {
  readonly contentType: string;
  readonly bytes: Uint8Array;
  /** Changes with the bytes; in quotes. */
  readonly etag: string;
};

/** The files by the path under which they are served. */
export type Pages = ReadonlyMap<string, PageFile>;
