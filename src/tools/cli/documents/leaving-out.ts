/** What `rollback` and `cp` share to leave keys out, and to propose the others. */
import { Option } from "commander";
import type { ProposedChange } from "../../../../openapi/client/index.ts";
import { defined } from "../../../../openapi/client/options.ts";
import { ok } from "../../../core/base/result.ts";
import { pendingAmong, proposeRest } from "../../shared/changes/change-requests.ts";
import { isPartial, type LeftOut, whyLeftOut } from "../../shared/changes/left-out.ts";
import type { Session } from "../cluster/session.ts";
import { fail, must } from "../terminal/command-error.ts";
import { say } from "../terminal/messages.ts";
import { plural } from "../terminal/text.ts";
import { proposedText } from "./propose.ts";

export function excludeOption(): Option {
  return new Option(
    "--exclude <key>",
    "leave out this key, or this prefix if it ends with /; repeatable",
  ).argParser((key, others: readonly string[] = []) => [...others, key]);
}

export function sayLeftOut(leftOut: readonly LeftOut[]): void {
  for (const one of leftOut) say(`Left out ${one.key}: ${whyLeftOut(one)}.`);
}

/** Call it after `count` keys were written or proposed, or would have been. */
export function failIfPartial(count: number, leftOut: readonly LeftOut[]): void {
  if (!isPartial(leftOut)) return;
  if (count === 0) fail("conflict", "nothing to do: every key that differs was left out");
  const missing = leftOut.filter(({ reason }) => reason !== "excluded").length;
  fail("partial", `the result is partial: it lacks ${missing} of ${count + missing} keys`);
}

/** Proposes `changes` as one request, and reports which keys are in it and which are not. */
export async function proposeAndReport(
  { client, flags, print }: Session<{ readonly dryRun?: true }>,
  changes: readonly ProposedChange[],
  options: { readonly comment: string | undefined; readonly leftOut: readonly LeftOut[] },
): Promise<void> {
  const { comment } = options;
  const predict = async () => {
    const keys = changes.map(({ key }) => key);
    const found = await pendingAmong(client, keys);
    if (!found.ok) return found;
    return ok({ request: undefined, leftOut: [...options.leftOut, ...found.value] });
  };
  const { request, leftOut } = must(
    "proposing the changes",
    await (flags.dryRun
      ? predict()
      : proposeRest(client, changes, { leftOut: options.leftOut, ...defined({ comment }) })),
  );
  const keys = changes
    .map(({ key }) => key)
    .filter((key) => !leftOut.some((one) => one.reason === "pending" && one.key === key));
  sayLeftOut(leftOut);
  for (const warning of request?.warnings ?? []) say(`Warning: ${warning}`);
  const summary =
    request !== undefined
      ? proposedText("proposed", request.id)
      : keys.length > 0
        ? `would propose ${plural(keys.length, "key")}`
        : "nothing to propose";
  await print({
    data: { ...request, keys, skipped: leftOut },
    raw: flags.dryRun ? keys.join("\n") : String(request?.id ?? ""),
    human: [...keys, summary],
  });
  failIfPartial(keys.length, leftOut);
}
