/**
 * Shows each lock's holders, expiry and waiters. An operator can request a release or force one.
 * Election leaders and group members appear as ordinary holders.
 */
import { useState } from "preact/hooks";
import type { Lock } from "../../openapi/client/index.ts";
import { base, client } from "./cluster.ts";
import { type Received, Remaining, usePolled } from "./countdown.tsx";
import { Confirm, Empty, Problem, Ways } from "./parts.tsx";
import { count, isUnknown, moment, quoted } from "./words.ts";

const locksMax = 500;

export function LocksView() {
  const [search, setSearch] = useState("");
  const [breaking, setBreaking] = useState<string>();
  const [problem, setProblem] = useState<string>();
  const heard = usePolled(async () => {
    const page = await client.locks.list({ prefix: search, limit: locksMax });
    return page.ok ? page.value : undefined;
  }, search);
  const breakHold = async (name: string, reason: string) => {
    setBreaking(undefined);
    const broken = await client.locks.break(name, reason === "" ? {} : { reason });
    setProblem(
      broken.ok
        ? undefined
        : `The lock ${name} ${isUnknown(broken.error) ? "may or may not have been" : "was not"} broken: ${broken.error.code}.`,
    );
  };
  const locks = heard?.value.items ?? [];
  return (
    <section>
      <header class="view-head">
        <h1>Locks</h1>
        <input
          type="search"
          id="search"
          placeholder="Filter by prefix"
          aria-label="Filter by prefix"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
      </header>
      <Problem text={problem} />
      {heard !== undefined && locks.length === 0 ? (
        <Empty command="keyhold lock run reports/nightly -- node report.js">
          {search === "" ? "No locks are held. Run a command under a lock:" : "No held lock has this prefix."}
        </Empty>
      ) : (
        <div class="scroll">
          <table>
            <thead>
              <tr>
                <th scope="col">Lock</th>
                <th scope="col">Holder</th>
                <th scope="col">Fence</th>
                <th scope="col">Expires in</th>
                <th scope="col">Waiters</th>
                <th scope="col">
                  <span class="hidden">Actions</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {heard !== undefined &&
                locks.map((lock) => <LockRow lock={lock} heard={heard} onBreak={() => setBreaking(lock.name)} key={lock.name} />)}
            </tbody>
          </table>
          {heard !== undefined && heard.value.cursor !== null && (
            <p class="soft note">Showing the first {count(locksMax)} locks. Filter by prefix to see others.</p>
          )}
        </div>
      )}
      {/* The cluster does not record what a lock was taken for, so the page cannot mark elections or groups. */}
      <p class="soft note">
        Elections and groups are locks too. In an election the holder is the leader, shown by its value, and the waiters are the
        other candidates. Each member of a group holds a lock under the group's name: filter by <code>workers/</code> to see the
        members of <code>workers</code>, each with its value as the holder.
      </p>
      <Ways
        title="Do the same with"
        ways={[
          { name: "keyhold", text: `keyhold lock ls ${quoted(search)}`.replace(/ ''$/, "") },
          { name: "curl", text: `curl ${quoted(`${base}/v1/locks?prefix=${encodeURIComponent(search)}`)}` },
          { name: "SDK", text: `const page = await client.locks.list({ prefix: ${JSON.stringify(search)} });` },
        ]}
      />
      {breaking !== undefined && (
        <Break name={breaking} onBreak={(reason) => void breakHold(breaking, reason)} onCancel={() => setBreaking(undefined)} />
      )}
    </section>
  );
}

function Break(props: { readonly name: string; readonly onBreak: (reason: string) => void; readonly onCancel: () => void }) {
  const [reason, setReason] = useState("");
  return (
    <Confirm
      title="Break this lock?"
      action="Break lock"
      name={props.name}
      onConfirm={() => props.onBreak(reason)}
      onCancel={props.onCancel}
    >
      <p>
        The next waiter gets the lock immediately. The current holder may keep working until its next renewal. Until then, only a
        check of the fencing token stops its writes.
      </p>
      <label class="field">
        Reason, for the audit log
        <input value={reason} maxLength={256} onInput={(event) => setReason(event.currentTarget.value)} />
      </label>
    </Confirm>
  );
}

function LockRow(props: { readonly lock: Lock; readonly heard: Received<unknown>; readonly onBreak: () => void }) {
  const { lock, heard, onBreak } = props;
  const { name, holders, queueLength } = lock;
  const [isUnfolded, setUnfolded] = useState(false);
  const [holder] = holders;
  return (
    <>
      <tr data-testid={`lock-${name}`}>
        <th scope="row">{name}</th>
        <td data-label="Holder">
          {holder === undefined && <span class="soft">{lock.delayMs === undefined ? "none" : "none (lock-delay)"}</span>}
          {holders.map(({ fence, grantedAt, owner, leaseId }) => (
            <div key={fence} title={`since ${moment(grantedAt)}`}>
              {owner ?? leaseId}
            </div>
          ))}
        </td>
        <td data-label="Fence">
          {holders.map(({ fence }) => (
            <div key={fence}>{fence}</div>
          ))}
        </td>
        <td data-label="Expires in">
          {holders.map(({ fence, remainingMs, ttlMs }) => (
            <div key={fence}>
              <Remaining remainingMs={remainingMs} ttlMs={ttlMs} heardAtMs={heard.atMs} />
            </div>
          ))}
          {holder === undefined && lock.delayMs !== undefined && <Remaining remainingMs={lock.delayMs} heardAtMs={heard.atMs} />}
        </td>
        <td data-label="Waiters">
          {queueLength === 0 ? (
            <span class="soft">none</span>
          ) : (
            <button type="button" class="plain" aria-expanded={isUnfolded} onClick={() => setUnfolded(!isUnfolded)}>
              {count(queueLength)}
            </button>
          )}
        </td>
        <td>
          {holder !== undefined && <Ask lock={lock} />}{" "}
          {holder !== undefined && (
            <button type="button" class="plain quiet" aria-label={`Break ${name}`} onClick={onBreak}>
              break
            </button>
          )}
        </td>
      </tr>
      {isUnfolded && queueLength > 0 && (
        <tr class="unfolded">
          <td colSpan={6}>
            <Queue name={name} />
          </td>
        </tr>
      )}
    </>
  );
}

/** Requests a voluntary release. Holders are notified at their next renewal. */
function Ask({ lock: { name, holders } }: { readonly lock: Lock }) {
  const [problem, setProblem] = useState<string>();
  if (holders.every(({ releaseAsked }) => releaseAsked !== undefined)) return <span class="soft">release requested</span>;
  const ask = async () => {
    const asked = await client.locks.askForRelease(name);
    setProblem(asked.ok ? undefined : `The release request failed: ${asked.error.code}.`);
  };
  return (
    <>
      <button type="button" class="plain quiet" aria-label={`Request release of ${name}`} onClick={() => void ask()}>
        request release
      </button>
      <Problem text={problem} />
    </>
  );
}

/** The lock list omits queues, so this fetches one separately. */
function Queue({ name }: { readonly name: string }) {
  const heard = usePolled(async () => {
    const read = await client.locks.inspect(name);
    return read.ok ? read.value : undefined;
  }, name);
  return (
    <ol>
      {heard?.value.queue.map(({ ticket, owner, leaseId, remainingMs }) => (
        <li key={ticket}>
          {owner ?? leaseId} <span class="soft">ticket {ticket}, times out in </span>
          <Remaining remainingMs={remainingMs} heardAtMs={heard.atMs} />
        </li>
      ))}
    </ol>
  );
}
