/** What the subcommands that make a change request share. */
import { Option } from "commander";
import type {
  Expectation,
  KeyholdClient,
  ProposedChange,
  ProposeOptions,
  Transaction,
} from "../../../../openapi/client/index.ts";
import { defined } from "../../../../openapi/client/options.ts";
import { transactionWritesMax } from "../../../core/machine/limits.ts";
import { findPending } from "../change-requests/record.ts";
import type { Session } from "../cluster/session.ts";
import { fail, must } from "../terminal/command-error.ts";
import { revision } from "../terminal/flag-values.ts";
import { say } from "../terminal/messages.ts";
import type { Report } from "../terminal/output.ts";
import { commandLine, plural } from "../terminal/text.ts";

export type ProposeFlags = {
  readonly propose?: true;
  readonly amend?: number;
  readonly dropRollout?: true;
  readonly comment?: string;
};

export const sizeLimit = `A change request can have at most ${transactionWritesMax} keys and 1 MiB.`;

export function amendOption(): Option {
  return new Option("--amend <id>", "replace all changes of your own change request")
    .argParser(revision)
    .implies({ propose: true });
}

export function dropRolloutOption(): Option {
  return new Option("--drop-rollout", "with --amend, remove the rollout that the request proposes");
}

/** Proposes or amends a request. The report says how to review it. */
export async function propose(
  client: KeyholdClient,
  changes: readonly ProposedChange[],
  { amend, dropRollout, comment, rollout }: ProposeFlags & Pick<ProposeOptions, "rollout">,
): Promise<Report> {
  const earlier = amend === undefined ? undefined : await findPending(client, amend);
  const kept = dropRollout || rollout !== undefined ? undefined : earlier?.rollout;
  if (kept !== undefined && (changes.length > 1 || changes.some((one) => "delete" in one)))
    fail(
      "usage",
      `change request ${amend} proposes a rollout, which needs exactly one new value. To make the changes at once instead, add --drop-rollout`,
    );
  const options = defined({
    comment:
      comment ?? earlier?.comment ?? earlier?.changes[0]?.proposed.entry?.comment ?? undefined,
    rollout,
  });
  const done = must(
    "proposing the changes",
    await (earlier === undefined
      ? client.config.requests.propose(changes, options)
      : client.config.requests.amend(earlier, changes, {
          ...options,
          keepRollout: kept !== undefined,
        })),
  );
  const { id, warnings } = done;
  if (kept !== undefined) say("Kept the proposed rollout. To remove it, add --drop-rollout.");
  const [from, to] = [earlier?.changes[0]?.key, changes[0]?.key];
  if (kept !== undefined && from !== undefined && from !== to)
    say(`Warning: the rollout now applies to ${to}, and no longer to ${from}.`);
  for (const { key, movedTo } of earlier?.changes ?? [])
    if (movedTo !== undefined && changes.some((change) => change.key === key))
      say(`Warning: ${key} changed after the proposal. The amendment replaces its current value.`);
  for (const warning of warnings) say(`Warning: ${warning}`);
  const human = proposedText(earlier ? "amended" : "proposed", id);
  return { data: done, raw: String(id), human };
}

export function proposedText(verb: string, id: number): string {
  const show = commandLine("request show", [String(id)]);
  return `${verb} change request ${id}; another principal can review it with: ${show}`;
}

/** Proposes the writes of a transaction. Each condition must be on the revision of one of them. */
export async function proposeTransaction(
  session: Session<ProposeFlags>,
  { conditions = [], writes = [] }: Transaction,
): Promise<Report> {
  const expected = new Map<string, Expectation>();
  for (const one of conditions) {
    if (!("expect" in one) || expected.has(one.key) || !writes.some(({ key }) => key === one.key))
      fail(
        "usage",
        "this cannot be proposed: a change request can only have one condition on each key that it changes",
      );
    expected.set(one.key, one.expect);
  }
  const leased = writes.find((write) => "leaseId" in write);
  if (leased !== undefined)
    fail(
      "usage",
      `this cannot be proposed: ${leased.key} would be on a lease, whose end deletes it without approval`,
    );
  const changes = writes.map((write) => ({
    ...write,
    ...defined({ expect: expected.get(write.key) }),
  }));
  return propose(session.client, changes, session.flags);
}

export function failTooLarge(keys: number): never {
  fail(
    "usage",
    `${sizeLimit} This one has ${plural(keys, "key")}. Propose parts that are each safe alone, such as longer prefixes`,
  );
}
