/** Shows changes as they are committed, newest first. */
import { useEffect, useState } from "preact/hooks";
import type { WatchEvent, WatchTarget } from "../../openapi/client/index.ts";
import { exactJson } from "../../src/base/exact-json.ts";
import { base, client } from "./cluster.ts";
import { Empty, Ways } from "./parts.tsx";
import { clock, quoted } from "./words.ts";

type Line = { readonly id: string; readonly revision: number; readonly wallTimeMs: number; readonly event: WatchEvent };

const linesMax = 300;
const valueMax = 160;

export function LiveView() {
  const [prefix, setPrefix] = useState("");
  const [isPaused, setPaused] = useState(false);
  const [lines, setLines] = useState<readonly Line[]>([]);
  const [state, setState] = useState<"connecting" | "following">("connecting");
  useEffect(() => {
    if (isPaused) return;
    const targets: WatchTarget[] = [
      { kind: "config", prefix },
      { kind: "lock", prefix },
    ];
    // Member events have no key, so they are shown only without a prefix filter.
    if (prefix === "") targets.push({ kind: "member" });
    const watch = client.watch({ targets, from: "now" });
    void (async () => {
      for await (const item of watch) {
        if (item.kind === "synced") setState("following");
        if (item.kind !== "events") continue;
        const { revision, wallTimeMs, events } = item;
        const newest = events.map((event, at) => ({ id: `${revision}.${at}`, revision, wallTimeMs, event })).reverse();
        setLines((before) => [...newest, ...before].slice(0, linesMax));
      }
    })();
    return watch.close;
  }, [prefix, isPaused]);
  return (
    <section>
      <header class="view-head">
        <h1>Live</h1>
        <input
          type="search"
          id="search"
          placeholder="Filter by prefix"
          aria-label="Filter by prefix"
          value={prefix}
          onChange={(event) => setPrefix(event.currentTarget.value)}
        />
        <button type="button" aria-pressed={isPaused} onClick={() => setPaused(!isPaused)}>
          {isPaused ? "Resume" : "Pause"}
        </button>
      </header>
      {lines.length === 0 ? (
        <Empty command={`keyhold put ${quoted(`${prefix}theme`)} dark`}>
          {state === "connecting" ? "Connecting ..." : "New changes appear here as they are committed. Try one:"}
        </Empty>
      ) : (
        <ol class="live" data-testid="live">
          {lines.map(({ id, revision, wallTimeMs, event }) => (
            <li key={id}>
              <time>{clock(wallTimeMs)}</time>
              <span class="soft revision">{revision}</span>
              <EventText event={event} />
            </li>
          ))}
        </ol>
      )}
      <Ways
        title="Do the same with"
        ways={[
          { name: "keyhold", text: `keyhold watch ${quoted(prefix)}`.replace(/ ''$/, "") },
          {
            name: "SDK",
            text: `for await (const item of client.watch({ prefix: ${JSON.stringify(prefix)}, from: "now" })) console.log(item);`,
          },
          { name: "curl", text: `curl ${quoted(`${base}/v1/config?prefix=${encodeURIComponent(prefix)}`)}  # current values` },
        ]}
      />
    </section>
  );
}

function EventText({ event }: { readonly event: WatchEvent }) {
  const [verb, subject, rest] = wordsOf(event);
  return (
    <span>
      <span class={`verb ${event.kind}`}>{verb}</span> <strong>{subject}</strong> <span class="soft">{rest}</span>
    </span>
  );
}

function wordsOf(event: WatchEvent): readonly [verb: string, subject: string, rest: string] {
  switch (event.kind) {
    case "configPut":
      return ["put", event.key, shown(event.value)];
    case "configDeleted":
      return ["deleted", event.key, event.reason === "leaseEnded" ? "because its lease expired or was revoked" : ""];
    case "lockGranted":
      return ["locked", event.name, `by ${event.owner ?? event.leaseId}, fence ${event.fence}`];
    case "lockReleased":
      return [
        event.reason === "broken" ? "broken" : "released",
        event.name,
        event.reason === "leaseEnded" ? "because its lease expired or was revoked" : "",
      ];
    case "lockReleaseAsked":
      return ["release requested", event.name, event.by === null ? "" : `by ${event.by}`];
    case "lockUpdated":
      return ["updated", event.name, `held by ${event.owner ?? event.leaseId}, fence ${event.fence}`];
    case "lockQueued":
      return ["queued for", event.name, event.owner ?? event.leaseId];
    case "lockDequeued":
      return ["left the queue for", event.name, `ticket ${event.ticket}`];
    case "memberAdded":
      return ["added", event.id, event.learner ? "as a learner" : ""];
    case "memberPromoted":
      return ["promoted", event.id, "to a voter"];
    case "memberRemoved":
      return ["removed", event.id, ""];
    case "leaseGranted":
      return ["lease granted", event.leaseId, event.owner === null ? "" : `to ${event.owner}`];
    case "leaseEnded":
      return ["lease ended", event.leaseId, event.reason];
    default:
      return wordsOfUnknown(event satisfies never);
  }
}

/** A page can stay open across a node upgrade, and then receive unknown event kinds. */
function wordsOfUnknown({ kind, ...fields }: { readonly kind: string }): ReturnType<typeof wordsOf> {
  return [kind, "", shown(fields)];
}

function shown(value: unknown): string {
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  const text = exactJson.stringify(value);
  return text.length > valueMax ? `${text.slice(0, valueMax)} ...` : text;
}
