import { assert } from "../../../src/core/base/assert.ts";
import type { CommandBody, CommandResults } from "../../../src/core/machine/command.ts";
import type { ConfigEntry } from "../../../src/core/machine/query.ts";
import { type LeaseId, parseLeaseId, type Revision } from "../../../src/core/machine/types.ts";
import type { Report } from "../checks/finding.ts";
import { messageOf } from "../world/node-world.ts";
import type { RandomStream } from "../world/random.ts";
import type { Scheduler } from "../world/scheduler.ts";
import type { SimNode } from "../world/sim-node.ts";
import type { ClientResult } from "./client-result.ts";
import {
  codeOf,
  commandCall,
  decodeCommandResponse,
  decodeErrorResponse,
  positionIn,
  type RequestIdentity,
  type RestCall,
  type RestResponse,
  taggedRevision,
} from "./rest-codec.ts";

type World = {
  readonly scheduler: Scheduler;
  readonly random: RandomStream;
  readonly report: Report;
  /** Called with the node's position from each response. */
  readonly onPosition: (position: { readonly storeId: string; readonly index: number }) => void;
};

type Reply<Value> = (answer: ClientResult<Value>) => void;

/** Whether a read is served locally, and its minimum revision. */
export type RestRead = { readonly stale: boolean; readonly minRevision: Revision | null };
/** The entry, or null if the key does not exist, and the node's revision. */
export type RestValue = {
  readonly entry: Pick<ConfigEntry, "record"> | null;
  readonly revision: number;
};

/** The share of renewals that use a socket, and the range of that socket's lifetime. */
const socketShare = 0.5;
const socketMs = [10, 20_000] as const;

/**
 * Sends simulated clients' calls through a node's API: REST for everything, and Socket.IO for some
 * renewals. A response that violates the API contract is a finding.
 */
