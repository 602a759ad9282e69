import { useState } from "preact/hooks";
import type { Lease } from "../../../openapi/client/index.ts";
import { ok } from "../../core/base/result.ts";
import {
  interruptionWarnings,
  previewRevoke,
  revokeLease,
} from "../shared/coordination/interruptions.ts";
import { base, client } from "./cluster.ts";
import { Remaining, useCurrent } from "./countdown.tsx";
import { useResponse } from "./design/hooks.ts";
import { Loading } from "./design/labels.tsx";
import { Action, Denial, granted, self, useDenial, useLeaseDenial } from "./design/permitted.tsx";
import { Table } from "./design/table.tsx";
import { hasPrincipals, LeaseLink } from "./locks/holders.tsx";
import { commandOf, Done, InterruptionWarnings } from "./locks/interruptions.tsx";
import { fullPage, Pager, Search } from "./paging.tsx";
import { Confirm, Empty, EquivalentCommands, Problem } from "./parts.tsx";
import { currentUrl, linkTo } from "./routing.ts";
import { count, failedWrite, span } from "./words.ts";

const limit = 50;
const reasonId = "cannot-revoke";

/** All leases, or with `#leases/ID` one lease and all that is attached to it. */
export function LeasesView() {
  const id = currentUrl.value.what;
  return <Leases id={id} key={id} />;
}

function Leases({ id }: { readonly id: string }) {
  const { q: owner, after: cursor } = Object.fromEntries(currentUrl.value.parameters);
  const [revoking, setRevoking] = useState<Lease>();
  const [done, setDone] = useState<readonly string[]>();
  const received = useCurrent(
    async () =>
      id === ""
        ? fullPage(
            (next) => client.leases.list({ ...(owner && { owner }), ...next }),
            limit,
            cursor,
          )
        : pageOfOne(id),
    `${done?.[0]} ${cursor} ${owner}`,
  );
  const page = received?.value;
  const close = (lines?: readonly string[]) => {
    setRevoking(undefined);
    if (lines !== undefined) setDone(lines);
  };
  return (
    <section>
      <Head id={id} />
      <Done lines={done} />
      {page === undefined && <Loading />}
      {page?.ok === false && <Problem text={`Cannot read the leases: ${page.error.detail}`} />}
      {page?.ok && page.value.items.length === 0 && (
        <NoLeases id={id} hasFilter={Boolean(owner)} isFirstPage={!cursor} />
      )}
      {received && page?.ok && page.value.items.length > 0 && (
        <LeaseTable
          leases={page.value.items}
          atMs={received.atMs}
          attachedMax={id === "" ? 3 : 1_000}
          onRevoke={setRevoking}
        />
      )}
      <div class="toolbar">
        <Pager next={page?.ok ? page.value.cursor : null} />
      </div>
      <EquivalentCommands
        title="Do the same with"
        commands={[
          { name: "keyhold", text: "keyhold lease ls" },
          { name: "curl", text: `curl ${base}/v1/leases` },
          { name: "SDK", text: "const page = await client.leases.list();" },
        ]}
      />
      {revoking !== undefined && <RevokeDialog lease={revoking} onClose={close} />}
    </section>
  );
}

function RevokeDialog(props: {
  readonly lease: Lease;
  readonly onClose: (done?: readonly string[]) => void;
}) {
  const { lease, onClose } = props;
  const { leaseId, owner } = lease;
  const first = useResponse(() => previewRevoke(client, leaseId), leaseId);
  const [later, setLater] = useState<typeof first>();
  const [problem, setProblem] = useState<string>();
  const shown = later ?? first;
  const warningsOf = (preview: typeof first) =>
    preview?.ok ? interruptionWarnings(preview.value.interruptions) : [];
  const confirm = async () => {
    setProblem(undefined);
    // A revocation has no precondition, and the holder may have started something meanwhile.
    const preview = await previewRevoke(client, leaseId);
    const warned = warningsOf(shown);
    if (warningsOf(preview).some((warning) => !warned.includes(warning))) {
      setLater(preview);
      return setProblem("Nothing was written: there is a new warning. Read it, and confirm again.");
    }

    const result = await revokeLease(client, leaseId, { preview, commandOf });
    if (result.ok) onClose([`Revoked ${leaseId}.`, ...result.value.notices]);
    else setProblem(failedWrite(result.error));
  };
  return (
    <Confirm
      title={`Revoke the lease ${leaseId}?`}
      action="Revoke"
      isDisabled={shown === undefined}
      notes={<Problem text={problem} />}
      onConfirm={confirm}
      onCancel={() => onClose()}
    >
      <p>This deletes its keys, releases its locks and cancels its waits. It cannot be undone.</p>
      <Attached lease={shown?.ok ? shown.value.lease : lease} max={10} />
      {seesAllHoldings() || <p>It may also have keys and locks that you may not see.</p>}
      <p>{owner ?? "Its holder"} may keep working until its next renewal fails.</p>
      {shown?.ok === false ? (
        <Problem text={`Cannot check what this interrupts: ${shown.error.detail}`} />
      ) : (
        <InterruptionWarnings of={shown?.value.interruptions} />
      )}
    </Confirm>
  );
}

