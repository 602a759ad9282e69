import { type KeyLease, leaseNotices, readTimesLeft } from "../../shared/notices/leases.ts";
import { client } from "../cluster.ts";
import { useResponse } from "../design/hooks.ts";
import { Text } from "../design/text.tsx";
import { moment, span } from "../words.ts";

/** Says when those of `keys` that have a lease expire. */
export function useLeaseWarnings(keys: readonly KeyLease[]): readonly string[] {
  // A form can stay open for long, so the text has the time of day too.
  const format = (ms: number): string => `${span(ms)} (${moment(Date.now() + ms)})`;
  const subject = keys.flatMap(({ leaseId }) => leaseId ?? []).join();
  return leaseNotices(
    keys,
    useResponse(() => readTimesLeft(client, keys, format), subject),
  );
}

/** For a form that keeps leases, and has no `ChangeWarnings`. */
export function LeaseWarnings(props: {
  readonly keys: readonly KeyLease[];
  readonly others?: readonly string[];
}) {
  const warnings = [...(props.others ?? []), ...useLeaseWarnings(props.keys)];
  if (warnings.length === 0) return null;
  return (
    <p class="notice caution wide" role="note">
      <Text text={warnings.join(" ")} />
    </p>
  );
}
