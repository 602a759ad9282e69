// The header `Keyhold-Override`, which holds the reason for an emergency override.

import { isUtf8 } from "node:buffer";
import { isOverrideReason, overrideReasonBytesMax } from "../../src/core/service/service.ts";
import { invalidRequest } from "./problem.ts";

export type OverrideHeader = { readonly "Keyhold-Override"?: string };

export const invalidOverride = invalidRequest(
  `An override requires a reason of 1 to ${overrideReasonBytesMax} bytes, with at least one letter or digit. In Keyhold-Override, send it as percent-encoded UTF-8, with a literal % as %25.`,
  "header/Keyhold-Override",
);

/** The reason, or undefined if the header is absent or invalid. The router rejects the latter. */
export function overrideOf({ "Keyhold-Override": header }: OverrideHeader): string | undefined {
  const reason = header === undefined ? undefined : decodeHeaderText(header);
  return reason !== undefined && isOverrideReason(reason) ? reason : undefined;
}

/**
 * Decodes a header that is UTF-8 and may be percent-encoded, or returns undefined. Node.js has
 * decoded its bytes as Latin-1.
 */
export function decodeHeaderText(header: string): string | undefined {
  const bytes = Buffer.from(header, "latin1");
  try {
    return isUtf8(bytes) ? decodeURIComponent(bytes.toString("utf8")) : undefined;
  } catch {
    return undefined;
  }
}
