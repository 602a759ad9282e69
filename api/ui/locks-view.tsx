/**
 * This file shows who holds which lock, until when, and who waits for it; and lets an operator ask for a lock or end a hold. Leaders of elections and
 * members of groups are holders like any other.
 */
import { useState } from "preact/hooks";
import type { Lock } from "../../openapi/client/index.ts";
import { base, client } from "./cluster.ts";
import { type Heard, Remaining, usePolled } from "./countdown.tsx";
import { Confirm, Empty, Problem, Ways } from "./parts.tsx";
import { count, isUnknown, moment, quoted } from "./words.ts";

const locksMax = 500;

/** The view. */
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
        : `${name} ${isUnknown(broken.error) ? "may or may not have been" : "was not"} broken: ${broken.error.code}.`,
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
          placeholder="Names that begin with"
          aria-label="Names that begin with"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
      </header>
      <Problem text={problem} />
      {heard !== undefined && locks.length === 0 ? (
        <Empty command="keyhold lock run reports/nightly -- node report.js">
          {search === "" ? "Nobody holds a lock. Run something under one:" : "No lock that is held begins so."}
        </Empty>
      ) : (
        <div class="scroll">
          <table>
            <thead>
              <tr>
                <th scope="col">Lock</th>
                <th scope="col">Holder</th>
                <th scope="col">Fence</th>
                <th scope="col">Ends, unless renewed</th>
                <th scope="col">Waiting</th>
                <th scope="col">
                  <span class="hidden">Ask for it, or break it</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {heard !== undefined &&
                locks.map((lock) => <LockRow lock={lock} heard={heard} onBreak={() => setBreaking(lock.name)} key={lock.name} />)}
            </tbody>
          </table>
          {heard !== undefined && heard.value.cursor !== null && (
            <p class="soft note">The first {count(locksMax)} locks. Type how a name begins to see others.</p>
          )}
        </div>
      )}
      {/* The cluster does not record what a lock was taken for, so the page cannot mark elections or groups. */}
      <p class="soft note">
        Elections and groups are locks too. In an election the holder is the leader, shown by its value, and those who wait are
        the other candidates. The members of a group hold the locks below its name: search for <code>workers/</code> to see those
        of <code>workers</code>, each with its value as the holder.
      </p>
      <Ways
        title="The same with"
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
      action="Break it"
      name={props.name}
      onConfirm={() => props.onBreak(reason)}
      onCancel={props.onCancel}
    >
      <p>
        The next in the queue gets it at once. The present holder may go on until its next renewal, and only the fence keeps it
        from doing harm then.
      </p>
      <label class="field">
        Reason, for the audit trail
        <input value={reason} maxLength={256} onInput={(event) => setReason(event.currentTarget.value)} />
      </label>
    </Confirm>
  );
}

function LockRow(props: { readonly lock: Lock; readonly heard: Heard<unknown>; readonly onBreak: () => void }) {
  const { lock, heard, onBreak } = props;
  const { name, holders, queueLength } = lock;
  const [isUnfolded, setUnfolded] = useState(false);
  const [holder] = holders;
  return (
    <>
      <tr data-testid={`lock-${name}`}>
        <th scope="row">{name}</th>
        <td data-label="Holder">
          {holder === undefined && (
            <span class="soft">{lock.delayMs === undefined ? "nobody" : "nobody, during its lock-delay"}</span>
          )}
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
        <td data-label="Ends">
          {holders.map(({ fence, remainingMs, ttlMs }) => (
            <div key={fence}>
              <Remaining remainingMs={remainingMs} ttlMs={ttlMs} heardAtMs={heard.atMs} />
            </div>
          ))}
          {holder === undefined && lock.delayMs !== undefined && <Remaining remainingMs={lock.delayMs} heardAtMs={heard.atMs} />}
        </td>
        <td data-label="Waiting">
          {queueLength === 0 ? (
            <span class="soft">nobody</span>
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

/** The polite way: holders hear of it at their next renewal. */
function Ask({ lock: { name, holders } }: { readonly lock: Lock }) {
  const [problem, setProblem] = useState<string>();
  if (holders.every(({ releaseAsked }) => releaseAsked !== undefined)) return <span class="soft">asked to let go</span>;
  const ask = async () => {
    const asked = await client.locks.askForRelease(name);
    setProblem(asked.ok ? undefined : `Nobody was asked: ${asked.error.code}.`);
  };
  return (
    <>
      <button type="button" class="plain quiet" aria-label={`Ask for ${name}`} onClick={() => void ask()}>
        ask
      </button>
      <Problem text={problem} />
    </>
  );
}

/** A list of locks has no queues; this one is asked for by itself. */
function Queue({ name }: { readonly name: string }) {
  const heard = usePolled(async () => {
    const read = await client.locks.inspect(name);
    return read.ok ? read.value : undefined;
  }, name);
  return (
    <ol>
      {heard?.value.queue.map(({ ticket, owner, leaseId, remainingMs }) => (
        <li key={ticket}>
          {owner ?? leaseId} <span class="soft">ticket {ticket}, waits for another </span>
          <Remaining remainingMs={remainingMs} heardAtMs={heard.atMs} />
        </li>
      ))}
    </ol>
  );
}
