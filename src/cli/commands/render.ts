/**
 * `keyhold render` keeps a file up to date from a template, and runs a reload command after each
 * change.
 */

import type { Command } from "commander";
import { originsOf, parentsOf } from "../../../openapi/client/live/layers.ts";
import { messageOf } from "../../base/assert.ts";
import { fileBytesMax } from "../../isomorphic/formats/reading.ts";
import { decodeText, guessedEncodingWarning, utf8Of } from "../../isomorphic/formats/text.ts";
import { TimeLimit } from "../../system/time-limit.ts";
import { KeyReports } from "../cluster/key-reports.ts";
import { createMerge, type LayerFlags, reportOrigins, withLayerFlags } from "../cluster/layers.ts";
import { liveKeys } from "../cluster/live-keys.ts";
import { interruptSignal, onCluster, type Session, withClusterFlags } from "../cluster/session.ts";
import { readFileWithin } from "../documents/read-file.ts";
import { replaceFile } from "../documents/replace-file.ts";
import { parseTemplate, render } from "../documents/template.ts";
import { Latest } from "../programs/latest.ts";
import { SupervisedProgram } from "../programs/supervisor.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { timeOption } from "../terminal/flag-values.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";
import { writeData } from "../terminal/output.ts";
import { formatDuration } from "../terminal/text.ts";

type Flags = LayerFlags & {
  readonly out?: string;
  readonly once?: true;
  readonly reloadTimeout: number;
  readonly timeout: number;
  readonly resolve?: true;
};

/** The limit on the targets of one watch. */
const keysMax = 100;
/** Time between SIGTERM and SIGKILL for a reload command. */
const reloadGraceMs = 5_000;

export function defineRender(command: Command): void {
  withLayerFlags(withClusterFlags(command), "look up the placeholders under this prefix")
    .argument(
      "<template>",
      'file with placeholders such as {{ payments/pool .size | 10 }}; {{ "{{" }} gives literal braces; - reads standard input',
    )
    .argument(
      "[reload...]",
      "command to run after the output changes, after --; changes that arrive while it runs cause one more run",
    )
    .option(
      "-o, --out <file>",
      "file to keep up to date; - writes standard output once, which is the default",
    )
    .option("--once", "write the file once and exit; exit code 1 if the reload command fails")
    .addOption(
      timeOption(
        "--reload-timeout <time>",
        "stop a reload command that runs longer; 0s for no limit",
        "30s",
      ),
    )
    .option(
      "--resolve",
      'replace references such as {"$ref":"keyhold:payments/host"} with their values, and follow them',
    )
    .addHelpText(
      "after",
      examples(
        "keyhold render nginx.tmpl -o nginx.conf -- nginx -s reload",
        "keyhold render motd.tmpl --layer shared/ --layer web/ --merge deep",
      ),
    )
    .action(onCluster<Flags, [string, readonly string[]]>(keep));
}

