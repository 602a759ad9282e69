/** Polls cluster state from the node that served the page, while the page is visible. */
import { signal } from "@preact/signals";
import { type ClusterNodes, createClient } from "../../../openapi/client/index.ts";
import { jsonAsWritten } from "../../core/base/exact-json.ts";
import { limitIn, limitText } from "../../core/base/reached-limit.ts";
import { confirmedLeader } from "../shared/doctor/leader.ts";
import { foreground } from "./foreground.ts";
import { isUnreachable, type NodeView } from "./health.ts";
import { type Rates, ratesBetween, type Sample, sampleOf } from "./rates.ts";
import { sendWrite } from "./repetitions.ts";
import { authorization, needsSignIn, token } from "./session.ts";

/** The API of the node that served this page, also behind a proxy that adds a path. */
export const base = new URL(".", location.href).href.replace(/\/$/, "");
/** How a console appears in the list of clients. */
export const consoleName = "Keyhold console";
/** The page gets no value before this has settled for its revision. The masking sets it. */
export const beforeValues = { run: async (_revision: number): Promise<void> => {} };

/** The paths that return no value of a key. */
const withoutValues =
  /^\/(?:metrics|v1\/(?:audit|backups|clients|cluster|identity|jobs|leases|locks|policies))/;

async function send(sent: Request): Promise<Response> {
  if (sent.method !== "GET") return sendWrite(sent);
  const response = await fetch(sent);
  if (!withoutValues.test(sent.url.slice(base.length)))
    await beforeValues.run(revisionOf(response));
  return response;
}

/** The revision of the store that a response shows. 0 if it names none. */
export function revisionOf(response: Response): number {
  return Number(response.headers.get("keyhold-revision"));
}

/** Shared by all views. */
export const client = createClient({
  endpoints: [base],
  name: consoleName,
  requestTimeoutMs: 8_000,
  token: token.value === null ? undefined : () => token.value ?? "",
  json: jsonAsWritten,
  environment: { fetch: send },
});

/** All members as of the last poll. Empty before the first response. */
export const nodes = signal<readonly NodeView[]>([]);
/** When `nodes` was read, as a Unix time, if the polls since then have failed. */
export const nodesStaleSinceMs = signal<number | undefined>(undefined);
/** Whether the node that served this page responds. */
export const isReached = signal(true);
/** Names the limit at which that node rejected the last poll. */
export const limitNotice = signal<string | undefined>(undefined);
/** The number of open watches that may be missing changes. */
export const watchesAway = signal(0);
/** The number of watches and polls that have not caught up since the tab was hidden. */
export const sourcesBehind = signal(0);
/** The node's rates since its last failed poll, oldest first. */
export const history = signal<readonly Rates[]>([]);

const periodMs = 1_000;
const historyMax = 90;

export const { watch, repeat, fallBehind } = foreground({
  page: document,
  open: (options) => client.watch(options),
  beforeValues: (revision) => beforeValues.run(revision),
  isSignedOut: () => needsSignIn.peek(),
  onAway: (change) => {
    watchesAway.value = watchesAway.peek() + change;
  },
  onBehind: (change) => {
    sourcesBehind.value = sourcesBehind.peek() + change;
  },
});

/** Waits `ms` before a retry, and then for as long as the user is signed out. */
export async function pause(ms: number): Promise<void> {
  do await new Promise((resolve) => setTimeout(resolve, ms));
  while (needsSignIn.peek());
}

let nodesReadAtMs: number | undefined;

export async function refreshNodes(): Promise<void> {
  const found = await readJson<ClusterNodes>("/v1/cluster/nodes");
  const statuses = found?.nodes.flatMap(({ status }) => status ?? []) ?? [];
  const confirmedId = found?.nodes.some(isUnreachable) && (await confirmedLeader(client, statuses));
  nodesStaleSinceMs.value = found === undefined ? nodesReadAtMs : undefined;
  if (found === undefined) return;
  nodesReadAtMs = Date.now();
  nodes.value = found.nodes.map((node) => ({ ...node, isConfirmed: node.id === confirmedId }));
}

/** Reads JSON with one attempt, and notes in `isReached` whether the node responded. */
export async function readJson<Value>(path: string): Promise<Value | undefined> {
  try {
    const response = await request(path);
    // An error that is not JSON comes from a proxy.
    const body = await response.json();
    isReached.value = true;
    const limit = limitIn(body);
    limitNotice.value = limit && limitText("The node that served this page", limit);
    return response.ok ? (body as Value) : undefined;
  } catch {
    isReached.value = false;
    limitNotice.value = undefined;
    return undefined;
  }
}

/**
 * Polls metrics until the returned function is called. Use it only while they are displayed,
 * because metrics cost the node CPU time.
 */
export function followRates(): () => void {
  let before: Sample | undefined;
  history.value = [];
  return repeat(periodMs, async () => {
    const text = await request("/metrics")
      .then((response) => (response.ok ? response.text() : undefined))
      .catch(() => undefined);
    if (text === undefined) {
      before = undefined;
      history.value = [];
      return;
    }
    const sample = sampleOf(text, performance.now());
    if (before !== undefined)
      history.value = [...history.value, ratesBetween(before, sample)].slice(-historyMax);
    before = sample;
  });
}

/** Sends a GET request that bypasses the SDK, and notes whether the token is rejected. */
export async function request(path: string, timeoutMs = 5_000): Promise<Response> {
  const sent = token.peek();
  const response = await send(
    new Request(base + path, {
      headers: { ...authorization(), "keyhold-timeout-ms": String(timeoutMs / 2) },
      signal: AbortSignal.timeout(timeoutMs),
    }),
  );
  if (response.status === 401 && sent === token.peek()) needsSignIn.value = true;
  return response;
}

/**
 * This page on another member. Undefined if a proxy serves the page, because the members' own URLs
 * are then usually out of the browser's reach.
 */
export function pageOn(apiUrl: string): string | undefined {
  const own = [base, base.replace("//localhost", "//127.0.0.1")];
  const isDirect = nodes.value.some((node) => own.includes(node.apiUrl));
  return isDirect && !own.includes(apiUrl) ? `${apiUrl}/ui${location.hash}` : undefined;
}
