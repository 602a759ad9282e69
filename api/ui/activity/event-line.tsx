import type { WatchEvent } from "../../../openapi/client/index.ts";
import { exactJson } from "../../../src/base/exact-json.ts";
import { Badge } from "../design/labels.tsx";

type Words = readonly [verb: string, subject: string, rest: string];

/** A lock or membership event in one line. */
export function EventLine({ event }: { readonly event: WatchEvent }) {
  const [verb, subject, rest] = wordsOf(event);
  return (
    <li class="change-line">
      <span class="change-verb">
        <Badge>{verb}</Badge>
      </span>
      <div class="change-text">
        <code>{subject}</code> <span class="soft">{rest}</span>
      </div>
    </li>
  );
}

function wordsOf(event: WatchEvent): Words {
  switch (event.kind) {
    case "lockGranted":
      return ["locked", event.name, `by ${event.owner ?? event.leaseId}, fence ${event.fence}`];
    case "lockReleased":
      return [
        event.reason === "broken" ? "broken" : "released",
        event.name,
        event.reason === "leaseEnded" ? "because its lease expired or was revoked" : "",
      ];
    case "lockReleaseAsked":
      return ["requested", event.name, `should be released${event.by === null ? "" : `, says ${event.by}`}`];
    case "lockUpdated":
      return ["updated", event.name, `held by ${event.owner ?? event.leaseId}, fence ${event.fence}`];
    case "lockQueued":
      return ["queued", event.name, `${event.owner ?? event.leaseId} is waiting`];
    case "lockDequeued":
      return ["dequeued", event.name, `ticket ${event.ticket}`];
    case "memberAdded":
      return ["added", event.id, event.learner ? "as a learner" : ""];
    case "memberPromoted":
      return ["promoted", event.id, "to a voter"];
    case "memberRemoved":
      return ["removed", event.id, ""];
    default: {
      // A page can stay open across a node upgrade, and then receive unknown kinds.
      const { kind, ...fields } = event;
      return ["event", kind, exactJson.stringify(fields).slice(0, 160)];
    }
  }
}