async function keep(
  { client, flags }: Session<Flags>,
  path: string,
  reload: readonly string[],
): Promise<Exit> {
  const template = templateAt(path);
  if (!template.ok) return fail("usage", template.error);
  const { keys } = template.value;
  if (keys.length === 0 || (keys.length > keysMax && flags.layer === undefined))
    return fail("usage", `${path} uses ${keys.length} keys; a template must use 1 to ${keysMax}`);
  const signal = interruptSignal();
  const targets =
    flags.layer?.map((prefix) => ({ kind: "config" as const, prefix })) ??
    keys.map((key) => ({ kind: "config" as const, key }));
  const isOnce = flags.once === true || (flags.out ?? "-") === "-";
  const reports = isOnce ? undefined : new KeyReports(flags);
  const updates = new Latest(
    liveKeys(client, {
      targets,
      firstMsMax: flags.timeout,
      signal,
      resolve: flags.resolve,
      reports,
    }),
  );
  const merge = createMerge(flags.layer ?? [""], flags);
  let isWritten = false;
  /** The last run of the reload command. It does not run again for the same text. */
  let reloaded: { readonly text: string; readonly isOk: boolean } | undefined;
  for (
    let live = await updates.next();
    live !== undefined && !signal.aborted;
    live = await updates.next()
  ) {
    if (!live.ok) return failWith(path, live.error);
    const names = [...merge(live.value).values()];
    // A key such as db/port is also the origin of the field in {{ db .port }}.
    const isUsed = (name: string) => [name, ...parentsOf(name)].some((one) => keys.includes(one));
    if (!isWritten) reportOrigins(flags, originsOf(names.filter(({ name }) => isUsed(name))));
    const text = render(template.value, new Map(names.map(({ name, value }) => [name, value])));
    if (!text.ok) {
      if (!isWritten) return fail("notFound", `${path}, ${text.error}`);
      say(`Leaving ${flags.out} unchanged: ${path}, ${text.error}`);
      reports?.rejected(live.value);
      continue;
    }
    const outcome = await publish(text.value, { flags, reload, signal });
    if (outcome === "cannotWrite" || isOnce) return outcome === "notReloaded" ? "ok" : outcome;
    isWritten = true;
    if (outcome !== "notReloaded") reloaded = { text: text.value, isOk: outcome === "ok" };
    // Another process wrote this text, such as an earlier run, whose reload command may have failed.
    if (reloaded?.text !== text.value) reports?.presumed(live.value);
    else if (reloaded.isOk) reports?.used(live.value);
    else reports?.rejected(live.value);
  }
  return isOnce ? fail("failed", `${path}: stopped by a signal before it was rendered`) : "ok";
}

type Publishing = {
  readonly flags: Flags;
  readonly reload: readonly string[];
  readonly signal: AbortSignal;
};

/**
 * Writes the output, and runs the reload command if it changed. Prints every failure. `notReloaded`:
 * there is a reload command, but the file already had the text.
 */
async function publish(
  text: string,
  { flags, reload, signal }: Publishing,
): Promise<Exit | "notReloaded"> {
  if (flags.out === undefined || flags.out === "-") {
    writeData(text);
    return "ok";
  }
  try {
    const hasChanged = replaceFile(flags.out, text);
    if (reload.length === 0) return "ok";
    if (!hasChanged) return "notReloaded";
  } catch (error) {
    return fail("cannotWrite", `cannot write ${flags.out}: ${messageOf(error)}`);
  }
  const program = new SupervisedProgram(reload, { isHook: true });
  const stopProgram = () => void program.stop(reloadGraceMs);
  let isLate = false;
  const expire = () => {
    isLate = true;
    stopProgram();
  };
  const limit = flags.reloadTimeout === 0 ? undefined : new TimeLimit(flags.reloadTimeout, expire);
  signal.addEventListener("abort", stopProgram);
  const code = await program.ended;
  limit?.cancel();
  signal.removeEventListener("abort", stopProgram);
  if (code === 0 && !isLate) return "ok";
  const why = isLate
    ? `timed out after ${formatDuration(flags.reloadTimeout)} (--reload-timeout)`
    : `exited with code ${code}`;
  return fail("failed", `wrote ${flags.out}, but the reload command ${reload[0]} ${why}`);
}

function templateAt(path: string): ReturnType<typeof parseTemplate> {
  const bytes = readFileWithin(path, fileBytesMax);
  if (!bytes.ok) return bytes;
  const decoded = decodeText(bytes.value);
  if (!decoded.ok) return { ok: false, error: `${path} ${decoded.error}` };
  const { text, encoding } = decoded.value;
  if (encoding === "Windows-1252")
    say(`Warning: ${path} ${guessedEncodingWarning}. The output is UTF-8.`);
  // A UTF-8 template keeps its byte order mark, which the reader of the output may need.
  const template = parseTemplate(encoding === "UTF-8" ? (utf8Of(bytes.value) ?? text) : text);
  return template.ok ? template : { ok: false, error: `${path}, ${template.error}` };
}
