/**
 * Formats notifications for a Slack incoming webhook. Users' text goes only into a `plain_text`
 * block, in which Slack parses no mentions, links or markup. The top-level `text` has none, because
 * Slack and compatible services do parse that.
 */

import { at } from "../../../core/base/assert.ts";
import { differenceText } from "../../../core/machine/activity.ts";
import { mask } from "../../shared/access/sensitive.ts";
import { rolloutLines } from "../change-requests/rollout-lines.ts";
import { formatValue } from "../terminal/output.ts";
import { plural, truncateLine } from "../terminal/text.ts";
import {
  type Change,
  consoleFragment,
  missedText,
  type Notification,
  type Withheld,
} from "./notifications.ts";

/** Slack accepts one message a second. */
export const slackIntervalMs = 1_000;
const sectionLengthMax = 3_000;
/** The rest of a section is for the line that counts the keys that are left out. */
const detailsLengthMax = sectionLengthMax - 50;
const linesMax = 20;
const blocksMax = 50;
/** Slack does not document a total size, but rejects blocks of about 13,000 characters. */
const blocksBytesMax = 12_000;
/** Discord shows only `text`, and rejects a longer one. */
const textLengthMax = 2_000;
/** Encoding can triple the bytes of a key, and a headline with its link must fit into `text`. */
const urlLengthMax = textLengthMax - 200;

/** A headline with its details. Plain changes that follow each other share one. */
type Part = { readonly members: readonly Notification[]; readonly sections: readonly string[] };

/** Merges the first `count` notifications, at least one, into a message within Slack's limits. */
export function slackMessage(notifications: readonly Notification[]): {
  readonly message: object;
  readonly count: number;
} {
  let parts: readonly Part[] = [];
  let count = 0;
  for (const notification of notifications) {
    const longer = appended(parts, notification);
    const { text, blocks } = slackMessageOf(longer);
    const fits =
      text.length <= textLengthMax &&
      blocks.length <= blocksMax &&
      Buffer.byteLength(JSON.stringify(blocks)) <= blocksBytesMax;
    if (!fits && count > 0) break;
    parts = longer;
    count++;
  }
  return { message: slackMessageOf(parts), count };
}

function appended(parts: readonly Part[], next: Notification): readonly Part[] {
  const last = parts.at(-1);
  const before = last?.members.at(-1);
  const text = details(next);
  if (last === undefined || before === undefined || !isPlain(before) || !isPlain(next))
    return [...parts, { members: [next], sections: [text] }];

  // Keys are listed under their author and comment, which are not repeated.
  const bylines = bylinesOf(next);
  const addition = bylines === bylinesOf(before) ? text.slice(bylines.length) : `\n${text}`;
  const joined = `${last.sections.at(-1)}\n${addition}`;
  const sections =
    joined.length <= sectionLengthMax
      ? [...last.sections.slice(0, -1), joined]
      : [...last.sections, text];
  return [...parts.slice(0, -1), { members: [...last.members, next], sections }];
}

function isPlain({ type, data }: Notification): boolean {
  return type === "config.changed" && data.override === undefined;
}

function slackMessageOf(parts: readonly Part[]) {
  const titles = parts.map(({ members }) => titleOf(members));
  const blocks = parts.flatMap(({ sections }, i) => [
    { type: "section", text: { type: "mrkdwn", text: at(titles, i), verbatim: true } },
    ...sections.map((text) => ({
      type: "section",
      text: { type: "plain_text", text, emoji: false },
    })),
  ]);
  return { text: titles.join("\n"), unfurl_links: false, unfurl_media: false, blocks };
}

