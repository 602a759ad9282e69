/** Names the policies and schemas that govern a key, but not its copy. */
import { type KeyholdClient, pagesOf } from "../../../../openapi/client/index.ts";
import { ok, type Result } from "../../../core/base/result.ts";
import { policyDifferences } from "../../../core/machine/activity.ts";
import { governs, schemaScope } from "../../../core/machine/rule-keys.ts";
import type { Failure } from "../changes/left-out.ts";
import { sharedPrefix } from "../changes/plan.ts";
import { isEqual } from "../changes/three-way.ts";
import { lookup, namesText } from "./common.ts";

export type CopiedKey = { readonly from: string; readonly to: string };

/** `name` is `schema`, or a field of a policy. */
type Rule = { readonly prefix: string; readonly name: string; readonly setting: unknown };
type Rules = Result<readonly Rule[], Failure>;

const kinds: Readonly<Record<string, Parameters<typeof governs>[0]>> = {
  schema: "schema",
  approvalRequired: "approval",
  keptVersionsMax: "retention",
  keptMsMax: "retention",
};

/**
 * Says why the keys must not be copied or moved: a value would lose its masking, or a move would
 * take a key out of approval. A copy leaves the original under approval.
 */
export async function lostProtection(
  client: KeyholdClient,
  copies: readonly CopiedKey[],
  { moves }: { readonly moves: boolean },
): Promise<Result<string | undefined, Failure>> {
  if (copies.length === 0) return ok(undefined);
  const read = await client.config.policies.usage();
  if (!read.ok) return read;
  const leaving = (rule: "masking" | "approval", prefixes: readonly string[]) => {
    const isCovered = (key: string) => prefixes.some((prefix) => governs(rule, prefix, key));
    return copies.filter(({ from, to }) => isCovered(from) && !isCovered(to)).map(({ to }) => to);
  };
  const unmasked = leaving("masking", read.value.sensitivePrefixes);
  const open = moves ? leaving("approval", read.value.protectedPrefixes) : [];
  const losses = [
    { keys: unmasked, loss: "would not be masked", flag: "--sensitive" },
    { keys: open, loss: "would not require approval", flag: "--needs-approval" },
  ].filter(({ keys }) => keys.length > 0);
  if (losses.length === 0) return ok(undefined);
  const what = losses.map(({ keys, loss }) => `${namesText(keys)} ${loss}`).join(", and ");
  const flags = losses.map(({ flag }) => flag).join(" ");
  return ok(
    `Unlike the source, ${what}. First protect the destination with \`keyhold policy update PREFIX ${flags}\`, or leave these keys out`,
  );
}

/**
 * Returns a warning for each policy and schema, among those that the caller may see. A rule is not
 * left behind if an equal or stricter one governs the copy.
 */
export async function rulesLeftBehind(
  client: KeyholdClient,
  copies: readonly CopiedKey[],
  { mayListSchemas = true } = {},
): Promise<readonly string[]> {
  if (copies.length === 0) return [];
  const reads = await Promise.all([
    policyRules(client),
    schemaRules(client, copies, mayListSchemas),
  ]);
  return reads.flatMap((read, index) => {
    if (read.ok) return warningsOf(read.value, copies);
    if (read.error.code === "permission_denied") return [];
    return `${index === 0 ? "Policies" : "Schemas"} do not follow a key, and reading them failed (${read.error.code}).`;
  });
}

function warningsOf(rules: readonly Rule[], copies: readonly CopiedKey[]): readonly string[] {
  const applies = ({ name, prefix }: Rule, key: string): boolean =>
    governs(kinds[name] ?? "writes", prefix, key);
  const lost = rules.flatMap((rule) => {
    const governed = copies.filter(({ from }) => applies(rule, from)).map(({ to }) => to);
    if (governed.length === 0) return [];
    const equal = rules.filter(
      ({ name, setting }) => name === rule.name && isAsStrict(setting, rule),
    );
    const keys = governed.filter((key) => !equal.some((other) => applies(other, key)));
    return keys.length === 0 ? [] : [{ ...rule, keys }];
  });

  return [...new Set(lost.map(({ prefix }) => prefix))].map((prefix) => {
    const own = lost.filter((rule) => rule.prefix === prefix);
    const names = [...new Set(own.map(({ name }) => name))].join(", ");
    const keys = namesText([...new Set(own.flatMap((rule) => rule.keys))]);
    const [what, command] =
      names === "schema"
        ? [`schema for ${prefix || "all keys"}`, "schema set"]
        : [`policy for ${prefix || "all keys"} (${names})`, "policy update"];
    return `The ${what} does not apply to ${keys}. To set it for the destination, use \`keyhold ${command}\`.`;
  });
}

/** A shorter retention does not count, because it loses versions. */
function isAsStrict(setting: unknown, rule: Rule): boolean {
  const isLimit = rule.name.endsWith("Max") && kinds[rule.name] === undefined;
  return isLimit ? Number(setting) <= Number(rule.setting) : isEqual(setting, rule.setting);
}

async function policyRules(client: KeyholdClient): Promise<Rules> {
  const read = await client.config.policies.usage(lookup);
  if (!read.ok) return read;
  const { items, protectedPrefixes } = read.value;
  return ok([
    // Masking is never left behind: see `lostProtection`.
    ...items.flatMap(({ prefix, policy }) =>
      policyDifferences({ ...policy, sensitive: false }, undefined).map(({ rule, before }) => ({
        prefix,
        name: rule,
        setting: before,
      })),
    ),
    // These include the policies that the caller may not read.
    ...protectedPrefixes.map((prefix) => ({ prefix, name: "approvalRequired", setting: true })),
  ]);
}

async function schemaRules(
  client: KeyholdClient,
  copies: readonly CopiedKey[],
  mayList: boolean,
): Promise<Rules> {
  if (!mayList) return schemasInActivity(client, copies);
  const rules: Rule[] = [];
  for await (const page of pagesOf((next) => client.config.schemas.list({ ...lookup, ...next }))) {
    if (!page.ok)
      return page.error.code === "permission_denied" ? schemasInActivity(client, copies) : page;
    for (const { prefix, value } of page.value.items)
      rules.push({ prefix, name: "schema", setting: value });
  }
  return ok(rules);
}

/** The activity of a prefix shows its schemas to a caller who may not read their keys. */
async function schemasInActivity(
  client: KeyholdClient,
  copies: readonly CopiedKey[],
): Promise<Rules> {
  const options = { rules: true, sample: true, limit: 1000, ...lookup };
  const latest = new Map<string, unknown>();
  for (const side of ["from", "to"] as const) {
    const shared = sharedPrefix(copies.map((copy) => copy[side]));
    for await (const page of pagesOf((next) =>
      client.config.changes(shared, { ...options, ...next }),
    )) {
      if (!page.ok) return page;
      // The newest change of a key comes first.
      for (const change of page.value.items) {
        const prefix = schemaScope(change.key);
        if (prefix !== undefined && !latest.has(prefix))
          latest.set(prefix, change.kind === "configPut" ? change.value : undefined);
      }
    }
  }
  return ok(
    [...latest].flatMap(([prefix, setting]) =>
      setting === undefined ? [] : { prefix, name: "schema", setting },
    ),
  );
}
