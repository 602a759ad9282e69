/**
 * This file is the shape of the files of our pages. They are made by the build (`api/ui`), and given to the server by whoever starts it.
 */

/** One file. */
export type PageFile = {
  readonly contentType: string;
  readonly bytes: Uint8Array;
  /** Changes with the bytes; in quotes. */
  readonly etag: string;
};

/** The files by the path under which they are served. */
export type Pages = ReadonlyMap<string, PageFile>;
