/**
 * Parses permissions in the syntax of the CLI and the console:
 * `read,write:config:billing/*`.
 */
import type { Grant, PermissionQuery } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";

const verbs: readonly Grant["verbs"][number][] = [
  "read",
  "write",
  "delete",
  "acquire",
  "break",
  "manage",
  "override",
];
const kinds: readonly Grant["kind"][] = ["config", "lock", "lease", "cluster", "identity", "audit"];

/** An exact name, a prefix such as `billing/*`, or the empty string for all names. */
export function scopeOf(text: string): { readonly exact?: string; readonly prefix?: string } {
  if (text === "") return {};
  return text.endsWith("*") ? { prefix: text.slice(0, -1) } : { exact: text };
}

/** Parses `ACTIONS:KIND` or `ACTIONS:KIND:NAME`. The first two parts may be swapped. */
export function parseGrant(text: string): Result<Grant, string> {
  const [, first = "", second = "", name = ""] = /^([a-z,]+):([a-z,]+)(?::(.+))?$/.exec(text) ?? [];
  const [listed, named] = kinds.some((one) => one === first) ? [second, first] : [first, second];
  const kind = kinds.find((one) => one === named);
  const requested = listed.split(",");
  const granted = verbs.filter((verb) => requested.includes(verb));
  if (kind === undefined || granted.length !== requested.length)
    return err(
      `invalid permission ${text}: expected ACTIONS:KIND[:NAME], such as read,write:config:billing/* (actions: ${verbs.join(", ")}; kinds: ${kinds.join(", ")})`,
    );
  return ok({ kind, verbs: granted, ...scopeOf(name) });
}

/** Parses the arguments of `keyhold can ACTION KIND NAME`. */
export function parsePermissionQuery(
  verb: string,
  kind: string,
  name = "",
): Result<PermissionQuery, string> {
  const grant = parseGrant(`${verb}:${kind}${name === "" ? "" : `:${name}`}`);
  if (!grant.ok) return grant;
  const { exact, prefix } = grant.value;
  const [first] = grant.value.verbs;
  if (first === undefined || grant.value.verbs.length > 1) return err("check one action at a time");
  const scope = {
    ...(exact === undefined ? {} : { name: exact }),
    ...(prefix === undefined ? {} : { prefix }),
  };
  return ok({ verb: first, kind: grant.value.kind, ...scope });
}
