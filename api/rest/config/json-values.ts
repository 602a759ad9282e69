/**
 * This file turns values that stand in JSON, in a batch or a transaction, into the bytes that are stored.
 */
import { err, ok, type Result } from "../../../src/base/result.ts";
import { commentBytesMax, commentFault } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import type { Schemas } from "../../contract/contract.ts";
import { leaseIdOf } from "../../contract/lease-id.ts";
import { invalidRequest, type Problem, tooLarge } from "../../contract/problem.ts";
import { jsonBytesOf } from "../../contract/spelling.ts";
import { valueKindOf } from "../../contract/wire-format.ts";
import { checkValue, valueSize, type WrittenEntry } from "./config-routes.ts";

/** How a value is written in JSON. */
export type JsonVersion = Pick<
  Schemas["PutConfigOperation"],
  "key" | "value" | "encoding" | "contentType" | "leaseId" | "comment"
>;

/** The version to write, or what is wrong with it: the same that a put of its own would be refused for. */
export function versionOf(asked: JsonVersion, context: RouteContext): Result<Omit<WrittenEntry, "precondition">, Problem> {
  const { key, comment = null } = asked;
  // As a header has it: the same put has the same name in a batch and alone, and its type can be the header of an answer.
  const contentType = (asked.contentType ?? "application/json").trim();
  const value = valueBytes(asked, contentType, context);
  if (!value.ok) return value;
  const size = valueSize(context);
  if (value.value.length > size.bytesMax) return err(tooLarge(size));
  if (comment !== null && commentFault(comment) !== null)
    return err(invalidRequest(`The comment exceeds the limit of ${commentBytesMax} bytes of UTF-8.`, "body/comment"));
  const leaseId = asked.leaseId === undefined ? ok(null) : leaseIdOf(asked.leaseId);
  if (!leaseId.ok) return leaseId;
  return ok({ key, value: value.value, contentType, leaseId: leaseId.value, comment });
}

/** The bytes to store. They match `contentType`; a JSON value is compact, and its numbers are as they were sent. */
function valueBytes(asked: JsonVersion, contentType: string, context: RouteContext): Result<Buffer, Problem> {
  const { value, encoding } = asked;
  if (encoding === undefined && contentType === "application/json") return ok(jsonBytes(asked, context));
  const bytes = encoding === undefined ? plainBytes(asked, contentType, context) : base64Bytes(value);
  if (!bytes.ok) return bytes;
  const checked = checkValue(contentType, bytes.value);
  return checked.ok ? bytes : checked;
}

function plainBytes(asked: JsonVersion, contentType: string, context: RouteContext): Result<Buffer, Problem> {
  const kind = valueKindOf(contentType);
  if (kind === "json") return ok(jsonBytes(asked, context));
  if (kind === "text" && typeof asked.value === "string") return ok(Buffer.from(asked.value));
  return err(
    invalidRequest(
      `A value of type ${contentType} must be ${kind === "text" ? "a string" : "sent with encoding base64"}.`,
      "body/value",
    ),
  );
}

function jsonBytes(asked: JsonVersion, { limits, service }: RouteContext): Buffer {
  return jsonBytesOf(asked, limits.valueBytesMax, service);
}

function base64Bytes(value: unknown): Result<Buffer, Problem> {
  const isBase64 = typeof value === "string" && value.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(value);
  return isBase64 ? ok(Buffer.from(value, "base64")) : err(invalidRequest("The value is not valid base64.", "body/value"));
}
