/**
 * This file reads a value as it is stored, byte for byte: what is edited as text must not lose digits on its way through numbers.
 */
import { err, ok, type Result } from "../../src/base/result.ts";
import { base } from "./cluster.ts";
import { authorization } from "./session.ts";
import { keyUrl } from "./words.ts";

/** A value and where it stands. */
export type Stored = {
  /** Undefined for bytes that are no text. */
  readonly text: string | undefined;
  readonly bytes: number;
  readonly contentType: string;
  readonly isJson: boolean;
  /** The revision that wrote it, which a save expects. */
  readonly revision: number;
};

/** The newest value of a key. The error is a sentence. */
export async function readStored(key: string): Promise<Result<Stored, string>> {
  try {
    const response = await fetch(`${base}${keyUrl(key, "raw=true")}`, {
      headers: authorization,
      signal: AbortSignal.timeout(8_000),
    });
    if (response.status === 404) return err("Key not found.");
    if (!response.ok) return err(`Cannot read the key: the node responded with HTTP ${response.status}.`);
    const bytes = new Uint8Array(await response.arrayBuffer());
    const contentType = response.headers.get("content-type") ?? "";
    const isJson = /^application\/(json|[^;]*\+json)/i.test(contentType);
    const text =
      isJson || contentType.startsWith("text/") ? new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes) : undefined;
    // A proxy that compresses the response weakens the ETag to W/"41".
    const revision = Number((response.headers.get("etag") ?? "").replaceAll(/^W\/|"/g, ""));
    return ok({ text, bytes: bytes.length, contentType, isJson, revision });
  } catch {
    return err("The node is unreachable.");
  }
}
