import { Option } from "commander";
import { isSensitive, mask } from "../../isomorphic/access/sensitive.ts";
import { type Failure, say } from "../terminal/messages.ts";
import { formatValue } from "../terminal/output.ts";
import type { Session } from "./session.ts";

/** Formats a value of `key`, or a part of one, for humans. */
export type ShowValue = (key: string, value: unknown) => string;

type Source = Pick<Session<object>, "client" | "flags" | "format">;

export function maskedNotice({ code, detail }: Pick<Failure, "code" | "detail">): string {
  return `All values are masked, because reading the policies failed (${code}): ${detail}`;
}

export function revealOption(): Option {
  return new Option("--reveal", "show the values that a policy marks as sensitive");
}

/**
 * Returns `formatValue` with sensitive values masked, unless `--reveal` is set. Only the table
 * format is masked, so another format sends no request. If the policies cannot be read, every value
 * is masked.
 */
export async function maskingFor(
  { client, flags, format }: Source,
  consistency: "linearizable" | "stale" = "linearizable",
): Promise<ShowValue> {
  if (format !== "table" || "reveal" in flags) return (_, value) => formatValue(value);
  const policies = await client.config.policies.usage({ consistency });
  let prefixes = policies.ok ? policies.value.sensitivePrefixes : [];
  // A caller who is denied still sees its own proposals.
  if (!policies.ok) {
    say(maskedNotice(policies.error));
    prefixes = [""];
  }
  return (key, value) =>
    value !== undefined && isSensitive(key, prefixes) ? mask : formatValue(value);
}
