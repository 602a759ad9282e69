import {
  context,
  type Span,
  type SpanOptions,
  SpanStatusCode,
  type Tracer,
} from "@opentelemetry/api";
import { expect, onTestFinished, test } from "vitest";
import {
  type CallEnd,
  type ClientHooks,
  createClient,
  type RetryEvent,
} from "../../../openapi/client/index.ts";
import { traced } from "../../../openapi/examples/traces.ts";
import { type FakeNode, json, problem, startFakeNode } from "./fake-node.ts";
import { ManualClock } from "./manual-clock.ts";

async function connect(hooks: ClientHooks, reply: FakeNode["reply"], environment = {}) {
  const node = await startFakeNode(reply);
  const client = createClient({
    endpoints: [node.url],
    hooks,
    environment: { random: () => 0, ...environment },
  });
  onTestFinished(() => client.close());
  return { node, client };
}

const written = json(200, {
  key: "k",
  created: false,
  version: 4,
  createRevision: 7,
  modRevision: 42,
});

test("hooks receive each call, its outcome and its retries", async () => {
  const reported: (readonly [string, CallEnd])[] = [];
  const retries: RetryEvent[] = [];
  const hooks: ClientHooks = {
    call:
      ({ operation }) =>
      (end) =>
        reported.push([operation, end]),
    retry: (event) => retries.push(event),
  };
  const { node, client } = await connect(hooks, ({ method }, count) => {
    if (method === "GET") return problem(404, "key_not_found");
    return count === 1 ? problem(503, "no_leader") : written;
  });
  await client.config.put("k", 1);
  await client.config.get("k");
  await expect(client.config.get("k", { timeoutMs: -1 })).rejects.toThrow(TypeError);
  expect(reported).toEqual([
    ["putConfig", { code: null, detail: null, durationMs: expect.any(Number), retries: 1 }],
    [
      "getConfig",
      {
        code: "key_not_found",
        detail: "key_not_found",
        durationMs: expect.any(Number),
        retries: 0,
      },
    ],
    [
      "getConfig",
      {
        code: "invalid_request",
        detail: expect.stringContaining("timeoutMs"),
        durationMs: expect.any(Number),
        retries: 0,
      },
    ],
  ]);
  expect(retries).toEqual([
    { operation: "putConfig", name: "k", endpoint: node.url, detail: "no_leader" },
  ]);
});

test("a hook's exception is rethrown asynchronously, and the call continues", async () => {
  const clock = new ManualClock();
  const fail = () => {
    throw new RangeError("broken hook");
  };
  const { client } = await connect({ call: fail }, () => written, { clock });
  expect(await client.config.put("k", 1)).toMatchObject({ ok: true });
  expect(() => clock.advance(0)).toThrow(RangeError);
});

test("each call is an OpenTelemetry span, with its error", async () => {
  const spans: unknown[][] = [];
  const tracer = {
    startSpan: (name: string, options: SpanOptions) => {
      const span: unknown[] = [name, options.kind, context.active() !== undefined];
      spans.push(span);
      return {
        setAttribute: (key: string, value: unknown) => span.push(key, value),
        setStatus: (status: unknown) => span.push(status),
        end: () => span.push("end"),
      } as unknown as Span;
    },
  } as unknown as Tracer;
  const { client } = await connect(traced(tracer), ({ method }) =>
    method === "GET" ? problem(404, "key_not_found") : written,
  );
  await client.config.put("k", 1);
  await client.config.get("k");
  expect(spans).toEqual([
    ["keyhold putConfig", 2, true, "keyhold.name", "k", "keyhold.retries", 0, "end"],
    [
      ...["keyhold getConfig", 2, true, "keyhold.name", "k", "keyhold.retries", 0],
      { code: SpanStatusCode.ERROR, message: "key_not_found: key_not_found" },
      "end",
    ],
  ]);
});
