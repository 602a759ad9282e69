// Streams the whole store at one revision. Only one page is in memory at a time.
import { createHash } from "node:crypto";
import { err, ok } from "../../../src/base/result.ts";
import type { WatchSnapshot } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import { endLine, headLine, pageLines } from "../../contract/snapshot-lines.ts";
import type { BodyParts } from "../../http/reply.ts";
import { fail, readHeaders, readOptionsOf } from "../handler.ts";
import type { Router } from "../router.ts";

/** A page takes a few milliseconds to serialize. */
const pageBytesMax = 256 * 1024;

export function bindSnapshotRoute(router: Router, context: RouteContext): void {
  const { service } = context;
  router.bind(
    "getSnapshot",
    async (exchange) => {
      const options = readOptionsOf(exchange);
      // Any linearizable read waits until this node has applied every acknowledged write.
      const confirmed = await service.read({ kind: "leaseList", after: null, limit: 1 }, options);
      if (!confirmed.ok) return fail(confirmed.error, context);
      const status = service.status();
      const everything = (["lock", "lease", "config"] as const).map((kind) => ({ kind, prefix: "" }));
      const opened = service.openSnapshot(everything, exchange);
      if (!opened.ok) return fail(opened.error, context);
      const head = headLine(status, opened.value.revision);
      const headers = ["Content-Type", "application/jsonl", ...readHeaders(options, context)];
      return ok({ status: 200, headers, body: head, rest: linesAfter(head, opened.value) });
    },
    { backpressure: "beforeHandler" },
  );
}

function linesAfter(head: string, snapshot: WatchSnapshot): BodyParts {
  const hash = createHash("sha256").update(head);
  let lines = 1;
  let ended = false;
  return {
    next() {
      if (ended) return ok(null);
      const page = snapshot.next({ bytesMax: pageBytesMax });
      if (!page.ok) return err("history was compacted before the client had read the snapshot");
      const texts = pageLines(page.value);
      const text = texts.join("");
      hash.update(text);
      lines += texts.length;
      if (!page.value.done) return ok(text);
      ended = true;
      return ok(text + endLine({ lines, sha256: hash.digest("hex") }));
    },
    close: () => snapshot.close(),
  };
}
