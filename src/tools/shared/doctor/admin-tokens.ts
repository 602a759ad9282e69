/** The last administrator token cannot be revoked, but it can expire. */
import type { KeyholdClient } from "../../../../openapi/client/index.ts";
import { ok, type Result } from "../../../core/base/result.ts";
import { principalsMax, tokensMax } from "../../../core/machine/limits.ts";
import type { Finding } from "./finding.ts";
import { nearLimitFindings } from "./limits.ts";

/** How long before its expiry a token is reported. As for certificates. */
export const expiryWarningMs = 14 * 86_400_000;

type Failure = { readonly code: string; readonly detail: string };
type Token = { readonly id: string; readonly principal: string; readonly expiresAt: string | null };
type Page<Item> = { readonly items: readonly Item[]; readonly cursor: string | null };

/** Also checks the numbers of principals and tokens. Reports nothing while authentication is off. */
export async function adminTokenFindings(
  { identity }: Pick<KeyholdClient, "identity">,
  nowMs: number,
): Promise<readonly Finding[]> {
  const self = await identity.whoami();
  if (!self.ok) return uncheckedFindings(self.error);
  if (self.value.principal === null) return [];
  const principals = await allOf(identity.principals);
  if (!principals.ok) return uncheckedFindings(principals.error);
  const tokens = await allOf(identity.tokens);
  if (!tokens.ok) return uncheckedFindings(tokens.error);

  const admins = new Set(
    principals.value.filter(({ roles }) => roles.includes("admin")).map(({ name }) => name),
  );
  return [
    ...expiryFindings(
      tokens.value.filter(({ principal }) => admins.has(principal)),
      nowMs,
    ),
    ...nearLimitFindings("principals", {
      count: principals.value.length,
      max: principalsMax,
      help: "remove unused ones with `keyhold principal rm NAME`",
    }),
    // At the limit, the cluster deletes the expired tokens itself.
    ...nearLimitFindings("tokens", {
      count: tokens.value.filter((token) => endMs(token) > nowMs).length,
      max: tokensMax,
      help: "revoke unused ones with `keyhold token revoke ID`",
    }),
  ];
}

function endMs({ expiresAt }: Token): number {
  return expiresAt === null ? Number.MAX_SAFE_INTEGER : Date.parse(expiresAt);
}

function expiryFindings(adminTokens: readonly Token[], nowMs: number): readonly Finding[] {
  const [last] = adminTokens.toSorted((a, b) => endMs(b) - endMs(a));
  if (last === undefined || endMs(last) <= nowMs) {
    // The administrators may use only certificates or single sign-on.
    const help =
      "if you need one, run `keyhold token create NAME --role admin` or `keyhold recover`";
    return [{ level: "ok", isNote: true, what: "no administrator token is valid", help }];
  }
  if (endMs(last) - nowMs >= expiryWarningMs) return [];
  return [
    {
      level: "warning",
      what: `the last administrator token (${last.id} of ${last.principal}) expires at ${last.expiresAt}`,
      help: `create another before then, with \`keyhold token create ${last.principal} --expires TIME\``,
    },
  ];
}

export async function allOf<Item>(
  list: (options: { limit: number; cursor?: string }) => Promise<Result<Page<Item>, Failure>>,
): Promise<Result<readonly Item[], Failure>> {
  const all: Item[] = [];
  for (let cursor: string | null | undefined; cursor !== null;) {
    const page = await list({ limit: 1_000, ...(cursor && { cursor }) });
    if (!page.ok) return page;
    all.push(...page.value.items);
    cursor = page.value.cursor;
  }
  return ok(all);
}

/** A proxy may block the identity routes of a healthy cluster, so this is never a warning. */
function uncheckedFindings({ code, detail }: Failure): readonly Finding[] {
  const what = "the expiry of administrator tokens was not checked";
  return code === "permission_denied"
    ? [{ level: "ok", what: `${what}: that needs read:identity`, help: "" }]
    : [{ level: "ok", isNote: true, what: `${what}: ${detail}`, help: "try `keyhold token ls`" }];
}
