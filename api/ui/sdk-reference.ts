/**
 * Generates the SDK reference: one page with every method, its doc comment and example, and the
 * types that they refer to.
 */

import { escaped, type MenuItem, markdown, referenceHtml } from "./reference-frame.ts";
import type { Declaration, Member } from "./sdk-declarations.ts";
import { anchorOf } from "./type-text.ts";

export type SdkSources = {
  readonly declarations: readonly Declaration[];
  /** The importable names. The types that they refer to are included automatically. */
  readonly names: readonly string[];
};

/** In page order. Types from other files come last. */
const sections: Readonly<Record<string, readonly string[]>> = {
  Client: ["client/client", "client/options", "client/result", "client/errors", "client/pages"],
  Config: ["client/config", "client/value", "client/schema", "client/transactions", "client/rollbacks"],
  "Rollouts and approvals": ["client/rollouts", "client/staged"],
  "Live config": ["client/live", "client/live-values", "client/live-cache", "node/cache-file"],
  Locks: ["client/locks", "client/hold", "client/hold-token", "client/acquire-all"],
  Coordination: ["client/elections", "client/groups", "client/barriers"],
  Leases: ["client/leases"],
  Watches: ["client/watch", "client/watch-cursor"],
  Cluster: ["client/cluster"],
  "Authentication and authorization": ["client/identity"],
  "Fenced Redis writes": ["redis/fenced-redis"],
  Testing: ["composition/test-cluster"],
};

/**
 * The variable names that examples use for SDK objects. Their methods are documented one by one,
 * while other types are shown as written.
 */
const calledBy: Readonly<Record<string, string>> = {
  ...{ KeyholdClient: "client", ConfigClient: "client.config", LockClient: "client.locks", LeaseClient: "client.leases" },
  ...{
    ClusterClient: "client.cluster",
    IdentityClient: "client.identity",
    ElectionClient: "client.elections",
    GroupClient: "client.groups",
    BarrierClient: "client.barriers",
    RolloutClient: "client.config.rollouts",
    StagedClient: "client.config.staged",
    Hold: "hold",
    LiveConfig: "settings",
    Watch: "watch",
    FencedRedis: "guarded",
  },
};

export function sdkPage(sources: SdkSources): string {
  const shown = reachable(sources);
  const listed = Object.entries(sections).map(([title, files]) => ({
    title,
    inside: files.flatMap((file) => shown.filter((one) => one.file.endsWith(`/${file}.ts`))).toSorted(byWeight),
  }));
  const others = shown.filter((one) => !listed.some(({ inside }) => inside.includes(one)));
  const parts = [...listed, { title: "Other types", inside: others }].map((part) => ({
    ...part,
    id: `about-${part.title.toLowerCase().replaceAll(" ", "-")}`,
  }));
  const write = writerFor(shown);
  const body = parts.map(
    ({ id, title, inside }) =>
      `<section id="${id}"><h2>${title}</h2>\n${inside.map((one) => articles(one, write)).join("\n")}</section>`,
  );
  const menu = parts.map(({ id, title, inside }): MenuItem => ({ id, title, inside: inside.flatMap(linksTo) }));
  return referenceHtml({ path: "sdk", title: "Keyhold SDK", menu, body: `${introduction}\n${body.join("\n")}` });
}

/** Sorts functions and objects first, in source order, followed by the types that they use. */
function byWeight(one: Declaration, other: Declaration): number {
  const isType = ({ name, text }: Declaration) => Number(calledBy[name] === undefined && !text.startsWith("function"));
  return isType(one) - isType(other);
}

const introduction = `<p class="soft">The exports of <code>@keyhold/client</code> (also available as <code>keyhold/client</code>), its
<code>/node</code> and <code>/redis</code> entry points, and <code>keyhold/testing</code>. Every call returns <code>{ ok: true, value }</code> or <code>{ ok: false, error }</code>.</p>`;

/** The declarations reachable from the exported names, in file order. */
function reachable({ declarations, names }: SdkSources): readonly Declaration[] {
  const found = new Set<Declaration>();
  const left = names.map((name) => declarations.find((one) => one.name === name));
  while (left.length > 0) {
    const next = left.pop();
    if (next === undefined || found.has(next)) continue;
    found.add(next);
    for (const name of next.uses) {
      const sameName = declarations.filter((one) => one.name === name);
      left.push(sameName.find(({ file }) => file === next.file) ?? sameName[0]);
    }
  }
  return declarations.filter((one) => found.has(one));
}

/** Types are reached by links and are not in the menu. */
function linksTo(one: Declaration): readonly MenuItem[] {
  if (one.text.startsWith("function")) return [{ id: one.name, title: one.name }];
  return methodsOf(one).map(({ name }) => ({ id: `${one.name}.${name}`, title: `${calledBy[one.name]}.${name}` }));
}

/** The methods of an SDK object. Empty for any other type. */
export function methodsOf({ name: owner, members }: Declaration): readonly Member[] {
  return calledBy[owner] === undefined ? [] : members.filter(({ name, text }) => /^[(<]/.test(text.slice(name.length)));
}

function articles({ name, text, about, members }: Declaration, write: (text: string) => string): string {
  const owner = calledBy[name];
  const whole = owner === undefined ? `<pre>${write(text)}</pre>` : "";
  const parts = owner === undefined ? [] : members;
  return [
    `<article id="${name}"><h3><code>${name}</code></h3>${whole}${markdown(about)}</article>`,
    ...parts.map(
      (member) => `<article id="${name}.${member.name}"><h3><code>${owner}.${member.name}</code></h3>
<pre>${write(member.text)}</pre>${markdown(member.about)}</article>`,
    ),
  ].join("\n");
}

/** Renders source text as HTML with linked type names. API types link to the API reference. */
function writerFor(shown: readonly Declaration[]): (text: string) => string {
  const names = new Set(shown.map(({ name }) => name));
  return (text) =>
    escaped(text).replaceAll(/(wire\.)?\b([A-Z]\w+)/g, (word, ofApi: string | undefined, name: string) => {
      if (ofApi !== undefined) return `<a href="docs#${anchorOf(name)}">${name}</a>`;
      return names.has(name) ? `<a href="#${name}">${name}</a>` : word;
    });
}
