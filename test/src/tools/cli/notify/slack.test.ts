import { expect, test } from "vitest";
import type { Change, Notification } from "../../../../../src/tools/cli/notify/notifications.ts";
import { slackMessage } from "../../../../../src/tools/cli/notify/slack.ts";

function proposal(text: string, changes: Change[]) {
  const request = { id: 7, proposer: text, comment: text, decidedBy: null, reason: null };
  const data = {
    storeId: "s",
    revision: 7,
    url: "https://k.test/ui#review?id=7",
    request,
    changes,
  };
  return slackMessage([{ type: "change_request.proposed", timestamp: "", data }]).message as {
    blocks: { text: { text: string } }[];
  };
}

const put = { action: "put", author: null, comment: null } as const;

test("users' text is escaped, and appears only in a plain text block", () => {
  const text =
    "*Change request 7 proposed: 2 keys*  <https://k.test/ui#review?id=7|Open the console>";
  const changes: Change[] = [
    { ...put, key: "<https://a.test|b>", value: "<@U1> & co" },
    { ...put, key: "password", withheld: "sensitive" },
  ];
  const details = [
    'Proposed by &lt;!channel&gt;\\n@here: "&lt;!channel&gt;\\n@here"',
    '• &lt;https://a.test|b&gt; = "&lt;@U1&gt; &amp; co"',
    "• password = ********",
  ].join("\n");
  expect(proposal("<!channel>\n@here", changes)).toEqual({
    text,
    unfurl_links: false,
    unfurl_media: false,
    blocks: [
      { type: "section", text: { type: "mrkdwn", text, verbatim: true } },
      { type: "section", text: { type: "plain_text", text: details, emoji: false } },
    ],
  });
});

test.each(["a", "&", "😀"])("long text of %s stays within Slack's 3,000 characters", (char) => {
  const long = char.repeat(1_024);
  const changes = Array(1_000).fill({ ...put, key: long, value: long });
  const text = proposal(long, changes).blocks[1]?.text.text ?? "";
  expect(text.length).toBeLessThanOrEqual(3_000);
  expect(text).toMatch(/\nand 99\d more keys$/);
  expect(text).not.toMatch(/&(?!amp;)|\p{Surrogate}/u);
});

test("an approved change names its proposer next to the comment", () => {
  const changes = [{ ...put, key: "a", author: "bob", proposer: "ann", comment: "more" }];
  const data = { storeId: "s", revision: 7, url: "https://k.test/ui", changes };
  expect(JSON.stringify(slackMessage([{ type: "config.changed", timestamp: "", data }]))).toContain(
    JSON.stringify('Proposed by ann: "more"\nApproved by bob\n• a'),
  );
});

function changed(revision: number, change: Partial<Change>, more: object = {}): Notification {
  const changes = [{ ...put, key: `prod/${revision}`, author: "ann", ...change }];
  const data = { storeId: "s", revision, url: "https://k.test/ui#x", changes, ...more };
  return { type: "config.changed", timestamp: "", data };
}

function requested(id: number): Notification {
  const request = { id, proposer: "bob", comment: null, decidedBy: null, reason: null };
  return { ...changed(id, { replaces: 1 }, { request }), type: "change_request.proposed" };
}

const textsOf = (message) => message.blocks.map(({ text }) => text.text);

test("plain changes share a headline, but a request and an override have their own", () => {
  const { message, count } = slackMessage([
    changed(1, { value: 2, previous: 1 }),
    changed(2, { action: "delete", previous: null }),
    changed(3, { author: "eve", withheld: "sensitive", previousWithheld: "sensitive" }),
    requested(4),
    changed(5, {}, { override: { reason: "<!here> down" } }),
    changed(6, {}),
  ]);
  const link = "  <https://k.test/ui#x|Open the console>";
  expect(count).toBe(6);
  expect(textsOf(message)).toEqual([
    "*3 changes at revisions 1 to 3*  <https://k.test/ui#activity/prod/|Open the console>",
    "By ann\n• prod/1 = 2 (was 1)\n• prod/2 (delete) (was null)\n\nBy eve\n• prod/3 = ********",
    `*Change request 4 proposed: 1 key*${link}`,
    "Proposed by bob\n• prod/4, replacing request 1",
    `*Emergency override, without approval. 1 key changed at revision 5*${link}`,
    'By ann\nReason: "&lt;!here&gt; down"\n• prod/5',
    `*1 key changed at revision 6*${link}`,
    "By ann\n• prod/6",
  ]);
});

test("a link that is too long for Slack leads to the activity instead", () => {
  const key = `${"語".repeat(340)}/`;
  const url = `https://k.test/ui#config/${encodeURI(key)}a`;
  const burst = [1, 2].map((revision) => changed(revision, { key: key + revision }, { url }));
  expect([1, 2].map((count) => slackMessage(burst.slice(0, count)).message["text"])).toEqual([
    "*1 key changed at revision 1*  <https://k.test/ui#activity|Open the console>",
    "*2 changes at revisions 1 to 2*  <https://k.test/ui#activity|Open the console>",
  ]);
});

test.each([
  [
    "long values",
    (i: number) => changed(i, { value: "語".repeat(300), previous: "&".repeat(300) }),
  ],
  ["long comments", (i: number) => changed(i, { comment: `${i}`.repeat(200) })],
  ["requests", requested],
])("a burst of %s is split within Slack's limits, and loses no key", (_, make) => {
  const all = Array.from({ length: 100 }, (_, i) => make(i));
  const keys: string[] = [];
  for (let rest = all; rest.length > 0;) {
    const { message, count } = slackMessage(rest);
    const texts = textsOf(message);
    expect(count).toBeGreaterThan(rest.length === all.length ? 5 : 0);
    expect(texts.length).toBeLessThanOrEqual(50);
    expect(Math.max(...texts.map((text) => text.length))).toBeLessThanOrEqual(3_000);
    expect(Buffer.byteLength(texts.join(""))).toBeLessThanOrEqual(12_000);
    expect(message["text"].length).toBeLessThanOrEqual(2_000);
    keys.push(...texts.join("\n").match(/(?<=• )prod\/\d+/g));
    rest = rest.slice(count);
  }
  expect(keys).toEqual(all.map(({ data }) => data.changes[0]?.key));
});

test("a proposed rollout says so, with its steps", () => {
  const rollout = { steps: [{ percent: 5, forMs: 60_000 }, { percent: 50 }], healthKey: "<ok>" };
  const request = { id: 7, proposer: "ann", comment: null, decidedBy: null, reason: null, rollout };
  const changes = [{ ...put, key: "a" }];
  const data = { storeId: "s", revision: 7, url: "https://k.test/ui", request, changes };
  const text = JSON.stringify(
    slackMessage([{ type: "change_request.proposed", timestamp: "", data }]),
  );
  expect(text).toContain("Change request 7 proposed: rollout of 1 key");
  expect(text).toMatch(
    /Rollout: 5% for .*, then 50% until raise, promote or abort. Health key: &lt;ok&gt;/,
  );
});

test("an aborted rollout shows the value that stays, without a diff", () => {
  const changes = [{ ...put, key: "a", value: 1, previous: 1 }];
  const data = { storeId: "s", revision: 7, url: "https://k.test/ui", changes };
  const message = slackMessage([{ type: "rollout.aborted", timestamp: "", data }]);
  expect(JSON.stringify(message)).toContain('"• a = 1"');
});