export class RestPort {
  readonly counts = { restCalls: 0, socketRenewals: 0, lockNotices: 0 };
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  /** Sends a command. Calls `reply` once, or never if the process crashes first. */
  execute<Kind extends CommandBody["kind"]>(
    node: SimNode,
    body: Extract<CommandBody, { readonly kind: Kind }>,
    options: RequestIdentity & { readonly holdMs: number; readonly signal: AbortSignal | null },
    reply: Reply<CommandResults[Kind]>,
  ): void {
    const renewal: CommandBody = body;
    if (renewal.kind === "leaseRenew" && this.#world.random.chance(socketShare)) {
      // `Kind` is "leaseRenew" here.
      this.#renew(node, renewal.leaseIds, reply as unknown as Reply<CommandResults["leaseRenew"]>);
      return;
    }
    const { requestId, signal } = options;
    this.#fetch(
      node,
      commandCall(body, options, options.holdMs),
      { signal, unanswered: () => reply({ kind: "unknown" }) },
      (response) => reply(decodeCommandResponse<Kind>(body, requestId, response)),
    );
  }

  /**
   * Sends any request. Replies with the whole response, even for an error, unless the error is
   * retryable.
   */
  request(node: SimNode, call: RestCall, reply: Reply<RestResponse>): void {
    this.#fetch(
      node,
      call,
      { signal: null, unanswered: () => reply({ kind: "unknown" }) },
      (response) => {
        if (call.path.startsWith("/v3/")) return reply({ kind: "ok", value: response });
        // A retry consists of the same commands as the first attempt, whatever was written in
        // between.
        assert(
          response.status < 400 ||
            !["invalid_request", "request_mismatch"].includes(codeOf(response)),
          JSON.stringify(response.body),
        );
        reply(
          response.status < 500 || response.status === 507
            ? { kind: "ok", value: response }
            : decodeErrorResponse(null, response),
        );
      },
    );
  }

  /** Renews a lease of a specific store. Replies with the error code, or null on success. */
  renewIn(storeId: string, node: SimNode, leaseId: LeaseId, reply: Reply<string | null>): void {
    const call = {
      method: "POST",
      path: `/v1/leases/${leaseId}/keepalive`,
      headers: { "Keyhold-Store": storeId },
    };
    this.#fetch(
      node,
      call,
      { signal: null, unanswered: () => reply({ kind: "unknown" }) },
      (response) => reply({ kind: "ok", value: response.status === 200 ? null : codeOf(response) }),
    );
  }

  /** Reads one key. `revision` is the node's revision when it responded. */
  get(node: SimNode, key: string, { stale, minRevision }: RestRead, reply: Reply<RestValue>): void {
    const query = new URLSearchParams();
    if (stale) query.set("consistency", "stale");
    if (minRevision !== null) query.set("minRevision", String(minRevision));
    const call = { method: "GET", path: `/v1/config/${key}?${query}`, headers: {} };
    this.#fetch(
      node,
      call,
      { signal: null, unanswered: () => reply({ kind: "unknown" }) },
      (response) => {
        const revision = positionIn(response.headers)?.revision ?? 0;
        if (response.status === 200) {
          const { value } = response.body;
          assert(
            typeof value === "string" && response.body["key"] === key,
            `${key} was read as ${JSON.stringify(response.body)}`,
          );
          const modRevision = taggedRevision(response.headers);
          assert(
            modRevision === response.body["modRevision"],
            `the ETag names ${modRevision}, the body ${response.body["modRevision"]}`,
          );
          const record = {
            value: new TextEncoder().encode(value),
            modRevision,
          } as ConfigEntry["record"];
          reply({ kind: "ok", value: { entry: { record }, revision } });
        } else if (codeOf(response) === "key_not_found")
          reply({ kind: "ok", value: { entry: null, revision } });
        else {
          const answer = decodeErrorResponse(null, response);
          assert(
            answer.kind === "notDone" || answer.kind === "unknown",
            `a read was answered ${JSON.stringify(response.body)}`,
          );
          reply({ kind: "notDone" });
        }
      },
    );
  }

  #fetch(
    node: SimNode,
    { path, ...call }: RestCall,
    {
      signal,
      unanswered,
    }: { readonly signal: AbortSignal | null; readonly unanswered: () => void },
    done: (answer: RestResponse) => void,
  ): void {
    const { process, id } = node;
    if (process === null) return;
    this.counts.restCalls++;
    const request = new Request(`http://${id}:2${path}`, { ...call, signal });
    const read = async (): Promise<RestResponse | null> => {
      try {
        const response = await process.api.fetch(request);
        const text = await response.text();
        return {
          status: response.status,
          headers: response.headers,
          body: bodyOf(text, response.headers),
        };
      } catch {
        return null;
      }
    };
    void read().then((answer) => {
      if (answer === null) {
        if (process.alive && signal?.aborted !== true) unanswered();
        return;
      }
      this.#decode(`${id} to ${call.method} ${path}`, () => {
        const position = positionIn(answer.headers);
        if (position !== null) this.#world.onPosition(position);
        done(answer);
      });
    });
  }

  #renew(
    node: SimNode,
    leaseIds: readonly LeaseId[],
    reply: Reply<CommandResults["leaseRenew"]>,
  ): void {
    const { process, id } = node;
    const { scheduler, random } = this.#world;
    if (process === null) return;
    this.counts.socketRenewals++;
    const socket = process.api.connect({ delayMs: () => random.exponential(1) });
    scheduler.after(random.magnitude(...socketMs), () => socket.close());
    for (const event of ["lock:granted", "lock:asked", "lock:lost"])
      socket.on(event, (payload) =>
        this.#decode(`${id} with ${event}`, () => {
          this.counts.lockNotices++;
          const { leaseId } = payload as { readonly leaseId: LeaseId };
          assert(
            leaseIds.includes(leaseId),
            `a keeper of ${leaseIds.join()} was told about ${leaseId}`,
          );
        }),
      );
    socket.emit("lease:keepalive", { leaseIds }, (payload) =>
      this.#decode(`${id} to lease:keepalive`, () => {
        const ack = payload as {
          readonly ok: boolean;
          readonly renewals?: CommandResults["leaseRenew"]["renewals"];
          readonly error?: object;
        };
        if (!ack.ok) {
          const body = { ...ack.error } as RestResponse["body"];
          const headers = new Headers({ "content-type": "application/problem+json" });
          reply(decodeErrorResponse(null, { status: Number(body["status"]), headers, body }));
          return;
        }
        const renewals = ack.renewals ?? [];
        const renewed = renewals.map(({ leaseId }) => parseLeaseId(leaseId));
        assert(
          renewed.join() === leaseIds.join(),
          `${leaseIds.join()} were renewed as ${renewed.join()}`,
        );
        reply({ kind: "ok", value: { renewals } });
      }),
    );
  }

  /** Runs `read`, which decodes a response, and reports an exception as a finding. */
  #decode(who: string, read: () => void): void {
    try {
      read();
    } catch (error) {
      this.#world.report("what the wire says", `${who}: ${messageOf(error)}`);
    }
  }
}

/** Parses a body. For NDJSON, returns the last line's fields, with the other lines as `lines`. */
function bodyOf(text: string, headers: Headers): RestResponse["body"] {
  if (headers.get("content-type") !== "application/x-ndjson")
    return text === "" ? {} : JSON.parse(text);
  const lines = text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  return { ...lines.pop(), lines };
}
