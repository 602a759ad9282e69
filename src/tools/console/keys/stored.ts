/** Reads a value's raw bytes, so that editing it as text cannot round its numbers. */

import { isJson as isJsonType } from "../../../../openapi/client/config/value.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { textInBytes, utf8Of } from "../../../node/formats/text.ts";
import { request } from "../cluster.ts";
import { keyUrl } from "../words.ts";

export type Stored = {
  /** Undefined for binary values. */
  readonly text: string | undefined;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly contentType: string;
  readonly isJson: boolean;
  /** The revision that wrote it. Saving is conditional on this revision. */
  readonly revision: number;
};

export const notFound = "Key not found.";

/** Reads a key's current value. The error is a message for display. */
export async function readStored(key: string): Promise<Result<Stored, string>> {
  try {
    const response = await request(keyUrl(key, "raw=true"), 8_000);
    if (response.status === 404) return err(notFound);
    if (!response.ok) {
      // An error that is not JSON comes from a proxy.
      const { detail = `HTTP ${response.status}.` } = await response.json().catch(() => ({}));
      return err(`Cannot read the key: ${detail}`);
    }
    const bytes = new Uint8Array(await response.arrayBuffer());
    const contentType = response.headers.get("content-type") ?? "";
    const isJson = isJsonType(contentType);
    const text = isJson || contentType.startsWith("text/") ? utf8Of(bytes) : textInBytes(bytes);
    // A proxy that compresses the response weakens the ETag to W/"41".
    const revision = Number((response.headers.get("etag") ?? "").replaceAll(/^W\/|"/g, ""));
    return ok({ text, bytes, contentType, isJson, revision });
  } catch {
    return err("The node is unreachable.");
  }
}
