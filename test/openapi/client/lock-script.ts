/** A client whose requests about locks get a scripted sequence of responses, in virtual time. */
import { onTestFinished } from "vitest";
import { type ClientOptions, createClient, unwrap } from "../../../openapi/client/index.ts";
import { type FakeResponse, json } from "./fake-node.ts";
import { ManualClock } from "./manual-clock.ts";

type Step = FakeResponse | ((clock: ManualClock) => FakeResponse | Promise<FakeResponse>);

/**
 * The responses to each action in turn, of which the last one repeats. An action is the last
 * segment of the request's path, or `cancel`. By default, it succeeds.
 */
type Script = Record<string, readonly Step[]>;

export const terms = { ttlMs: 15_000 };
export const waiting = { ...terms, waitMs: 60_000 };
export const token = { name: "x", fence: 7, storeId: "s1", leaseId: "l7", ...terms };

export const grant = (more = {}) => json(200, { ...token, ticket: null, ...more });
export const queued = (ticket = 5) => json(202, { name: "x", ticket });
export const success = (more = {}) => json(200, { ...token, ...more });
/** The response to an inspection of a lock. */
export const heldBy = (owner: string | null) => success({ holders: [{ ...token, owner }] });
export const free = success({ holders: [] });
export const silence: Step = () => new Promise(() => {});

export function delayed(delayMs: number, response: FakeResponse): Step {
  return (clock) => new Promise((resolve) => clock.setTimer(delayMs, () => resolve(response)));
}

/** The response arrives after a suspend, in which only the wall clock has moved. */
export function afterSuspend(ms: number, response: FakeResponse): Step {
  return (clock) => {
    clock.moveWall(ms);
    return response;
  };
}

/** The client backs off without jitter, for 50, 100, 200 ms and so on. Times count from its start. */
export function withScript(script: Script = {}, options: Partial<ClientOptions> = {}) {
  const clock = new ManualClock();
  const beganMs = clock.monotonicMs();
  const nowMs = () => Math.round(clock.monotonicMs() - beganMs);
  const [requests, warnings] = [[], []];
  const sent = (action: string) => requests.filter((request) => request.action === action);

  const fetch = async (request: Request) => {
    const { pathname: path, searchParams } = new URL(request.url);
    const position = { "keyhold-position": "s1.7" };
    if (path === "/livez") return Response.json({}, { headers: position });

    const { signal } = request;
    const action = path.includes("/queue/") ? "cancel" : path.split("/").at(-1);
    const steps = script[action] ?? [
      action === "acquire" ? grant() : request.method === "GET" ? free : success(),
    ];
    const step = steps[sent(action).length] ?? steps.at(-1);
    const [query, headers] = [searchParams, request.headers].map(Object.fromEntries);
    const body = JSON.parse((await request.text()) || "null");
    // The request is kept, because its signal stops following the client's once it is collected.
    requests.push({ atMs: nowMs(), action, path, query, headers, body, request });
    const response = await new Promise<FakeResponse & { kind: "json" }>((resolve, reject) => {
      signal.throwIfAborted();
      signal.addEventListener("abort", () => reject(signal.reason));
      Promise.resolve(typeof step === "function" ? step(clock) : step).then(resolve, reject);
    });
    return Response.json(response.body, { status: response.status, headers: position });
  };

  const warn = (text: string) => warnings.push(text);
  const client = createClient({
    endpoints: ["http://a"],
    ...options,
    environment: { clock, fetch, random: () => 1, owner: () => "me", warn, ...options.environment },
  });
  onTestFinished(() => client.close());

  /** Lets time pass until `promise` has settled. */
  async function finish<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => {
      isSettled = true;
    });
    await clock.run(200_000, () => isSettled);
    if (!isSettled) throw new Error("the call has not ended within 200 s of virtual time");
    return promise;
  }

  return {
    ...{ client, locks: client.locks, clock, nowMs, run: clock.run, finish },
    ...{ requests, sent, warnings },
    actions: () => requests.map(({ action }) => action).join(" "),
    timesOf: (action: string) => sent(action).map(({ atMs }) => atMs),
    acquire: (more = {}) => unwrap(finish(client.locks.acquire("x", { ...terms, ...more }))),
    abortIn(delayMs: number): AbortSignal {
      const controller = new AbortController();
      clock.setTimer(delayMs, () => controller.abort());
      return controller.signal;
    },
  };
}
