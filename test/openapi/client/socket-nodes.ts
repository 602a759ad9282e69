import { onTestFinished } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { json, problem } from "./fake-node.ts";
import { ManualClock } from "./manual-clock.ts";

type Node = {
  /** It handles nothing until then, as if its process were stopped. */
  pausedUntilMs?: number;
  isDown?: boolean;
  refusesHttp?: boolean;
  /** A gateway responds to its REST calls with a plain 404. */
  isUnrouted?: boolean;
  /** What its socket reports while it is down. */
  cause?: "down" | "busy";
  /** A socket breaks at its first call. */
  breaksSockets?: boolean;
  /** Its `hello` offers no calls. */
  isOld?: boolean;
  /** It rejects every call with this code. */
  rejects?: string;
  /** It answers pings after trying in vain for a second to confirm that it is current. */
  isCutOff?: boolean;
  /** Calls take this long, and pings do not. */
  commitMs?: number;
  /** A watch's confirmation takes this long. */
  confirmMs?: number;
  /** Everything else on a socket takes this long. */
  lagMs?: number;
  /** The window that its `hello` offers. */
  inFlightMax?: number;
  /** The `window` of its answers. */
  window?: number;
  /** Replaces its next answer to an acquire. */
  nextAcquire?: object;
  /** It subscribes no further lease to notices. */
  declinesNotices?: boolean;
  /** What it confirms to a watch. Default: 1. */
  revision?: number;
  /** The position in its response to a probe. */
  position?: string;
  /** Its answers get lost. */
  losesAnswers?: boolean;
  /** Collects the timeouts of its calls. */
  timeoutsMs?: number[];
  /** Collects the operations of its calls on sockets. */
  operations?: object[];
};

/**
 * A socket without a network. `client` is for `openSocket`, and passes each message to the handler
 * of its event in `receive`. `send` is the node's end, where the event `close` breaks the socket.
 */
export function socketInMemory(receive: Record<string, (message, ack) => void>) {
  const handlers = new Map();
  const socket = {
    isOpen: true,
    send: (event: string, ...message: unknown[]) => handlers.get(event)?.(...message),
    client: {
      emit: (event, message, ack) => receive[event]?.(message, ack),
      on: (event, handler) => void handlers.set(event, handler),
      onClose: (handler) => void handlers.set("close", handler),
      close() {
        socket.isOpen = false;
      },
    },
  };
  return socket;
}

