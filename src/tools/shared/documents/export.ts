import { encodeBase64 } from "../../../../openapi/client/base/base64.ts";
import { exactJson } from "../../../core/base/exact-json.ts";
import { nestsBeyond } from "../../../core/base/nesting.ts";
import { depthMax, fileBytesMax } from "../../../node/formats/reading.ts";
import type { Document } from "./document.ts";
import { exactYaml } from "./exact-yaml.ts";

export type Origin = NonNullable<Document["exportedFrom"]>;
type Item = { readonly key: string; readonly value?: unknown; readonly contentType: string };

const heading = `# Keyhold export. Compare it with \`keyhold diff FILE\`, and write it with \`keyhold apply FILE\`.
# Apply reports a conflict for a key that changed both here and in the store after the revision below.
`;

/**
 * Returns an export that records its origin. Values that are not JSON go under `other`, with their
 * content type. So does JSON that is too deep for a file, as bytes.
 */
export function revisionedExport(
  { storeId, revision, prefix }: Origin,
  given: readonly Item[],
  format: "yaml" | "json",
): string {
  const items = given.map((item) =>
    isTooDeepForFile(item)
      ? { ...item, value: new TextEncoder().encode(exactJson.stringify(item.value)) }
      : item,
  );
  const isPlain = ({ contentType, value }: Item) =>
    contentType === "application/json" && !(value instanceof Uint8Array);
  const config = Object.fromEntries(items.filter(isPlain).map(({ key, value }) => [key, value]));
  const other = items
    .filter((item) => !isPlain(item))
    .map(({ key, contentType, value }) => [
      key,
      value instanceof Uint8Array
        ? { contentType, base64: encodeBase64(value) }
        : { contentType, value },
    ]);
  const body = {
    store: storeId,
    revision,
    prefix,
    format: 2,
    config,
    ...(other.length === 0 ? {} : { other: Object.fromEntries(other) }),
  };
  return format === "json"
    ? `${exactJson.stringify(body, undefined, 2)}\n`
    : heading + exactYaml.stringify(body);
}

/** Says why an import of a file of `bytes` would not bring `items` back as they are. */
export function importWarnings(
  items: readonly { readonly key: string; readonly rollout?: unknown }[],
  bytes: number,
): readonly string[] {
  const warnings: string[] = [];
  if (bytes > fileBytesMax)
    warnings.push(
      `the export has ${Math.ceil(bytes / 2 ** 20)} MiB, but import and apply read at most ${fileBytesMax / 2 ** 20} MiB. Export narrower prefixes, or use \`keyhold snapshot save\`.`,
    );
  const keys = items.filter(({ rollout }) => rollout !== undefined).map(({ key }) => key);
  if (keys.length > 0)
    warnings.push(
      `the export leaves out the running rollout of ${keys.join(", ")}, and has the value from before it.`,
    );
  return warnings;
}

/** An export has two levels around a value under `config`, and three under `other`. */
export function isTooDeepForFile({ value, contentType }: Item): boolean {
  return nestsBeyond(value, depthMax - (contentType === "application/json" ? 2 : 3));
}
