/** Finds the values of a file that would expose a secret, or destroy one. */
import { isSensitive, mask } from "../../isomorphic/access/sensitive.ts";
import type { Step } from "../../isomorphic/changes/plan.ts";
import { isFields } from "../../isomorphic/formats/reading.ts";
import { namesText } from "../../isomorphic/notices/common.ts";
import type { Sensitive } from "../cluster/masking.ts";

/**
 * Says why the steps must not be shown or written. The keys of an export were stored as they are, so
 * its objects are no mistake. If the policies are unknown, any key may be sensitive.
 */
export function secretMistake(
  steps: readonly Step[],
  sensitive: Sensitive,
  { isExport }: { readonly isExport: boolean },
): string | undefined {
  const hides = (key: string) => !sensitive.ok || isSensitive(key, sensitive.value);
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
  return `${namesText(exposed)} would not be masked, but has fields that belong under a sensitive prefix. To make a key of each field, pass --flatten, without --keep-names`;
}
