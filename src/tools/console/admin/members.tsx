import { formatBytes } from "../../../core/base/units.ts";
import type { ClusterView, MemberView } from "../../shared/doctor/view.ts";
import { pageOn } from "../cluster.ts";
import { Badge } from "../design/labels.tsx";
import { lazy } from "../design/lazy.tsx";
import { useDenial } from "../design/permitted.tsx";
import { Detail, Table } from "../design/table.tsx";
import { count } from "../words.ts";
import { DialogButton, Page, Usage } from "./page.tsx";

const loadDialogs = () => import("./member-dialogs.tsx");
const AddLearner = lazy(async () => (await loadDialogs()).AddLearner);
const EditUrls = lazy(async () => (await loadDialogs()).EditUrls);
const Promote = lazy(async () => (await loadDialogs()).Promote);
const Transfer = lazy(async () => (await loadDialogs()).Transfer);
const Replace = lazy(async () => (await loadDialogs()).Replace);
const Remove = lazy(async () => (await loadDialogs()).Remove);

export function Members({ view }: { readonly view: ClusterView }) {
  const denial = useDenial([{ kind: "cluster", verb: "manage" }]);
  return (
    <Page
      title="Members"
      summary="A new node joins as a learner. Promote it to a voter once it has caught up."
      denial={denial}
      actions={<DialogButton text="Add learner" denial={denial} dialog={<AddLearner />} />}
    >
      <Table
        label="Members"
        items={view.members}
        keyOf={({ id }) => id}
        columns={{
          Member: ({ id, own, version, apiUrl }) => (
            <>
              <MemberLink id={id} href={pageOn(apiUrl)} />
              {own && (
                <Detail>
                  {own.version}, cluster version {version ?? "unknown"}
                </Detail>
              )}
            </>
          ),
          Status: (member) => <Status member={member} isLeader={member.id === view.leaderId} />,
          Storage: ({ id, own }) =>
            own && (
              <>
                <Usage
                  used={own.stateBytes}
                  max={own.stateBytesMax}
                  label={`Storage used by ${id}`}
                  text={`${formatBytes(own.stateBytes)} of ${formatBytes(own.stateBytesMax)}`}
                />
                <Detail>
                  Term {own.term}, applied {count(own.appliedIndex)} of {count(own.commitIndex)}
                </Detail>
              </>
            ),
          URLs: ({ apiUrl, peerUrl }) => (
            <>
              <Detail>
                API <code>{apiUrl}</code>
              </Detail>
              <Detail>
                Peer <code>{peerUrl}</code>
              </Detail>
            </>
          ),
        }}
        actions={(member) =>
          actionsOf(member, view).map(([text, Dialog]) => (
            <DialogButton
              text={text}
              row={member.id}
              denial={denial}
              dialog={<Dialog member={member} view={view} />}
              key={text}
            />
          ))
        }
      />
    </Page>
  );
}

/** The actions that make sense for this member. */
function actionsOf({ id, kind }: MemberView, { leaderId, members, voters }: ClusterView) {
  const all = [
    ["Promote", Promote, kind === "learner"],
    ["Make leader", Transfer, kind === "voter" && id !== leaderId],
    ["Replace", Replace, kind === "voter" && members.some((other) => other.kind === "learner")],
    ["Edit", EditUrls, true],
    ["Remove", Remove, kind === "learner" || voters > 1],
  ] as const;
  return all.filter(([, , applies]) => applies);
}

function Status({ member, isLeader }: { readonly member: MemberView; readonly isLeader: boolean }) {
  const { kind, own, limit, version, lagEntries, behind } = member;
  return (
    <>
      {isLeader ? <Badge tone="good">leader</Badge> : <Badge>{kind}</Badge>}
      {limit && <Badge tone="warn">overloaded</Badge>}
      {own === undefined && limit === undefined && (
        <Badge tone="bad">
          {kind === "learner" && version === null ? "not joined" : "unreachable"}
        </Badge>
      )}
      {(own?.quarantined || own?.diverged) && <Badge tone="warn">recovering</Badge>}
      {behind !== undefined && !own?.quarantined && <Badge tone="warn">behind</Badge>}
      {!isLeader && lagEntries !== null && (
        <Detail>
          {lagEntries === 0
            ? "Caught up"
            : `Lag: ${lagEntries} ${lagEntries === 1 ? "entry" : "entries"}`}
        </Detail>
      )}
    </>
  );
}

function MemberLink({ id, href }: { readonly id: string; readonly href: string | undefined }) {
  return href === undefined ? id : <a href={href}>{id}</a>;
}
