/**
 * This file is `keyhold put`: writes one value.
 */

import { readFileSync } from "node:fs";
import type { Command } from "commander";
import type { Expectation, Guard } from "../../../openapi/client/index.ts";
import type { Result } from "../../base/result.ts";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { reasonOf, type Typed, typedArgument, typedFile } from "../documents/values.ts";
import { guard, revision } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";

type Flags = {
  readonly file?: string;
  readonly string?: true;
  readonly type?: string;
  readonly create?: true;
  readonly ifRevision?: number;
  readonly ifHeld?: Guard;
  readonly lease?: string;
  readonly comment?: string;
};

/** Describes the verb. */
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
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText(
      "after",
      examples(
        "keyhold put app/theme dark",
        "keyhold put payments/pool '{\"size\":20}' --if-revision 12 -m 'more load'",
        "keyhold put tls/cert --file cert.pem",
      ),
    )
    .action(
      onCluster<Flags, [string, string | undefined]>(async ({ client, flags, print }, key, text) => {
        const given = givenValue(text, flags);
        if (!given.ok) return fail("usage", given.error);
        const expect = expectationOf(flags);
        const { value, contentType = flags.type } = given.value;
        const written = await client.config.put(key, value, {
          ...(expect === undefined ? {} : { expect }),
          ...(contentType === undefined ? {} : { contentType }),
          ...(flags.ifHeld === undefined ? {} : { guard: flags.ifHeld }),
          ...(flags.lease === undefined ? {} : { leaseId: flags.lease }),
          ...(flags.comment === undefined ? {} : { comment: flags.comment }),
        });
        if (!written.ok) return failWith(key, written.error);
        const { created, modRevision } = written.value;
        await print({
          data: written.value,
          raw: String(modRevision),
          people: `${key} ${created ? "created" : "updated"} at revision ${modRevision}`,
        });
        return "ok";
      }),
    );
}

function expectationOf({ create, ifRevision }: Flags): Expectation | undefined {
  if (create === true) return "absent";
  return ifRevision === undefined ? undefined : { revision: ifRevision };
}

function givenValue(text: string | undefined, { file, string, type }: Flags): Result<Typed, string> {
  if ((text === undefined) === (file === undefined)) {
    return { ok: false, error: "pass exactly one value: as an argument, or with --file (- reads standard input)" };
  }
  if (text !== undefined) return string === true || type !== undefined ? ok(text, type) : typedArgument(text);
  const path = file ?? "-";
  try {
    const bytes = readFileSync(path === "-" ? 0 : path);
    return string === true ? ok(bytes.toString("utf8"), type) : typedFile(path, bytes, type);
  } catch (error) {
    return { ok: false, error: `cannot read ${path === "-" ? "standard input" : path}: ${reasonOf(error)}` };
  }
}

/** A JSON type asks for a parsed value; a string that only looks like JSON is for `--string`. */
function ok(value: string, contentType: string | undefined): Result<Typed, string> {
  if (contentType !== undefined && /json\b/.test(contentType)) return typedFile("the value", Buffer.from(value), contentType);
  return { ok: true, value: contentType === undefined ? { value } : { value, contentType } };
}
