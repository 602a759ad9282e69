// Writes the steps of a plan, and reports the progress and the outcome.
import { constants } from "node:os";
import type { KeyholdClient, Result } from "../../../../openapi/client/index.ts";
import type { Step } from "../../shared/changes/plan.ts";
import type { Groups } from "../../shared/changes/transactions.ts";
import { expectationOf, transactionOf, writeOf } from "../../shared/changes/writes.ts";
import { fail, failWith } from "../terminal/command-error.ts";
import type { Failure } from "../terminal/failure.ts";
import { say, showProgress, supportsColor } from "../terminal/messages.ts";
import { plural } from "../terminal/text.ts";

const inFlightMax = 4;
const progressEveryMs = 5_000;

type Stopped = { readonly subject: string; readonly error: Failure | "changed" };
type Writer = {
  readonly client: KeyholdClient;
  readonly comment: string | undefined;
  /** Receives the revision of each key that is written, also if a later write fails. */
  readonly revisions: Map<string, number>;
};

/**
 * Writes the steps with compare-and-set, and reports the outcome. Stops at the first failure, or at
 * SIGINT or SIGTERM.
 */
export async function writeSteps(writer: Writer, groups: Groups): Promise<void> {
  const { revisions } = writer;
  const steps = groups.flat();
  const signal = groups.length > 1 ? firstSignal() : () => undefined;
  if (groups.length > 1)
    say(
      `Writing ${steps.length} changes in ${groups.length} transactions. Each is atomic, but the file is not.`,
    );
  const progress = progressOf(steps.length);
  let stopped: Stopped | undefined;
  const work = async (queue: Iterable<readonly Step[]>) => {
    for (const group of queue) {
      if (stopped !== undefined || signal() !== undefined) return;
      const failure = await writeGroup(writer, group);
      stopped ??= failure;
      progress(revisions.size);
    }
  };
  // A schema or a policy applies to the writes after it, so their order matters.
  const hasRules = steps.some(({ key }) => /^_(?:schemas|policies)\//.test(key));
  for (const stage of stagesOf(groups)) {
    const queue = stage.values();
    await Promise.all(Array.from({ length: hasRules ? 1 : inFlightMax }, () => work(queue)));
  }
  progress(steps.length);
  report(steps.length, revisions, stopped ?? signal());
}

/**
 * Splits the groups so that no key is deleted before every value is written: if a rename fails, the
 * old key must remain. A plan ends with its deletes, so only the first group that has one can also
 * write values other than policies.
 */
function stagesOf(groups: Groups): readonly Groups[] {
  const first = groups.findIndex((group) => group.some(({ after }) => after === undefined));
  return first < 0
    ? [groups]
    : [groups.slice(0, first), groups.slice(first, first + 1), groups.slice(first + 1)];
}

function report(
  total: number,
  revisions: ReadonlyMap<string, number>,
  stopped: Stopped | NodeJS.Signals | undefined,
): void {
  if (stopped === undefined || revisions.size === total) {
    const all = [...new Set(revisions.values())];
    const keys = plural(total, "key");
    if (total > 0)
      say(
        `${keys} written ${all.length === 1 ? `at revision ${all[0]}` : `in ${all.length} transactions`}.`,
      );
    return;
  }
  if (revisions.size > 0 || typeof stopped === "string") {
    say(
      `${revisions.size} of ${total} changes were written. Run the same command again to write the rest.`,
    );
  }
  if (typeof stopped === "string") fail(128 + constants.signals[stopped], "");
  if (stopped.error !== "changed") failWith(stopped.subject, stopped.error);
  const nothing = revisions.size === 0 ? "nothing was written: " : "";
  fail(
    "conflict",
    `${nothing}another client changed ${stopped.subject} during this command. Run it again`,
  );
}

async function writeGroup(writer: Writer, steps: readonly Step[]): Promise<Stopped | undefined> {
  const transaction = transactionOf(steps, writer.comment);
  const done = await writer.client.config.transact(transaction);
  if (done.ok) {
    if (!done.value.succeeded)
      return { subject: steps[done.value.unmet ?? 0]?.key ?? "", error: "changed" };
    for (const { key } of steps) writer.revisions.set(key, done.value.revision);
    return undefined;
  }
  const only = steps.length === 1 ? steps[0] : undefined;
  // The encoded request can exceed the limit although its values do not.
  if (done.error.code !== "too_large")
    return { subject: only?.key ?? "applying the changes", error: done.error };
  if (only !== undefined) {
    const revision = await writeAlone(writer, only);
    if (!revision.ok) return { subject: only.key, error: revision.error };
    return void writer.revisions.set(only.key, revision.value);
  }
  say(
    `The cluster rejected ${steps.length} changes in one transaction (${done.error.code}), so they are not written atomically.`,
  );
  const half = Math.ceil(steps.length / 2);
  return (await writeGroup(writer, steps.slice(0, half))) ?? writeGroup(writer, steps.slice(half));
}

async function writeAlone(
  { client, comment }: Writer,
  step: Step,
): Promise<Result<number, Failure>> {
  const expect = expectationOf(step.before);
  const write = writeOf(step, comment);
  if ("delete" in write) {
    const deleted = await client.config.delete(write.key, {
      expect: expect === "absent" ? "exists" : expect,
    });
    return deleted.ok ? { ok: true, value: deleted.value.revision } : deleted;
  }
  const { key, value, ...options } = write;
  const put = await client.config.put(key, value, { ...options, expect });
  return put.ok ? { ok: true, value: put.value.modRevision } : put;
}

/** Shows a counter on a terminal, and a line every few seconds in a log. */
function progressOf(total: number): (done: number) => void {
  if (supportsColor(process.stderr)) return showProgress(total);
  let shownAtMs = performance.now();
  return (done) => {
    if (done === total || performance.now() - shownAtMs < progressEveryMs) return;
    shownAtMs = performance.now();
    say(`Wrote ${done} of ${total} changes.`);
  };
}

/**
 * Defers the first SIGINT or SIGTERM, and returns a function that reports it. A second one ends the
 * process.
 */
function firstSignal(): () => NodeJS.Signals | undefined {
  let received: NodeJS.Signals | undefined;
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    process.once(name, () => {
      received = name;
    });
  }
  return () => received;
}
