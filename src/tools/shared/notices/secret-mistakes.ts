/** Finds the values of a file that would expose a secret, or destroy one. */
import { policyScope } from "../../../core/machine/rule-keys.ts";
import { isFields } from "../../../node/formats/reading.ts";
import { isSensitive, mask } from "../access/sensitive.ts";
import type { Step } from "../changes/plan.ts";
import { policyIn } from "../changes/reserved-keys.ts";
import type { Content } from "../changes/writes.ts";
import { namesText } from "./common.ts";

/** The prefixes that a file's own policies make sensitive. */
export function sensitiveIn(entries: ReadonlyMap<string, Partial<Content>>): readonly string[] {
  return [...entries].flatMap(([key, content]) => {
    const prefix = policyScope(key);
    return prefix !== undefined && policyIn(content).sensitive ? [prefix] : [];
  });
}

/**
 * Says why the steps must not be shown or written. The keys of an export were stored as they are, so
 * its objects are no mistake. If the `sensitive` prefixes are unknown, any key may be sensitive.
 * `flatten` tells the user how to flatten the file.
 */
export function secretMistake(
  steps: readonly Step<Partial<Content>>[],
  sensitive: readonly string[] | undefined,
  { isExport, flatten }: { readonly isExport: boolean; readonly flatten: string },
): string | undefined {
  const hides = (key: string) => sensitive === undefined || isSensitive(key, sensitive);
  const keysWith = (test: (key: string, value: unknown) => boolean) =>
    steps.filter(({ key, after }) => test(key, after?.value)).map(({ key }) => key);
  const masked = keysWith((key, value) => value === mask && hides(key));
  if (masked.length > 0)
    return `the file has the mask ${mask} in place of the sensitive value of ${namesText(masked)}. Write the real value, or remove the key from the file`;

  const hasSecret = (key: string, value: unknown): boolean =>
    isFields(value) &&
    Object.entries(value).some(
      ([name, inner]) => hides(`${key}/${name}`) || hasSecret(`${key}/${name}`, inner),
    );
  const exposed = isExport ? [] : keysWith((key, value) => !hides(key) && hasSecret(key, value));
  if (exposed.length === 0) return undefined;
  return `${namesText(exposed)} would not be masked, but has fields that belong under a sensitive prefix. To make a key of each field, ${flatten}`;
}
