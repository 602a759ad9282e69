/** Proposes a rollback or a promotion without the keys that would block it. */
import { err, ok, type Result } from "../../../core/base/result.ts";
import { pendingAmong, proposeRest } from "../../shared/changes/change-requests.ts";
import { type LeftOut, whyLeftOut } from "../../shared/changes/left-out.ts";
import { client } from "../cluster.ts";
import { useResponse } from "../design/hooks.ts";
import { Text } from "../design/text.tsx";
import { asProposedChange, type Change, type Failure, failureOf } from "./changes.ts";

/**
 * The keys that another change request holds, as far as the caller can see. If the read fails, the
 * proposal still finds them. It reads again when `attempt` changes.
 */
export function usePending(keys: readonly string[], attempt: number): readonly LeftOut[] {
  const read = useResponse(
    async () => (keys.length === 0 ? undefined : pendingAmong(client, keys)),
    JSON.stringify([keys, attempt]),
  );
  return read?.ok ? read.value : [];
}

/** Returns `leftOut` and the keys that turned out to have a pending request. */
export async function proposeOthers(
  changes: readonly Change[],
  options: { readonly comment: string; readonly leftOut: readonly LeftOut[] },
): Promise<Result<readonly LeftOut[], Failure>> {
  const { comment, leftOut } = options;
  const done = await proposeRest(client, changes.map(asProposedChange), {
    leftOut,
    ...(comment && { comment }),
  });
  if (!done.ok) return err(failureOf(done.error));
  return done.value.request === undefined
    ? err({ text: "Nothing was proposed: each key has a pending request.", needsApproval: false })
    : ok(done.value.leftOut);
}

/** Lists the keys that are left out without the user's choice. */
export function LeftOutList({ leftOut }: { readonly leftOut: readonly LeftOut[] }) {
  const forced = leftOut.filter(({ reason }) => reason !== "excluded");
  if (forced.length === 0) return null;
  return (
    <ul class="warnings left-out" aria-label="Left out">
      {forced.map((one) => (
        <li key={one.key}>
          <Text text={`${one.key} is left out: ${whyLeftOut(one)}.`} />
        </li>
      ))}
    </ul>
  );
}
