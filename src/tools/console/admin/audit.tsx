import { useEffect, useState } from "preact/hooks";
import type { AuditAction, AuditRecord } from "../../../../openapi/generated/types.ts";
import { withTickAsDate } from "../../../core/base/tick-text.ts";
import { differencePhrases } from "../../../core/machine/grants.ts";
import { client } from "../cluster.ts";
import { useDenial } from "../design/permitted.tsx";
import { Person } from "../design/person.tsx";
import { Detail, Table } from "../design/table.tsx";
import { Text } from "../design/text.tsx";
import { Empty } from "../parts.tsx";
import { currentUrl, setParameter } from "../routing.ts";
import { moment } from "../words.ts";
import { Select, TextField } from "./forms.tsx";
import { useLoaded } from "./loading.ts";
import { Loaded, Page } from "./page.tsx";

const limit = 50;

/** Each action's title, and what the record's related names are. */
const actions: Readonly<Record<AuditAction, readonly [title: string, about?: string]>> = {
  rolePut: ["Role saved"],
  roleDeleted: ["Role deleted"],
  principalPut: ["Principal saved", "Roles"],
  principalLimited: ["Lease quota set", "Quota"],
  principalDeleted: ["Principal deleted"],
  tokenCreated: ["Token created", "Principal"],
  tokenRevoked: ["Token revoked", "Principal"],
  adminCreated: ["First admin created"],
  identityRecovered: ["Admin access recovered", "Approved by"],
  lockBroken: ["Lock broken", "Reason"],
  holdReleased: ["Hold released", "Holder"],
  waitCancelled: ["Wait cancelled", "Waiter"],
  leaseRevoked: ["Lease revoked", "Owner"],
  memberAdded: ["Member added"],
  memberUpdated: ["Member updated", "URLs"],
  memberPromoted: ["Member promoted"],
  memberRemoved: ["Member removed"],
  storeRestored: ["Store restored", "From store"],
  configPurged: ["Versions purged", "Revisions"],
  historyCompacted: ["History compacted"],
  jobRetried: ["Job retry requested", "Tick"],
  jobDeleted: ["Job removed"],
  jobPaused: ["Job paused", "Reason"],
  jobResumed: ["Job resumed", "Reason"],
  jobTriggered: ["Job triggered", "Tick and reason"],
  jobCancelled: ["Job's run cancelled", "Tick and reason"],
  policyPut: ["Policy saved", "Changes"],
  policyDeleted: ["Policy deleted", "Changes"],
  schemaPut: ["Schema saved", "Changes"],
  schemaDeleted: ["Schema deleted", "Changes"],
  approvalOverridden: ["Approval overridden", "Reason and keys"],
};

export function Audit() {
  const { parameters } = currentUrl.value;
  const principal = parameters.get("principal") ?? "";
  const action = (Object.keys(actions) as AuditAction[]).find(
    (name) => name === parameters.get("action"),
  );
  const readDenial = useDenial([{ kind: "audit", verb: "read" }]);
  const [typed, setTyped] = useState(principal);
  useEffect(() => setTyped(principal), [principal]);
  return (
    <Page
      title="Audit log"
      summary="Changes to identity, membership, policies and schemas, overrides, purges, compactions, and actions on other principals' locks and leases. Keys have their own history."
      readDenial={readDenial}
    >
      <form
        class="toolbar"
        onSubmit={(event) => {
          event.preventDefault();
          setParameter("principal", typed.trim());
        }}
      >
        <Select<AuditAction | "">
          label="Action"
          options={[
            ["", "All actions"],
            ...Object.entries(actions).map(
              ([name, [title]]) => [name as AuditAction, title] as const,
            ),
          ]}
          value={action ?? ""}
          onChange={(name) => setParameter("action", name)}
        />
        <TextField
          label="By principal"
          placeholder="Any name or principal"
          value={typed}
          onInput={setTyped}
        />
        <button type="submit">Filter</button>
      </form>
      <Records principal={principal} action={action} key={`${action} ${principal}`} />
    </Page>
  );
}

function Records({
  principal,
  action,
}: {
  readonly principal: string;
  readonly action: AuditAction | undefined;
}) {
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const cursor = cursors.at(-1);
  const filter = { ...(principal === "" ? {} : { principal }), ...(action && { action }) };
  const page = useLoaded(
    () => client.identity.audit({ limit, ...filter, ...(cursor && { cursor }) }),
    undefined,
    cursor,
  );
  const next = page?.ok ? page.value.cursor : null;
  const showPage = (to: readonly string[]) => {
    setCursors(to);
    document.getElementById("main")?.focus();
  };
  return (
    <>
      <Loaded outcome={page}>
        {({ items }) =>
          items.length === 0 ? (
            <Empty>
              {next === null
                ? "No records match."
                : "No records on this page match. Older ones may."}
            </Empty>
          ) : (
            <Table
              label="Audit log"
              items={items}
              keyOf={({ number }) => number}
              columns={{
                Action: ({ action, number }) => (
                  <>
                    <span class="prose">{actions[action]?.[0] ?? action}</span>
                    <Detail>#{number}</Detail>
                  </>
                ),
                Target: (record) => <Target record={record} />,
                By: ({ principal, tokenId }) => (
                  <>
                    {principal === null ? (
                      <span class="soft">No principal</span>
                    ) : (
                      <Person author={principal} />
                    )}
                    {tokenId !== null && <Detail>token {tokenId}</Detail>}
                  </>
                ),
                Time: ({ at, address }) => (
                  <>
                    <time dateTime={at}>{moment(at)}</time>
                    {address !== null && <Detail>from {address}</Detail>}
                  </>
                ),
              }}
            />
          )
        }
      </Loaded>
      <div class="actions more">
        {cursor !== undefined && (
          <button type="button" onClick={() => showPage(cursors.slice(0, -1))}>
            Newer
          </button>
        )}
        {next !== null && (
          <button type="button" onClick={() => showPage([...cursors, next])}>
            Older
          </button>
        )}
      </div>
    </>
  );
}

function Target({ record }: { readonly record: AuditRecord }) {
  const { action, target, about } = record;
  const changes = differencePhrases(record);
  // A newer node may report an action that this page does not know.
  const label = actions[action]?.[1];
  return (
    <>
      <code>
        <Text text={target} />
      </code>
      {about.length > 0 && (
        <Detail>
          <Text
            text={`${label === undefined ? "" : `${label}: `}${withTickAsDate(action, about).join(", ")}`}
          />
        </Detail>
      )}
      {changes.map((change) => (
        <Detail key={change}>
          <Text text={change} />
        </Detail>
      ))}
    </>
  );
}
