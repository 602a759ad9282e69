import type { ComponentChildren } from "preact";
import { useId, useState } from "preact/hooks";
import { client } from "../cluster.ts";
import { Action, Denial, self, useDenial } from "../design/permitted.tsx";
import { Confirm, Problem } from "../parts.tsx";
import { failedWrite } from "../words.ts";
import { type Holder, ownerOf } from "./holders.tsx";

/** The header of a lock, with the actions that end a hold. `children` is its title. */
export function LockActions(props: {
  readonly name: string;
  readonly holders: readonly Holder[];
  readonly children: ComponentChildren;
}) {
  const { name, holders, children } = props;
  const denial = useDenial([{ kind: "lock", verb: "break", name }]);
  const reasonId = useId();
  const [dialog, setDialog] = useState<"ask" | "break">();
  const [reason, setReason] = useState("");
  const [outcome, setOutcome] = useState<{ readonly done?: string; readonly problem?: string }>({});
  const open = (next: typeof dialog) => {
    setOutcome({});
    setReason("");
    setDialog(next);
  };
  const confirm = async () => {
    const why = reason === "" ? {} : { reason };
    const by = self.value?.principal;
    const result = await (dialog === "ask"
      ? client.locks.askForRelease(name, { ...why, ...(by && { by }) })
      : client.locks.break(name, why));
    setDialog(undefined);
    if (!result.ok) return setOutcome({ problem: failedWrite(result.error) });
    setOutcome({ done: "fence" in result.value ? `Broke the hold with fence ${result.value.fence}.` : "Requested the release." });
  };
  const shared = { onConfirm: confirm, onCancel: () => setDialog(undefined) };
  const reasonField = (label: string) => (
    <label class="field">
      {label}
      <input value={reason} maxLength={256} onInput={(event) => setReason(event.currentTarget.value)} />
    </label>
  );
  const [oldest] = holders;
  return (
    <>
      <header>
        {children}
        {oldest !== undefined && (
          <div class="actions">
            <Denial id={reasonId} text={denial} />
            <Action denial={denial} reasonId={reasonId} onClick={() => open("ask")}>
              Request release
            </Action>
            <Action denial={denial} reasonId={reasonId} onClick={() => open("break")}>
              Break
            </Action>
          </div>
        )}
      </header>
      <div role="status">{outcome.done && <p class="notice">{outcome.done}</p>}</div>
      <Problem text={outcome.problem} />
      {dialog === "ask" && (
        <Confirm title="Request a release?" action="Request release" tone="primary" {...shared}>
          <p>Holders are notified at their next renewal, and decide for themselves when to release the lock.</p>
          {reasonField("Reason, for the holders")}
        </Confirm>
      )}
      {dialog === "break" && (
        <Confirm title="Break this lock?" action="Break lock" name={name} {...shared}>
          <p>
            This ends the {holders.length > 1 ? "oldest" : "current"} hold{oldest && `, now that of ${ownerOf(oldest)}`}. The
            holder may keep working until its next renewal. Until then, only a check of the fencing token stops its writes.
          </p>
          {reasonField("Reason, for the audit log")}
        </Confirm>
      )}
    </>
  );
}
