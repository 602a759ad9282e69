// Extracts the keys from a Kubernetes ConfigMap, the output of `consul kv export`, and the output
// of `etcdctl get -w json`. Each reader returns undefined for a document of another shape, and
// throws FormatError for a damaged one.
import { decodeBase64 } from "../../../../openapi/client/base/base64.ts";
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { type Fields, FormatError, isFields, type Warn } from "../../../node/formats/reading.ts";
import { utf8Of } from "../../../node/formats/text.ts";

type Entries = readonly (readonly [key: string, value: unknown])[];

/** The readers, by their name for `--format`. */
export const storeReaders = {
  configmap: configMapEntries,
  consul: consulEntries,
  etcd: etcdEntries,
};

/** Returns the Kubernetes kind of a document, such as ConfigMap. */
export function kindOf(document: unknown): unknown {
  return isFields(document) && typeof document["apiVersion"] === "string"
    ? document["kind"]
    : undefined;
}

function configMapEntries(document: unknown): Entries | undefined {
  if (kindOf(document) === "Secret") {
    throw new FormatError(
      "is a Kubernetes Secret. Keep secrets in a secrets manager: Keyhold retains old versions of values",
    );
  }
  if (!isFields(document) || kindOf(document) !== "ConfigMap") return undefined;
  const [data, binary] = [document["data"] ?? {}, document["binaryData"] ?? {}];
  if (!isFields(data) || !isFields(binary))
    throw new FormatError("is a ConfigMap whose data or binaryData is not a map");
  return [
    ...Object.entries(data),
    ...Object.entries(binary).map(([key, text]) => [key, bytesOfBase64(text, key)] as const),
  ];
}

function consulEntries(document: unknown, warn: Warn): Entries | undefined {
  if (!Array.isArray(document) || !document.every(isFields)) return undefined;
  // Consul's HTTP API capitalizes the names that its CLI writes in lower case.
  const items = document.map(
    (item): Fields =>
      Object.fromEntries(Object.entries(item).map(([name, value]) => [name.toLowerCase(), value])),
  );
  if (!items.every((item) => typeof item["key"] === "string" && "flags" in item && "value" in item))
    return undefined;
  return items.flatMap((item) => {
    const key = String(item["key"]);
    const bytes = bytesOfBase64(item["value"] ?? "", key);
    if (key.endsWith("/") && bytes.length === 0) return [];
    if (item["flags"] !== 0) warn(`has Consul flags on ${key}, which are not imported`);
    return [[key, storedValueOf(bytes)] as const];
  });
}

function etcdEntries(document: unknown, warn: Warn): Entries | undefined {
  if (!isFields(document) || !isFields(document["header"]) || !("cluster_id" in document["header"]))
    return undefined;
  const items = document["kvs"] ?? [];
  if (!Array.isArray(items) || !items.every(isFields))
    throw new FormatError("is etcd output whose kvs is not a list of keys");
  if (document["more"] === true)
    throw new FormatError("is incomplete etcd output. Run etcdctl get again without --limit");
  if (items.length > 0 && items.every((item) => item["value"] === undefined)) {
    throw new FormatError(
      "is etcd output without any value. Run etcdctl get again without --keys-only, or create empty keys with `keyhold put`",
    );
  }
  return items.flatMap((item) => {
    const key = utf8Of(bytesOfBase64(item["key"], "an etcd key"));
    if (key === undefined)
      throw new FormatError(`has an etcd key that is not UTF-8: ${item["key"]} in base64`);
    if (String(item["lease"] ?? 0) === "0")
      return [[key, storedValueOf(bytesOfBase64(item["value"] ?? "", key))] as const];
    warn(`has ${key} on an etcd lease, so it was skipped`);
    return [];
  });
}

/**
 * These stores have no types. JSON objects and arrays become JSON, other text becomes a string, and
 * the rest stays bytes.
 */
function storedValueOf(bytes: Uint8Array): unknown {
  const text = utf8Of(bytes);
  if (text === undefined) return bytes;
  try {
    return /^\s*[[{]/.test(text) ? jsonAsWritten.parse(text) : text;
  } catch {
    return text;
  }
}

/** Decodes base64. Throws FormatError, which names `subject`. */
export function bytesOfBase64(text: unknown, subject: string): Uint8Array {
  try {
    if (typeof text === "string") return decodeBase64(text);
  } catch {
    // Reported below.
  }
  throw new FormatError(`has invalid base64 for ${subject}`);
}