function titleOf(members: readonly Notification[]): string {
  const [first, last] = [at(members, 0), at(members, members.length - 1)];
  const consoleUrl = first.data.url.replace(/#.*/, "");
  const title = (text: string, url: string) => {
    const target = url.length <= urlLengthMax ? url : `${consoleUrl}#activity`;
    return `*${text}*  <${escaped(target)}|Open the console>`;
  };
  if (members.length === 1) return title(headline(first), first.data.url);
  const changes = members.flatMap(({ data }) => data.changes);
  const revisions = `${first.data.revision} to ${last.data.revision}`;
  const url = consoleUrl + consoleFragment({ changes });
  return title(`${changes.length} changes at revisions ${revisions}`, url);
}

function headline({ type, data: { changes, request, override, revision } }: Notification): string {
  const [subject, verb] = type.split(".");
  if (subject === "notifications") return "Notifications may have been missed";
  if (subject === "policy") return `Policy changed at revision ${revision}`;
  if (subject === "schema") return `Schema changed at revision ${revision}`;
  const keys = plural(changes.length, "key");
  if (request !== undefined)
    return `Change request ${request.id === null ? "" : `${request.id} `}${verb}: ${request.rollout ? "rollout of " : ""}${keys}`;
  const text =
    subject === "rollout" ? `Rollout ${verb}` : `${keys} changed at revision ${revision}`;
  return override === undefined ? text : `Emergency override, without approval. ${text}`;
}

function bylinesOf({ data: { changes, request, override } }: Notification): string {
  const [first] = changes;
  const lines = request
    ? [
        byline("Proposed by", request.proposer, request.comment),
        byline("Decided by", request.decidedBy, request.reason),
        request.rollout ? `${inline(rolloutLines(request.rollout).join(". "), 600)}\n` : "",
      ]
    : first?.proposer === undefined
      ? [byline("By", first?.author ?? null, first?.comment ?? null)]
      : [
          byline("Proposed by", first.proposer, first.comment),
          byline("Approved by", first.author, null),
        ];
  return lines.join("") + (override ? `Reason: "${inline(override.reason, 500)}"\n` : "");
}

function details(notification: Notification): string {
  const { changes, missed, revision } = notification.data;
  if (missed !== undefined) return missedText(missed, revision);
  let text = bylinesOf(notification);
  for (const [shown, change] of changes.entries()) {
    const line = `${lineOf(change, notification.type)}\n`;
    if (shown === linesMax || text.length + line.length > detailsLengthMax)
      return `${text}and ${plural(changes.length - shown, "more key")}`;
    text += line;
  }
  return text.trimEnd();
}

function byline(label: string, name: string | null, comment: string | null): string {
  const parts = [name && `${label} ${inline(name, 150)}`, comment && `"${inline(comment, 500)}"`];
  const line = parts.filter(Boolean).join(": ");
  return line && `${line}\n`;
}

const placeholders = {
  sensitive: mask,
  binary: "(binary)",
  too_large: "(too large)",
  unavailable: "(unavailable)",
} as const;

function shownValue(value: unknown, withheld: Withheld | undefined): string {
  if (withheld !== undefined) return placeholders[withheld];
  return value === undefined ? "" : inline(formatValue(value), 300);
}

function lineOf(change: Change, type: Notification["type"]): string {
  const { key, action, percent, leaseId, replaces, rule } = change;
  const shown = shownValue(change.value, change.withheld);
  // Two masks would say no more than one, and an abort keeps the key's value.
  const previous =
    change.withheld === "sensitive" || type === "rollout.aborted"
      ? ""
      : shownValue(change.previous, change.previousWithheld);
  const differences = rule?.differences?.map(differenceText).join(", ");
  return [
    `• ${inline(key, 500)}`,
    action === "delete" ? " (delete)" : "",
    differences ? `: ${inline(differences, 600)}` : "",
    shown && ` = ${shown}`,
    percent === undefined ? "" : ` for ${percent}% of clients`,
    previous && ` (was ${previous})`,
    leaseId === undefined ? "" : `, to be deleted when lease ${leaseId} ends`,
    replaces === undefined ? "" : `, replacing request ${replaces}`,
  ].join("");
}

/** Makes users' text one escaped line of at most `lengthMax` UTF-16 code units. */
function inline(text: string, lengthMax: number): string {
  // Shortening comes first, so that it never splits an entity or a surrogate pair.
  for (let length = lengthMax; ; length = Math.floor(length * 0.8)) {
    const line = escaped(truncateLine(text, length));
    if (line.length <= lengthMax) return line;
  }
}

/** Slack decodes only these three entities. */
function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}
