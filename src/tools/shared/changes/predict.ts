/**
 * Predicts which writes the cluster would reject, without writing anything.
 */

import { type KeyholdClient, pagesOf } from "../../../../openapi/client/index.ts";
import { commentBytesMax, nameBytesMax, valueBytesMax } from "../../../core/machine/limits.ts";
import { type Policy, removesProtection } from "../../../core/machine/policies.ts";
import {
  governs,
  isReserved,
  policyRoot,
  policyScope,
  schemaRoot,
  schemaScope,
} from "../../../core/machine/rule-keys.ts";
import type { Failure } from "./left-out.ts";
import { type KeyChange, policyCountError, policyIn, relaxes } from "./reserved-keys.ts";
import { type Groups, type IsWrittenBy, storedBytes, writingOrderOf } from "./transactions.ts";

/** `verb` and `name` say which permission is missing. */
type Refusal = Failure & { readonly verb?: string; readonly name?: string };

/** An error that a write would get. */
export type Rejection = { readonly subject: string; readonly error: Refusal };

type Rejections = Promise<readonly Rejection[]>;

/** Checks values against schemas that are among the changes, which no node has yet. */
export type OwnSchemas = {
  readonly changedValues: (steps: readonly KeyChange[], isWrittenBy: IsWrittenBy) => Rejections;
  /** The stored values that `steps` leave as they are, against the one that `schema` writes. */
  readonly unchangedValues: (
    client: KeyholdClient,
    schema: KeyChange,
    steps: readonly KeyChange[],
  ) => Rejections;
};

/** Whether the caller may perform an action on a key. */
export type Permits = (
  action: "read" | "write" | "delete" | "override" | "manage",
  key: string,
) => boolean;

/**
 * What to predict. Unless `isThorough`, values are not sent one by one to be checked against
 * schemas that the caller cannot see.
 */
export type Prediction = {
  readonly groups: Groups<KeyChange>;
  readonly comment: string | undefined;
  readonly override?: string | undefined;
  readonly permits: Permits;
  readonly isThorough: boolean;
  /** A browser cannot run a validator, so there only the write itself finds these errors. */
  readonly ownSchemas?: OwnSchemas;
  readonly warn: (message: string) => void;
};

const checksAtOnce = 16;

const bytesIn = (text: string): number => new TextEncoder().encode(text).length;

/**
 * Returns the rejections that key names, sizes, permissions, policies, the storage quota and
 * schemas would cause.
 */
export async function predict(
  client: KeyholdClient,
  prediction: Prediction,
): Promise<readonly Rejection[]> {
  const local = prediction.groups.flat().flatMap((step) => {
    const error = stepError(step, prediction.permits);
    return error === undefined ? [] : [{ subject: step.key, error }];
  });
  if (bytesIn(prediction.comment ?? "") > commentBytesMax) {
    local.push({
      subject: "the comment",
      error: { code: "invalid_request", detail: `The limit is ${commentBytesMax} bytes.` },
    });
  }
  const rejected = new Set(local.map(({ subject }) => subject));
  const groups = prediction.groups.map((group) => group.filter(({ key }) => !rejected.has(key)));
  const rest = { ...prediction, groups };
  const steps = groups.flat();
  if (steps.length === 0) return local;
  const isWrittenBy = writingOrderOf(groups);
  const remote = await Promise.all([
    policyErrors(client, rest),
    quotaErrors(client, steps),
    valueErrors(client, rest, isWrittenBy),
    prediction.ownSchemas?.changedValues(steps, isWrittenBy) ?? [],
  ]);
  return [...local, ...remote.flat()];
}

function stepError({ key, before, after }: KeyChange, permits: Permits): Refusal | undefined {
  const action = after === undefined ? "delete" : "write";
  if (
    key === "" ||
    bytesIn(key) > nameBytesMax ||
    /[^ -~\x80-\u{10ffff}]|\p{Cs}|(?:^|\/)\.\.?(?:\/|$)/u.test(key)
  ) {
    const detail = `A key must have 1 to ${nameBytesMax} bytes of UTF-8, no control characters, and no . or .. segment.`;
    return { code: "invalid_request", detail };
  }
  if (!permits(action, key))
    return {
      code: "permission_denied",
      detail: `You lack the permission to ${action} this key.`,
      verb: action,
      name: key,
    };
  const isWeakened =
    policyScope(key) !== undefined && removesProtection(policyIn(before), policyIn(after));
  if (isWeakened && !permits("manage", key))
    return {
      code: "permission_denied",
      detail:
        "You lack the permission to manage this key, which removing approval or masking requires.",
    };
  const bytes = storedBytes(after);
  if (bytes > valueBytesMax)
    return {
      code: "too_large",
      detail: `The value has ${bytes} bytes; the limit is ${valueBytesMax}.`,
    };
  return undefined;
}

