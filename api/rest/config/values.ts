import { isUtf8 } from "node:buffer";
import { unreachable } from "../../../src/base/assert.ts";
import { err, ok, type Result } from "../../../src/base/result.ts";
import { type CommandBody, commentBytesMax, commentFault, labelBytesMax } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import type { Schemas } from "../../contract/contract.ts";
import { leaseIdOf } from "../../contract/fields.ts";
import { checkJsonSyntax } from "../../contract/json-text.ts";
import { invalidRequest, type Problem, tooLarge, unsupportedMediaType } from "../../contract/problem.ts";
import { jsonBytesOf } from "../../contract/spelling.ts";
import { isUtf8Charset, mediaTypeOf, valueKindOf } from "../../contract/wire-format.ts";

/** The size of a value at most, and what to say of a larger one. */
export function valueSize({ limits }: RouteContext): {
  readonly bytesMax: number;
  readonly what: string;
  readonly hint: string;
} {
  const hint = "Store large data in a blob store, and keep its address here.";
  return { bytesMax: limits.valueBytesMax, what: "The value", hint };
}

/** What a put writes; all of it was checked. */
export type WrittenEntry = Omit<Extract<CommandBody, { readonly kind: "configPut" }>, "kind" | "author">;

/** A content type header, in the commonly used part of RFC 9110's grammar. */
const contentTypeGrammar = /^[\w!#$&^.+-]{1,100}\/[\w!#$&^.+-]{1,100}([ \t]*;[\x20-\x7e]{0,250})?$/;
const formTypes: ReadonlySet<string> = new Set(["application/x-www-form-urlencoded", "multipart/form-data"]);

/** The content type to store with `bytes`, or the problem when they do not match it. */
export function checkValue(header: string | undefined, bytes: Buffer): Result<string, Problem> {
  const contentType = header?.trim() ?? "application/octet-stream";
  // The grammar is ASCII, so characters are bytes.
  if (!contentTypeGrammar.test(contentType) || contentType.length > labelBytesMax)
    return err(unsupportedMediaType(`Content-Type must be a valid media type of at most ${labelBytesMax} characters.`));
  if (formTypes.has(mediaTypeOf(contentType))) {
    return err(
      unsupportedMediaType(
        "Form data cannot be stored as a value. Send the value's own type, for example Content-Type: application/json.",
      ),
    );
  }
  const kind = valueKindOf(contentType);
  if (kind !== "bytes" && !isUtf8Charset(contentType)) {
    return err(unsupportedMediaType("JSON and text values must be UTF-8. Specify charset=utf-8, or omit the charset."));
  }
  switch (kind) {
    case "json": {
      const problem = checkJsonSyntax(bytes);
      return problem === null ? ok(contentType) : err(problem);
    }
    case "text":
      return isUtf8(bytes)
        ? ok(contentType)
        : err(
            invalidRequest(
              "The body is not valid UTF-8, which a text value must be. Use application/octet-stream for other data.",
              "body",
            ),
          );
    case "bytes":
      return ok(contentType);
    default:
      return unreachable(kind);
  }
}

/** The text of `Keyhold-Comment`. Node.js reads header bytes as Latin-1; here they are UTF-8, or percent-encoded. */
export function decodeComment(header: string | undefined): Result<string | null, Problem> {
  if (header === undefined) return ok(null);
  const bytes = Buffer.from(header, "latin1");
  if (isUtf8(bytes)) {
    try {
      return ok(decodeURIComponent(bytes.toString("utf8")));
    } catch {
      // Refused below.
    }
  }
  return err(
    invalidRequest("Keyhold-Comment must be percent-encoded UTF-8. Write a literal % as %25.", "header/Keyhold-Comment"),
  );
}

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
