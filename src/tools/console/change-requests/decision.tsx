import { useState } from "preact/hooks";
import { type ChangeRecord, movedKeys } from "../../../../openapi/client/index.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { mergeOf, sendMerge } from "../../shared/changes/merge.ts";
import { MergeTable } from "../changes/merge-table.tsx";
import { client } from "../cluster.ts";
import { Masked } from "../design/sensitive.tsx";
import { Text } from "../design/text.tsx";
import { Confirm, Problem } from "../parts.tsx";
import { counted, failedWrite } from "../words.ts";
import { Contents, NewsNotice, Warnings } from "./contents.tsx";
import { newsOf } from "./news.ts";

const decisions = {
  Approve: { call: "approve", past: "Approved", label: "Comment (optional)" },
  Reject: { call: "reject", past: "Rejected", label: "Reason (optional)" },
  Withdraw: { call: "withdraw", past: "Withdrew", label: "Reason (optional)" },
  Update: { call: "refresh", past: "Updated", label: undefined },
} as const;

/** `shown` is the request as it was displayed when the user was asked. */
export type Question = { readonly action: keyof typeof decisions; readonly shown: ChangeRecord };

/** Decides the request only while it is as in `shown`. `onDone` receives a sentence. */
export function Decision(
  props: Question & {
    readonly latest: ChangeRecord;
    readonly onDone: (text: string) => void;
    readonly onCancel: () => void;
  },
) {
  const { action, shown, latest, onDone, onCancel } = props;
  const { call, past, label } = decisions[action];
  const [reason, setReason] = useState("");
  const [problem, setProblem] = useState<string>();
  const [isSent, setSent] = useState(false);
  const discards = call === "reject" || call === "withdraw";
  const found = newsOf(shown, latest);
  const news = discards && !found?.isAmended ? undefined : found;
  const isClosed = latest.state !== "pending";
  // Without news, the latest version does what was shown, though its revision may be newer.
  const seen = movedKeys(latest);
  const merge = call === "refresh" ? mergeOf(latest) : undefined;

  const decide = async () => {
    setProblem(undefined);
    setSent(true);
    const { requests } = client.config;
    const explained = reason === "" ? {} : { reason };
    const done = await (call === "refresh"
      ? sendMerge(client, mergeOf(latest))
      : call === "approve"
        ? requests.approve(latest, { ...explained, seen })
        : requests[call](latest, explained));
    if (done.ok) return onDone(`${past} change request ${shown.id}.`);
    setSent(false);
    setProblem(failedWrite(done.error, "Its proposer must amend it with one."));
  };
  return (
    <Confirm
      title={`${action} change request ${shown.id}?`}
      action={action}
      tone={discards ? "danger" : "primary"}
      isDisabled={news !== undefined || isClosed}
      isEdited={reason !== "" && !isClosed && news === undefined}
      onConfirm={decide}
      onCancel={onCancel}
      notes={
        <>
          {news && <NewsNotice news={news} latest={latest} />}
          {!discards && !news && <Warnings request={shown} isMerging={merge !== undefined} />}
          <Problem
            text={
              isClosed && !isSent
                ? `This request no longer waits: it was ${latest.state}.`
                : news
                  ? "Cancel, and review the request again."
                  : problem
            }
          />
        </>
      }
      fields={
        !news && (
          <>
            {call === "approve" && seen.length > 0 && (
              <label class="choice">
                <input type="checkbox" required />
                Overwrite the {counted(seen.length, "key")} that changed after this was proposed
              </label>
            )}
            {merge !== undefined && merge.conflicts.length > 0 && (
              <label class="choice">
                <input type="checkbox" required />
                Keep my values where they conflict
              </label>
            )}
            {label !== undefined && (
              <label class="field">
                {label}
                <input
                  value={reason}
                  maxLength={300}
                  onInput={(event) => setReason(event.currentTarget.value)}
                />
              </label>
            )}
          </>
        )
      }
    >
      {merge !== undefined && (
        <p class="soft">
          Your changes are merged into the current values. To choose other values, amend.
        </p>
      )}
      {!news &&
        merge?.conflicts.map(({ key, fields }) => (
          <section class="conflict merge" aria-label={`Conflict on ${key}`} key={key}>
            <p>
              <Text text={`Your change to ${key} conflicts with the later one.`} />
            </p>
            <Masked name={key} source={stagedRoot + key}>
              <MergeTable changes={fields} />
            </Masked>
          </section>
        ))}
      <Contents request={merge && !news ? merge.request : shown} />
    </Confirm>
  );
}
