// The dialogs that change the cluster's members. They are loaded on demand.
import { useState } from "preact/hooks";
import {
  type ClusterView,
  failuresLeft,
  isUnknown,
  isUp,
  type MemberView,
} from "../../shared/doctor/view.ts";
import { client } from "../cluster.ts";
import { counted } from "../words.ts";
import { ActionDialog, Select, TextField } from "./forms.tsx";

const { cluster } = client;
/**
 * A change of the voters waits for joint consensus, which can outlast the console's usual timeout.
 */
const options = { timeoutMs: 30_000 };

type DialogProps = {
  readonly member: MemberView;
  readonly view: ClusterView;
};

type Urls = { readonly peerUrl: string; readonly apiUrl: string };

function UrlFields({
  urls,
  onChange,
}: {
  readonly urls: Urls;
  readonly onChange: (urls: Urls) => void;
}) {
  return (
    <>
      <TextField
        label="Peer URL"
        placeholder="http://10.0.0.4:7101"
        hint="Where the other nodes reach it."
        required
        value={urls.peerUrl}
        onInput={(text) => onChange({ ...urls, peerUrl: text.trim() })}
      />
      <TextField
        label="API URL"
        placeholder="http://10.0.0.4:7001"
        hint="Where clients reach it."
        required
        value={urls.apiUrl}
        onInput={(text) => onChange({ ...urls, apiUrl: text.trim() })}
      />
    </>
  );
}

export function AddLearner() {
  const [id, setId] = useState("");
  const [urls, setUrls] = useState({ peerUrl: "", apiUrl: "" });
  return (
    <ActionDialog
      title="Add a learner"
      action="Add"
      run={() => cluster.addLearner({ id, ...urls }, options)}
      notice={`Added ${id} as a learner.`}
    >
      <p>
        A learner receives all data but does not vote. Start it with{" "}
        <code>keyhold server --join</code>, before or after this step.
      </p>
      <TextField
        label="Node ID"
        placeholder="n4"
        hint="In lower case. This cluster must never have used it."
        required
        value={id}
        onInput={setId}
      />
      <UrlFields urls={urls} onChange={setUrls} />
    </ActionDialog>
  );
}

export function EditUrls({ member }: DialogProps) {
  const { id, peerUrl, apiUrl } = member;
  const [urls, setUrls] = useState({ peerUrl, apiUrl });
  return (
    <ActionDialog
      title={`Change the URLs of ${id}?`}
      action="Save"
      run={() => cluster.update(id, urls, options)}
      notice={`Saved the URLs of ${id}.`}
    >
      <p>The leader first checks that {id} responds at a new peer URL.</p>
      <UrlFields urls={urls} onChange={setUrls} />
    </ActionDialog>
  );
}

export function Promote({ member, view }: DialogProps) {
  const { id } = member;
  return (
    <ActionDialog
      title={`Promote ${id} to a voter?`}
      action="Promote"
      run={() => cluster.promote(id, options)}
      notice={`${id} is a voter.`}
    >
      <Consequence view={view} added={member} />
    </ActionDialog>
  );
}

export function Transfer({ member: { id } }: DialogProps) {
  return (
    <ActionDialog
      title={`Make ${id} the leader?`}
      action="Transfer leadership"
      run={() => cluster.transfer({ to: id, ...options })}
      notice={`Transferred the leadership to ${id}.`}
    >
      <p>Writes pause for a few milliseconds.</p>
    </ActionDialog>
  );
}

export function Replace({ member, view }: DialogProps) {
  const { id } = member;
  const learners = view.members.filter(({ kind }) => kind === "learner");
  const [by, setBy] = useState(learners[0]?.id ?? "");
  return (
    <ActionDialog
      title={`Replace ${id}?`}
      action="Replace"
      isDestructive
      name={id}
      run={() => cluster.replace(id, { by }, options)}
      notice={`Replaced ${id} with ${by}.`}
    >
      <Removal member={member} />
      <Select
        label="Learner that becomes a voter"
        options={learners.map(({ id }) => [id, id] as const)}
        value={by}
        onChange={setBy}
      />
      <Consequence
        view={view}
        added={learners.find((learner) => learner.id === by)}
        removed={member}
      />
    </ActionDialog>
  );
}

export function Remove({ member, view }: DialogProps) {
  const { id, kind } = member;
  return (
    <ActionDialog
      title={`Remove ${id}?`}
      action="Remove"
      isDestructive
      name={id}
      run={() => cluster.remove(id, options)}
      notice={`Removed ${id}.`}
    >
      <Removal member={member} />
      {kind !== "learner" && <Consequence view={view} removed={member} />}
    </ActionDialog>
  );
}

function Removal({ member: { id, apiUrl } }: { readonly member: MemberView }) {
  return (
    <>
      <p>{id} leaves the cluster and exits. Its ID can never be used again.</p>
      {apiUrl === location.origin && (
        <p class="violation warn">
          This node serves the page. Continue on another node afterwards.
        </p>
      )}
    </>
  );
}

/** The fault tolerance after a change of the voters. */
function Consequence({
  view,
  added,
  removed,
}: {
  readonly view: ClusterView;
  readonly added?: MemberView | undefined;
  readonly removed?: MemberView;
}) {
  const voters = view.members.filter(
    (member) => member === added || (member.kind === "voter" && member !== removed),
  );
  const left = failuresLeft({
    voters: voters.length,
    votersUp: voters.filter(isUp).length,
  });
  const unknown = voters.filter(isUnknown).map(({ id }) => id);
  const tolerance =
    unknown.length > 0
      ? `its quorum and fault tolerance depend on the unreachable ${unknown.join(", ")}`
      : left < 0
        ? "too few of them are reachable for a quorum"
        : `tolerates ${left === 0 ? "no failure" : counted(left, "failure")}`;
  return (
    <p class={left > 0 ? "" : "violation warn"}>
      The cluster then has {counted(voters.length, "voter")} and {tolerance}.
    </p>
  );
}
