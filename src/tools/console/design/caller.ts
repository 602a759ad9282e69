/** Notices when the page holds data that its caller could not have loaded. */
import { effect, signal } from "@preact/signals";
import type { Permissions } from "../../../core/machine/caller.ts";
import { covers } from "../../../core/machine/identity/authorize.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { hasDraft, isViewInUse } from "../unsaved.ts";
import { granted, isIdentified, self } from "./permitted.tsx";

/**
 * Rises when the caller has changed or has lost a permission to read. The view is then created
 * again, which drops all that it has loaded. A view with edits is not, until they are saved or
 * discarded: `isWithdrawn` hides its values meanwhile.
 */
export const callerChanges = signal(0);

/** The earlier permissions with which the view or the draft may have loaded values. */
const former = signal<readonly Permissions[]>([]);

/** Whether the page may hold a value of `key` that its caller is no longer allowed to read. */
export function isWithdrawn(key: string): boolean {
  const reads = (permissions: Permissions) =>
    [key, stagedRoot + key].map((exact) =>
      covers(permissions, { kind: "config", verb: "read", exact }),
    );
  if (!isIdentified.value) return true;
  const now = reads(granted());
  return former.value.some((then) => reads(then).some((could, at) => could && !now[at]));
}

/** The principal whose unsaved edits the page still has, if that is not the caller. */
export function earlierPrincipal(): string | undefined {
  const { principal } = granted();
  return former.value.find((then) => then.principal !== principal)?.principal ?? undefined;
}

function isNarrower(now: Permissions, before: Permissions): boolean {
  return (
    now.principal !== before.principal ||
    before.grants.some(
      ({ verbs, ...scope }) => verbs.includes("read") && !covers(now, { ...scope, verb: "read" }),
    )
  );
}

let last: Permissions | undefined;
let isOutdated = false;
effect(() => {
  if (self.value === undefined) return;
  const now = granted();
  if (last !== undefined && isNarrower(now, last)) {
    former.value = [...former.peek(), last];
    isOutdated = true;
  }
  last = now;
  if (isViewInUse.value) return;
  if (isOutdated) callerChanges.value = callerChanges.peek() + 1;
  isOutdated = false;
  if (!hasDraft.value && former.peek().length > 0) former.value = [];
});