function growthOf(steps: readonly KeyChange[]): { readonly keys: number; readonly bytes: number } {
  let [keys, bytes] = [0, 0];
  for (const { before, after } of steps) {
    keys += Number(after !== undefined) - Number(before !== undefined);
    bytes += storedBytes(after) - storedBytes(before);
  }
  return { keys, bytes };
}

async function policyErrors(
  client: KeyholdClient,
  prediction: Prediction,
): Promise<readonly Rejection[]> {
  const usage = await client.config.policies.usage();
  if (!usage.ok)
    return usage.error.code === "permission_denied"
      ? []
      : [{ subject: "reading the policies", error: usage.error }];
  const detail = policyCountError(usage.value.items, prediction.groups);
  if (detail !== undefined)
    return [{ subject: policyRoot, error: { code: "schema_violation", detail } }];
  const added = prediction.groups
    .flat()
    .flatMap(({ key, before }) => (before === undefined ? (policyScope(key) ?? []) : []))
    .map((prefix) => ({ prefix, policy: {}, keys: 0, bytes: 0 }));
  return [...usage.value.items, ...added].flatMap((stored) =>
    errorsUnder(stored, prediction).map((error) => ({ subject: subjectOf(stored.prefix), error })),
  );
}

const subjectOf = (policyPrefix: string): string => policyPrefix || "all keys";

/** Whether the rejection is by a policy that one of the steps relaxes or deletes. */
export function isByRelaxedPolicy({ subject }: Rejection, steps: readonly KeyChange[]): boolean {
  return steps.some((step) => {
    const prefix = policyScope(step.key);
    return prefix !== undefined && subjectOf(prefix) === subject && relaxes(step, {});
  });
}

type PolicyUsage = {
  readonly prefix: string;
  readonly policy: Policy;
  readonly keys: number;
  readonly bytes: number;
};

/** Checks each transaction against the policy as the earlier transactions have left it. */
function errorsUnder(
  { prefix, policy: stored, ...used }: PolicyUsage,
  { groups, comment, override, permits }: Prediction,
): readonly Refusal[] {
  const errors = new Map<string, Refusal>();
  const add = (name: string, rule: string, fields: Omit<Refusal, "detail">) => {
    const detail = `The policy for this prefix ${rule}.`;
    if (!errors.has(name)) errors.set(name, { ...fields, detail });
  };
  let policy = stored;
  for (const group of groups) {
    const under = group.filter(({ key }) => governs("writes", prefix, key));
    const guarded = under.filter(
      ({ key }) => policy.approvalRequired === true && governs("approval", prefix, key),
    );
    if (override === undefined && guarded.length > 0)
      add("approval", "requires approval", { code: "approval_required" });
    else if (guarded.some(({ key }) => !permits("override", key)))
      add("approval", "requires approval, and you lack the permission to override it", {
        code: "permission_denied",
        verb: "override",
      });
    if (policy.commentRequired === true && !comment && under.some(({ after }) => after))
      add("comment", "requires a comment on every write", {
        code: "invalid_request",
        subcode: "comment_required",
      });
    const growth = growthOf(under);
    for (const unit of ["keys", "bytes"] as const) {
      const limit = policy[`${unit}Max`];
      used[unit] += growth[unit];
      if (limit !== undefined && growth[unit] > 0 && used[unit] > limit)
        add(
          unit,
          `allows ${limit} ${unit}, and the changes would bring it to ${used[unit]} or more`,
          {
            code: "prefix_full",
          },
        );
    }

    const change = group.find(({ key }) => policyScope(key) === prefix);
    if (change !== undefined) policy = policyIn(change.after);
  }
  return [...errors.values()];
}

