// The dialogs that delete a key or a folder, and purge history. They are loaded on demand.
import { useState } from "preact/hooks";
import { type ConfigItem, pagesOf } from "../../../../openapi/client/index.ts";
import { ok } from "../../../core/base/result.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { changesMax } from "../../shared/changes/writes.ts";
import { type Change, failureOf, type Outcome, propose, save } from "../changes/changes.ts";
import { useParts } from "../changes/in-parts.tsx";
import { actionOf, CommentField, useRoute } from "../changes/protection.tsx";
import { ChangeWarnings } from "../changes/warnings.tsx";
import { client } from "../cluster.ts";
import { useResponse } from "../design/hooks.ts";
import { Loading } from "../design/labels.tsx";
import { Text } from "../design/text.tsx";
import { Confirm, Problem } from "../parts.tsx";
import { count, counted, failedWrite } from "../words.ts";
import type { Stored } from "./stored.ts";

export function DeleteDialog(props: {
  readonly name: string;
  readonly stored: Stored;
  readonly info: ConfigItem | undefined;
  readonly onDone: (outcome: Outcome) => void;
  readonly onCancel: () => void;
}) {
  const { name, stored, info, onDone, onCancel } = props;
  const [comment, setComment] = useState("");
  const [problem, setProblem] = useState<string>();
  const before = {
    leaseId: null,
    ...info,
    contentType: stored.contentType,
    modRevision: stored.revision,
  };
  const changes: readonly Change[] = [{ key: name, before, after: undefined }];
  const route = useRoute(changes);
  const protection = route.whyChangeRequest;
  const remove = async () => {
    const done = await (protection === undefined
      ? save(changes, comment, route.override)
      : propose(changes, comment));
    if (done.ok) onDone(done.value);
    else setProblem(route.failed(done.error));
  };
  return (
    <Confirm
      title="Delete this key?"
      action={actionOf(route, "Delete")}
      isDisabled={route.denial !== undefined}
      isEdited={comment !== ""}
      onConfirm={remove}
      onCancel={onCancel}
    >
      <p>
        This deletes{" "}
        <code>
          <Text text={name} />
        </code>{" "}
        and its value.{" "}
        {protection === undefined
          ? "Clients that watch it are notified immediately."
          : `${protection} The deletion is proposed for review.`}
      </p>
      <ChangeWarnings changes={changes} verb="Deleting" />
      {/* Only a proposed deletion stores a comment. */}
      {protection !== undefined && (
        <CommentField keys={[stagedRoot + name]} value={comment} onInput={setComment} />
      )}
      {route.overrideField}
      <Problem text={problem ?? route.denial} />
    </Confirm>
  );
}

/** Purges the version that `revision` wrote, or all past versions. */
export function PurgeDialog(props: {
  readonly name: string;
  readonly revision: number | "all";
  readonly onDone: (purged: number) => void;
  readonly onCancel: () => void;
}) {
  const { name, revision, onDone, onCancel } = props;
  const [problem, setProblem] = useState<string>();
  const purge = async () => {
    const done = await client.config.purge(name, revision === "all" ? revision : [revision]);
    if (done.ok) onDone(done.value.purged);
    else setProblem(failedWrite(done.error));
  };
  return (
    <Confirm
      title={revision === "all" ? "Purge all past versions?" : "Purge this value?"}
      action="Purge"
      name={name}
      onConfirm={purge}
      onCancel={onCancel}
    >
      <p>
        This erases{" "}
        {revision === "all" ? "every value" : `the value of revision ${count(revision)}`} from the
        past versions and past proposals of{" "}
        <code>
          <Text text={name} />
        </code>
        . It cannot be undone. The current value stays, and the history records who purged what.
      </p>
      <p class="notice caution">
        The bytes can remain in free pages on disk, in log segments until they are compacted, and in
        earlier backups. Rotate a leaked secret anyway.
      </p>
      <Problem text={problem} />
    </Confirm>
  );
}

/** Deletes the keys that it has counted, and stops at one that was written since. */
export function DeleteFolderDialog(props: {
  readonly prefix: string;
  readonly onClose: (outcome?: Outcome) => void;
}) {
  const { prefix, onClose } = props;
  const [failure, setFailure] = useState<{ readonly count: number; readonly text?: string }>({
    count: 0,
  });
  const parts = useParts();
  const [comment, setComment] = useState("");
  const planned = useResponse(() => planDeletion(prefix), String(failure.count));
  const plan = planned?.ok ? planned.value : undefined;
  const changes = plan?.changes ?? [];
  const route = useRoute(changes);
  const isChangeRequest = route.whyChangeRequest !== undefined;
  const inParts = plan?.inParts === true && !isChangeRequest;
  const retry = (text: string) => setFailure({ count: failure.count + 1, text });
  const remove = async () => {
    if (plan === undefined) return;
    if (isChangeRequest) {
      const proposed = await propose(changes, comment);
      return proposed.ok ? onClose(proposed.value) : retry(proposed.error.text);
    }
    const options = { ...parts.start(), ...route.override, inParts, unchangedSince: plan.revision };
    const done = await client.config.deletePrefix(prefix, options);
    if (done.ok) return onClose({ text: `Deleted ${counted(done.value.deleted, "key")}.` });
    const { error } = done;
    const reason =
      error.code === "revision_mismatch"
        ? "A key was written after the keys were counted. Check the new count, and delete again."
        : route.failed(failureOf(error));
    retry(parts.failure(error, reason));
  };
  return (
    <Confirm
      title="Delete this folder?"
      action={actionOf(route, "Delete")}
      name={prefix}
      isDisabled={changes.length === 0 || route.denial !== undefined}
      isEdited={comment !== ""}
      onConfirm={remove}
      onStop={inParts ? parts.stop : undefined}
      onCancel={() => onClose()}
    >
      {planned === undefined && <Loading />}
      {planned?.ok === false && <Problem text={planned.error.detail} />}
      {plan !== undefined && (
        <p>
          This deletes {counted(changes.length, "key")} under{" "}
          <code>
            <Text text={prefix} />
          </code>
          , including its subfolders{inParts ? "." : ", at one revision."}{" "}
          {isChangeRequest &&
            !route.denial &&
            `${route.whyChangeRequest} The deletion is proposed for review.`}
        </p>
      )}
      {plan !== undefined && inParts && parts.notice(changes.length)}
      {isChangeRequest && (
        <CommentField keys={[stagedRoot + prefix]} value={comment} onInput={setComment} />
      )}
      {route.overrideField}
      <Problem text={route.denial ?? failure.text} />
    </Confirm>
  );
}

/** Lists the keys, because a dry run of the delete fails if they need approval. */
async function planDeletion(prefix: string) {
  const changes: Change[] = [];
  let revision = 0;
  for await (const page of pagesOf((next) =>
    client.config.list({ prefix, keysOnly: true, limit: 1_000, ...next }),
  )) {
    if (!page.ok) return page;
    for (const before of page.value.items)
      changes.push({ key: before.key, before, after: undefined });
    revision = page.value.revision;
  }
  // Only the node knows whether the values fit into one revision. It checks that before policies.
  const whole =
    changes.length > changesMax
      ? await client.config.deletePrefix(prefix, { dryRun: true })
      : undefined;
  return ok({
    changes,
    revision,
    inParts: whole?.ok === false && whole.error.code === "too_large",
  });
}
