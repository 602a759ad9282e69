import { type Command, Option } from "commander";
import type { Expectation, Guard } from "../../../openapi/client/index.ts";
import { defined } from "../../../openapi/client/options.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { numberWarning } from "../../formats/reading.ts";
import { utf8Of } from "../../formats/text.ts";
import { valueBytesMax } from "../../machine/limits.ts";
import { onCluster, type Session, withClusterFlags } from "../cluster/session.ts";
import { fileLabel, readFileWithin } from "../documents/read-file.ts";
import { isJsonType, type Typed, typedArgument, typedFile, verbatimFile } from "../documents/values.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { duration, guard, revision } from "../terminal/flag-values.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";

/** Larger than a value, because indented JSON may fit once it is compacted. */
const readBytesMax = 8 * valueBytesMax;

type Flags = {
  readonly file?: string;
  readonly string?: true;
  readonly type?: string;
  readonly create?: true;
  readonly ifRevision?: number;
  readonly ifHeld?: Guard;
  readonly lease?: string;
  readonly ttl?: number;
  readonly comment?: string;
};

export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<key>", "key to write")
    .argument("[value]", "parsed as JSON if valid, otherwise stored as a string")
    .option("-f, --file <path>", "read the value from a file; - reads standard input")
    .option("--string", "store the value as a string even if it looks like JSON")
    .option("--type <content-type>", "content type, such as text/plain (default: inferred from the file extension)")
    .option("--create", "write only if the key does not exist")
    .option("--if-revision <number>", "write only if the key is at this revision", revision)
    .option(
      "--if-held <lock@fence>",
      'write only while the lock is held with this fencing token; under lock run, pass "$KEYHOLD_LOCK@$KEYHOLD_FENCE"',
      guard,
    )
    .option("--lease <id>", "attach the key to a lease, so that it is deleted when the lease expires or is revoked")
    .addOption(
      new Option("--ttl <time>", "delete the key after this time, such as 30s or 2h").argParser(duration).conflicts("lease"),
    )
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText(
      "after",
      examples(
        "keyhold put app/theme dark",
        "keyhold put payments/pool '{\"size\":20}' --if-revision 12 -m 'more load'",
        "keyhold put tls/cert --file cert.pem",
      ),
    )
    .action(onCluster<Flags, [string, string | undefined]>(put));
}

async function put({ client, flags, print }: Session<Flags>, key: string, text: string | undefined): Promise<Exit> {
  const typed = await givenValue(text, flags);
  if (!typed.ok) return fail("usage", typed.error);
  const lease = flags.ttl === undefined ? undefined : await client.leases.grant({ ttlMs: flags.ttl });
  if (lease?.ok === false) return failWith("--ttl", lease.error);
  const { value, contentType = flags.type } = typed.value;
  const leaseId = lease?.value.leaseId ?? flags.lease;
  const options = defined({ expect: expectationOf(flags), contentType, guard: flags.ifHeld, leaseId, comment: flags.comment });
  let written = await client.config.put(key, value, options);
  const isGuessedText = contentType === "text/plain" && flags.type === undefined && !flags.file?.endsWith(".txt");
  if (!written.ok && written.error.code === "schema_violation" && isGuessedText) {
    // Only JSON can satisfy a schema.
    written = await client.config.put(key, String(value).replace(/\r?\n$/, ""), { ...options, contentType: "application/json" });
    if (written.ok) say("Stored the text as a JSON string, without a final line break, because the key has a schema.");
  }
  if (!written.ok) {
    const exit = failWith(key, written.error);
    // If the write may have been applied, revoking the lease would delete the key.
    if (lease !== undefined && exit !== "unknown" && exit !== "unavailable") await client.leases.revoke(lease.value.leaseId);
    return exit;
  }
  const warning = numberWarning(value);
  if (warning !== undefined) say(`Stored ${warning}. Use --string if it is text.`);
  const { created, modRevision } = written.value;
  await print({
    data: written.value,
    raw: String(modRevision),
    human: `${key} ${created ? "created" : "updated"} at revision ${modRevision}`,
  });
  return "ok";
}

function expectationOf({ create, ifRevision }: Flags): Expectation | undefined {
  if (create === true) return "absent";
  return ifRevision === undefined ? undefined : { revision: ifRevision };
}

async function givenValue(text: string | undefined, { file, string, type }: Flags): Promise<Result<Typed, string>> {
  if (text !== undefined && file === undefined)
    return string === true || type !== undefined ? asText(text, type) : typedArgument(text);
  if (text !== undefined || file === undefined) {
    return err("pass exactly one value: as an argument, or with --file (- reads standard input)");
  }
  const bytes = readFileWithin(file, readBytesMax, `a value can have at most ${valueBytesMax / 2 ** 20} MiB`);
  if (!bytes.ok) return bytes;
  const name = fileLabel(file);
  if (string === true) {
    const content = utf8Of(bytes.value);
    return content === undefined ? err(`${name} is not UTF-8; omit --string to store its bytes`) : asText(content, type);
  }
  const verbatim = verbatimFile(file, bytes.value, type);
  if (verbatim !== undefined) return bytes.value.length > valueBytesMax ? typedFile(name, bytes.value, type) : verbatim;
  const { jsonTextOf } = await import("../documents/json-file.ts");
  const json = jsonTextOf(bytes.value, { name, syntax: "json" });
  if (!json.ok) return json;
  say(`Converted ${name} to plain UTF-8 JSON. Use --type application/octet-stream to keep its bytes.`);
  return typedFile(name, Buffer.from(json.value), type ?? "application/json");
}

/** With a JSON content type, the text is still parsed. */
function asText(value: string, contentType: string | undefined): Result<Typed, string> {
  if (contentType !== undefined && isJsonType(contentType)) return typedFile("the value", Buffer.from(value), contentType);
  return ok(contentType === undefined ? { value } : { value, contentType });
}
