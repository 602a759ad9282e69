// Streams the keys under a prefix at one revision, one per line. Only one page is in memory at a
// time.
import { err, ok } from "../../../src/core/base/result.ts";
import type { WatchSnapshot } from "../../../src/core/service/service.ts";
import type { BodyParts } from "../../contract/reply.ts";
import { configEntryJson } from "../../contract/wire-format.ts";
import type { RouteContext } from "../../http/context.ts";
import { fail, type RouteResult, readHeaders, readOptionsOf } from "../../operations/handler.ts";
import type { Exchange, Router } from "../router.ts";

export function bindDumpRoute(router: Router, context: RouteContext): void {
  router.bind("dumpConfig", (exchange) => dump(exchange, context), {
    backpressure: "beforeHandler",
  });
}

async function dump(
  exchange: Exchange<"dumpConfig">,
  context: RouteContext,
): Promise<RouteResult<"dumpConfig">> {
  const { service, limits } = context;
  const options = readOptionsOf(exchange);
  // Any read waits until this node satisfies the requested consistency.
  const confirmed = await service.read({ kind: "self" }, options);
  if (!confirmed.ok) return fail(confirmed.error, context);
  const prefix = exchange.query.prefix ?? "";
  const opened = service.openSnapshot([{ kind: "config", prefix }], exchange);
  if (!opened.ok) return fail(opened.error, context);
  exchange.response.readRevision = opened.value.revision;
  const headers = ["Content-Type", "application/x-ndjson", ...readHeaders(options, context)];
  return ok({
    status: 200,
    headers,
    body: "",
    rest: linesOf(opened.value, limits.watch.packetBytesMax),
  });
}

function linesOf(snapshot: WatchSnapshot, bytesMax: number): BodyParts {
  let count = 0;
  let ended = false;
  return {
    next() {
      if (ended) return ok(null);
      const page = snapshot.next({ bytesMax });
      if (!page.ok)
        return err(
          "history was compacted, or a permission was revoked, before the client had read the dump",
        );
      // Valid JSON has line breaks only between tokens, where a space is equivalent.
      const lines = page.value.config.map((entry) =>
        configEntryJson(entry).replaceAll(/[\r\n]/g, " "),
      );
      count += lines.length;
      ended = page.value.done;
      if (ended) lines.push(JSON.stringify({ revision: snapshot.revision, count }));
      return ok(lines.map((line) => `${line}\n`).join(""));
    },
    close: () => snapshot.close(),
  };
}
