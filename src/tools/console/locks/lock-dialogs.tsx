import { useState } from "preact/hooks";
import { authorOf } from "../../../core/machine/caller.ts";
import { breakHold, interruptedByBreak } from "../../shared/coordination/interruptions.ts";
import { client } from "../cluster.ts";
import { useResponse } from "../design/hooks.ts";
import { self } from "../design/permitted.tsx";
import { Confirm, Problem } from "../parts.tsx";
import { failedWrite } from "../words.ts";
import { type Holder, ownerOf } from "./holders.tsx";
import { commandOf, InterruptionWarnings } from "./interruptions.tsx";

type Props = {
  readonly name: string;
  /** Gets what was done, unless the dialog was dismissed. */
  readonly onClose: (done?: readonly string[]) => void;
};

export function AskDialog({ name, onClose }: Props) {
  const [reason, setReason] = useState("");
  const [problem, setProblem] = useState<string>();
  const confirm = async () => {
    const by = self.value && authorOf(self.value);
    const options = { ...(reason !== "" && { reason }), ...(by && { by }) };
    const asked = await client.locks.askForRelease(name, options);
    if (!asked.ok) return setProblem(failedWrite(asked.error));
    const { fences } = asked.value;
    const holds = fences.length === 1 ? "the hold with fence" : "the holds with fences";
    onClose([`Requested the release of ${holds} ${fences.join(", ")}.`]);
  };
  return (
    <Confirm
      title="Request a release?"
      action="Request release"
      tone="primary"
      isEdited={reason !== ""}
      notes={<Problem text={problem} />}
      onConfirm={confirm}
      onCancel={() => onClose()}
    >
      <p>
        All current holders are notified at their next renewal, and decide for themselves when to
        release the lock.
      </p>
      <Reason label="Reason, for the holders" value={reason} onInput={setReason} />
    </Confirm>
  );
}

/** Breaks only the hold of `holder`, also if the lock has passed on meanwhile. */
export function BreakDialog({ name, holder, onClose }: Props & { readonly holder: Holder }) {
  const { fence } = holder;
  const [reason, setReason] = useState("");
  const [problem, setProblem] = useState<string>();
  const interruptions = useResponse(() => interruptedByBreak(client, { name, fence }), `${fence}`);
  const confirm = async () => {
    const options = { fence, commandOf, ...(reason !== "" && { reason }) };
    const result = await breakHold(client, name, options);
    if (result.ok) return onClose([`Broke the hold with fence ${fence}.`, ...result.value.notices]);
    setProblem(
      result.error.code === "not_holder"
        ? `Nothing was broken: that hold has ended. ${result.error.detail}`
        : failedWrite(result.error),
    );
  };
  return (
    <Confirm
      title="Break this lock?"
      action="Break lock"
      name={name}
      isDisabled={interruptions === undefined}
      isEdited={reason !== ""}
      notes={<Problem text={problem} />}
      onConfirm={confirm}
      onCancel={() => onClose()}
    >
      <p>
        This ends the hold of {ownerOf(holder)}, with fence {fence}. The holder may keep working
        until its next renewal. Until then, only a check of the fencing token stops its writes.
      </p>
      <InterruptionWarnings of={interruptions} />
      <Reason label="Reason, for the audit log" value={reason} onInput={setReason} />
    </Confirm>
  );
}

function Reason(props: {
  readonly label: string;
  readonly value: string;
  readonly onInput: (text: string) => void;
}) {
  return (
    <label class="field">
      {props.label}
      <input
        value={props.value}
        maxLength={256}
        onInput={(event) => props.onInput(event.currentTarget.value)}
      />
    </label>
  );
}