/**
 * Counts only the values, so a file that barely exceeds the quota is not noticed. Needs permission
 * to read the cluster status.
 */
async function quotaErrors(
  client: KeyholdClient,
  steps: readonly KeyChange[],
): Promise<readonly Rejection[]> {
  const status = await client.cluster.status();
  const { bytes } = growthOf(steps);
  if (!status.ok || bytes <= 0 || status.value.stateBytes + bytes <= status.value.stateBytesMax)
    return [];
  const detail = `The store uses ${status.value.stateBytes} of ${status.value.stateBytesMax} bytes, and the changes add ${bytes}.`;
  return [{ subject: "storage quota", error: { code: "quota_exceeded", detail } }];
}

async function valueErrors(
  client: KeyholdClient,
  prediction: Prediction,
  isWrittenBy: IsWrittenBy,
): Promise<readonly Rejection[]> {
  const { ownSchemas } = prediction;
  const rejections: Rejection[] = [];
  const queue = (await stepsToCheck(client, prediction, isWrittenBy)).values();
  let hasFailed = false;
  const work = async () => {
    for (const step of queue) {
      const { key, after } = step;
      const checked = await client.config.check(
        key,
        after?.value,
        after?.contentType === undefined ? {} : { contentType: after.contentType },
      );
      if (hasFailed) return;
      if (checked.ok) {
        for (const warning of checked.value.warnings ?? []) prediction.warn(`Warning: ${warning}`);
        continue;
      }
      const { error } = checked;
      const found = error.code === "schema_violation" ? error.violations : [];
      // The node has used its stored schemas and values, which the file may have replaced by then.
      const lasting = found.filter(
        (one) => !isWrittenBy(one.key === key ? schemaRoot + one.prefix : one.key, key),
      );
      if (lasting.length === found.length) rejections.push({ subject: key, error });
      // An error lists only the first few violations, so others may last.
      else if (lasting.length === 0 && schemaScope(key) !== undefined)
        rejections.push(
          ...((await ownSchemas?.unchangedValues(client, step, prediction.groups.flat())) ?? []),
        );
      else {
        for (const { key: subject, prefix, path, message } of lasting) {
          const detail = `By the schema for "${prefix}", ${path || "the value"} ${message}.`;
          rejections.push({ subject, error: { code: error.code, detail } });
        }
      }
      // Any other error is not about this value, and would repeat for the next one.
      hasFailed = ![
        "schema_violation",
        "too_large",
        "invalid_request",
        "unsupported_media_type",
      ].includes(checked.error.code);
    }
  };
  await Promise.all(Array.from({ length: checksAtOnce }, work));
  return rejections.sort((a, b) => (a.subject < b.subject ? -1 : 1));
}

/** A check costs one request, so it is skipped where no schema applies. */
async function stepsToCheck(
  client: KeyholdClient,
  { groups, permits, isThorough }: Prediction,
  isWrittenBy: IsWrittenBy,
): Promise<readonly KeyChange[]> {
  const puts = groups.flat().filter(({ after }) => after !== undefined);
  const listed = permits("read", schemaRoot) ? await schemaPrefixes(client) : undefined;
  const prefixes = listed ?? (isThorough ? [""] : []);
  // A node can be set to a lower limit on values, which the largest value reveals.
  const sizes = puts.map(({ after }) => storedBytes(after));
  const largest = sizes.indexOf(sizes.reduce((a, b) => Math.max(a, b), 0));
  return puts.filter(
    ({ key, after }, index) =>
      index === largest ||
      isReserved(key) ||
      after?.contentType !== undefined ||
      prefixes.some(
        (prefix) => governs("schema", prefix, key) && !isWrittenBy(schemaRoot + prefix, key),
      ),
  );
}

async function schemaPrefixes(client: KeyholdClient): Promise<readonly string[] | undefined> {
  const prefixes: string[] = [];
  for await (const page of pagesOf((next) =>
    client.config.list({ prefix: schemaRoot, keysOnly: true, limit: 1000, ...next }),
  )) {
    if (!page.ok) return undefined;
    prefixes.push(...page.value.items.map(({ key }) => key.slice(schemaRoot.length)));
  }
  return prefixes;
}