/** A client of scripted nodes that take calls on sockets, in virtual time. Its home is the first. */
export function startSocketNodes(
  nodes: Record<string, Node> = { a: {}, b: {}, c: {} },
  options = {},
) {
  const clock = new ManualClock();
  /** Every socket that was opened, and every call with the way that it took. */
  const [sockets, calls] = [[], []];
  /** The node of every call, and of every probe of a preferred endpoint. */
  const [reached, probes] = [[], []];
  const when = (node, act, delayMs = 0) =>
    clock.setTimer(Math.max(delayMs, (node.pausedUntilMs ?? 0) - clock.monotonicMs()), act);
  const grant = { name: "x", fence: 7, storeId: "s1", leaseId: "l1", ttlMs: 15_000, ticket: null };
  const answerOf = ({ rejects }) => {
    const { status, body } = rejects ? problem(503, rejects) : json(200, grant);
    return { status, body };
  };

  const openSocket = ({ endpoint }) => {
    const name = new URL(endpoint).hostname;
    const node = nodes[name];
    const later = (act, delayMs = node.lagMs) =>
      when(node, () => socket.isOpen && !socket.isForgotten && act(), delayMs);
    const { inFlightMax = 512 } = node;
    const hello = {
      storeId: "s1",
      limits: { watchesMax: 100, confirmMs: 3_000 },
      calls: node.isOld ? undefined : { connectionId: "c", position: "s1.7", inFlightMax },
    };
    const current = () => ({ revision: node.revision ?? 1, currentForMs: 4_900 });
    const receive = {
      ping: ({ confirm }, ack) => {
        socket.pings += 1;
        const current = confirm && !node.rejects && !node.isCutOff;
        later(() => ack({ ok: true, current }), confirm && node.isCutOff ? 1_000 : node.lagMs);
      },
      "watch:open": ({ watchId }, ack) =>
        later(() => {
          if (node.rejects)
            return ack({ ok: false, error: { watchId, code: "recovering", detail: node.rejects } });
          ack({ ok: true, startRevision: 1 });
          send("watch:synced", { watchId, ...current() });
        }),
      "watch:confirm": ({ watchId, leaseIds }) => {
        const renewals = leaseIds?.map((leaseId) => ({ leaseId, ttlMs: grant.ttlMs }));
        later(() => send("watch:confirmed", { watchId, renewals, ...current() }), node.confirmMs);
      },
      calls: (text) => {
        if (node.breaksSockets) return later(() => send("close", "transport close"));
        const message = JSON.parse(text);
        for (const { id, operation, traceparent, timeoutMs } of message.calls) {
          reached.push(name);
          calls.push({
            via: name,
            operation: operation.operation,
            token: message.token,
            traceparent,
          });
          const scripted = operation.operation === "acquireLock" && node.nextAcquire;
          if (scripted) node.nextAcquire = undefined;
          const notifies = !node.rejects && !node.declinesNotices;
          const answers = [{ id, notifies, ...(scripted || answerOf(node)) }];
          node.timeoutsMs?.push(timeoutMs);
          node.operations?.push(operation);
          if (node.losesAnswers) continue;
          later(
            () => send("answers", { position: "s1.7", window: node.window, answers }),
            node.commitMs,
          );
        }
      },
    };
    const socket = Object.assign(socketInMemory(receive), {
      name,
      isForgotten: false,
      pings: 0,
      bytes: 0,
    });
    const { send } = socket;
    sockets.push(socket);
    later(() =>
      node.isDown ? send("close", "refused", undefined, node.cause) : send("hello", hello),
    );
    return { ...socket.client, bytesReceived: () => socket.bytes };
  };

  const rest = { inFlight: 0, inFlightMax: 0 };
  const fetch = async (request: Request) => {
    const { hostname, pathname } = new URL(request.url);
    const node = nodes[hostname];
    const call = { via: "rest", operation: pathname, method: request.method };
    const operations = pathname === "/v1/batch" ? (await request.json()).operations : undefined;
    if (operations) call.size = operations.length;
    if (pathname !== "/livez") calls.push(call);
    const isProbe = request.method === "GET" && pathname.startsWith("/v1/leases/");
    (isProbe ? probes : reached).push(hostname);
    rest.inFlightMax = Math.max(rest.inFlightMax, ++rest.inFlight);
    await new Promise((resolve, reject) => {
      request.signal.addEventListener("abort", () => reject(new Error(request.url)));
      when(node, resolve, node.commitMs);
    }).finally(() => rest.inFlight--);
    if (node.refusesHttp) throw new TypeError("fetch failed");
    if (node.isUnrouted) return new Response("no route", { status: 404 });
    if (isProbe && !node.rejects) {
      const headers = { "keyhold-position": node.position ?? "s1.7" };
      return Response.json(problem(404, "lease_not_found").body, { status: 404, headers });
    }
    const answer = answerOf(node);
    const answers = operations?.map(() => answer);
    const { status, body } = answers ? { status: 200, body: { answers } } : answer;
    return Response.json(body, { status, headers: { "keyhold-position": "s1.7" } });
  };

  const chance = { value: 0.1 };
  const warnings = [];
  const warn = (text: string) => warnings.push(text);
  const client = createClient({
    endpoints: Object.keys(nodes).map((name) => `http://${name}`),
    environment: { clock, fetch, openSocket, random: () => chance.value, warn },
    callsOver: "socket",
    ...options,
  });
  onTestFinished(() => client.close());
  const { pass } = clock;
  return {
    ...{
      client,
      clock,
      nodes,
      sockets,
      calls,
      reached,
      probes,
      rest,
      grant,
      chance,
      pass,
      warnings,
    },
    opened: () => sockets.map(({ name }) => name),
    open: () => sockets.filter(({ isOpen }) => isOpen).map(({ name }) => name),
    pause(ms: number, names = Object.keys(nodes)) {
      for (const name of names) nodes[name].pausedUntilMs = clock.monotonicMs() + ms;
    },
    /** Lets time pass until `promise` has settled. */
    async finish(promise) {
      let isDone = false;
      const ended = promise.finally(() => {
        isDone = true;
      });
      while (!isDone) await pass(50);
      return ended;
    },
  };
}