/** A node lists only the attachments for whose names the caller has some permission. */
function seesAllHoldings(): boolean {
  const { principal, grants } = granted();
  const seesAll = (wanted: "config" | "lock") =>
    grants.some((grant) => grant.kind === wanted && "prefix" in grant && grant.prefix === "");
  return principal === null || (seesAll("config") && seesAll("lock"));
}

async function pageOfOne(id: string) {
  const lease = await client.leases.get(id);
  if (!lease.ok && lease.error.code !== "lease_not_found") return lease;
  return ok({ items: lease.ok ? [lease.value] : [], cursor: null });
}

function Head({ id }: { readonly id: string }) {
  const cannotRead = useDenial([{ kind: "lease", verb: "read" }]);
  return (
    <>
      {id !== "" && (
        <nav class="crumbs" aria-label="Parent view">
          <a href={linkTo("leases")}>All leases</a>
        </nav>
      )}
      <h1>{id === "" ? "Leases" : `Lease ${id}`}</h1>
      <p class="soft">
        When a lease ends, its keys are deleted and its locks are released.
        {cannotRead && " Without read permission on leases, you see only your own."}
      </p>
      <div class="toolbar">{id === "" && <Search label="Filter by exact owner" />}</div>
    </>
  );
}

function NoLeases(props: {
  readonly id: string;
  readonly hasFilter: boolean;
  readonly isFirstPage: boolean;
}) {
  const { id, hasFilter, isFirstPage } = props;
  const cannotRead = useDenial([{ kind: "lease", verb: "read" }]);
  if (id !== "") return <Empty>This lease has ended, or you may not see it.</Empty>;
  if (!isFirstPage) return <Empty>No leases are on this page.</Empty>;
  if (cannotRead) return <Empty>You have no leases{hasFilter && " with this owner"}.</Empty>;
  if (hasFilter) return <Empty>No lease has this owner.</Empty>;
  return <Empty command="keyhold lease grant --ttl 1m">No leases. Grant one:</Empty>;
}

function LeaseTable(props: {
  readonly leases: readonly Lease[];
  readonly atMs: number;
  readonly attachedMax: number;
  readonly onRevoke: (lease: Lease) => void;
}) {
  const { leases, atMs, attachedMax, onRevoke } = props;
  // No caller owns a lease without a principal, so this is the reason for every lease of another
  // principal.
  const cannotRevokeOthers = useLeaseDenial(null);
  const hasOthers = leases.some(({ principal }) => principal !== self.value?.principal);
  return (
    <>
      {hasOthers && (
        <Denial
          id={reasonId}
          text={cannotRevokeOthers && `You can revoke only your own leases. ${cannotRevokeOthers}`}
        />
      )}
      <Table
        label="Leases"
        items={leases}
        keyOf={({ leaseId }) => leaseId}
        columns={{
          Lease: ({ leaseId }) => <LeaseLink leaseId={leaseId} />,
          Owner: ({ owner }) => owner ?? <span class="soft">unnamed</span>,
          Principal:
            hasPrincipals() && (({ principal }) => principal ?? <span class="soft">–</span>),
          Attached: (lease) =>
            lease.holdings.length === 0 ? (
              <span class="soft">{seesAllHoldings() ? "nothing" : "nothing that you may see"}</span>
            ) : (
              <Attached lease={lease} max={attachedMax} />
            ),
          "Expires in": ({ remainingMs, ttlMs }) => (
            <span title={`TTL: ${span(ttlMs)}`}>
              <Remaining remainingMs={remainingMs} ttlMs={ttlMs} requestedAtMs={atMs} />
            </span>
          ),
          Action: (lease) => <Revoke lease={lease} onClick={() => onRevoke(lease)} />,
        }}
      />
    </>
  );
}

function Revoke({ lease, onClick }: { readonly lease: Lease; readonly onClick: () => void }) {
  const denial = useLeaseDenial(lease.principal ?? null);
  return (
    <Action
      denial={denial}
      isPlain
      label={`Revoke ${lease.leaseId}`}
      reasonId={reasonId}
      onClick={onClick}
    >
      Revoke
    </Action>
  );
}

const attachments = { config: "Key", lock: "Holds", waiter: "Waits for" };

function Attached({ lease: { holdings }, max }: { readonly lease: Lease; readonly max: number }) {
  return (
    <ul class="attached">
      {holdings.slice(0, max).map((holding) => {
        const [view, name] =
          holding.kind === "config"
            ? (["config", holding.key] as const)
            : (["locks", holding.name] as const);
        return (
          <li key={`${view} ${name}`}>
            <span class="soft">{attachments[holding.kind]}</span>{" "}
            <a
              href={linkTo(
                view,
                name,
                view === "config" && name.endsWith("/") ? { as: "key" } : {},
              )}
            >
              {name}
            </a>
          </li>
        );
      })}
      {holdings.length > max && <li class="soft">and {count(holdings.length - max)} more</li>}
    </ul>
  );
}
