/**
 * Encodes simulated clients' commands as REST requests, and decodes the responses. It uses only
 * what is on the wire: statuses, ETags, fencing tokens and error codes.
 */

import { problems } from "../../../openapi/generated/problems.ts";
import { assert } from "../../../src/core/base/assert.ts";
import type {
  CommandBody,
  CommandError,
  CommandResults,
  Precondition,
} from "../../../src/core/machine/command.ts";
import {
  type LeaseId,
  parseLeaseId,
  toFence,
  toRevision,
  toTicket,
} from "../../../src/core/machine/types.ts";
import type { StorePosition } from "../../../src/core/service/service.ts";
import type { ClientResult } from "./client-result.ts";

/** A request without its host. */
export type RestCall = {
  readonly method: string;
  readonly path: string;
  readonly headers: Record<string, string>;
  readonly body?: string | Uint8Array<ArrayBuffer>;
};

/** A response with its parsed body. */
export type RestResponse = {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Readonly<Record<string, unknown>>;
};

/**
 * A request's id, and the position that the client saw before its first attempt. Each is null if
 * absent.
 */
export type RequestIdentity = {
  readonly requestId: string | null;
  readonly since: StorePosition | null;
};

/** The idempotency headers. */
export function idempotencyHeaders(name: RequestIdentity): Record<string, string> {
  const named: Record<string, string> = {};
  if (name.requestId !== null) named["Idempotency-Key"] = name.requestId;
  if (name.since !== null)
    named["Keyhold-Request-Since"] = `${name.since.storeId}.${name.since.index}`;
  return named;
}

/** `holdMs` is the long-poll duration of an acquire. */
export function commandCall(body: CommandBody, name: RequestIdentity, holdMs: number): RestCall {
  const named = idempotencyHeaders(name);
  const json = (method: string, path: string, value: object): RestCall => ({
    method,
    path,
    headers: { ...named, "content-type": "application/json" },
    body: JSON.stringify(value),
  });
  const bare = (method: string, path: string, headers = named): RestCall => ({
    method,
    path,
    headers,
  });
  switch (body.kind) {
    case "configPut": {
      const lease = body.leaseId === null ? "" : `?lease=${body.leaseId}`;
      const headers = {
        ...named,
        ...preconditionHeaders(body.precondition),
        "content-type": body.contentType,
      };
      return {
        method: "PUT",
        path: `/v1/config/${body.key}${lease}`,
        headers,
        body: Uint8Array.from(body.value),
      };
    }
    case "configDelete":
      return bare("DELETE", `/v1/config/${body.key}`, {
        ...named,
        ...preconditionHeaders(body.precondition),
      });
    case "configAdd":
      return json("POST", `/v1/add/${body.key}`, { by: body.by, min: body.min, max: body.max });
    case "leaseGrant":
      return json("POST", "/v1/leases", { ttlMs: body.ttlMs, ...ownerOf(body.owner) });
    case "leaseRevoke":
      return bare("DELETE", `/v1/leases/${body.leaseId}`);
    case "leaseRenew":
      return bare("POST", `/v1/leases/${body.leaseIds[0]}/keepalive`);
    case "lockAcquire": {
      const lease =
        body.lease.kind === "own" ? { ttlMs: body.lease.ttlMs } : { leaseId: body.lease.leaseId };
      const path = `/v1/locks/${body.name}/acquire?holdMs=${Math.floor(holdMs)}`;
      return json("POST", path, { ...lease, waitMs: body.waitMs, ...ownerOf(body.owner) });
    }
    case "lockRelease":
      return json("POST", `/v1/locks/${body.name}/release`, {
        leaseId: body.leaseId,
        fence: body.fence,
      });
    case "lockCancel":
      return bare("DELETE", `/v1/locks/${body.name}/queue/${body.ticket}`);
    case "lockAsk":
      return json("POST", `/v1/locks/${body.name}/ask`, { by: body.by });
    case "lockBreak":
      return bare(
        "DELETE",
        `/v1/locks/${body.name}/holder${body.fence === undefined ? "" : `?fence=${body.fence}`}`,
      );
    default:
      throw new Error(`no route for ${body.kind}`);
  }
}

function ownerOf(owner: string | null): { readonly owner?: string } {
  return owner === null ? {} : { owner };
}

function preconditionHeaders(precondition: Precondition): Record<string, string> {
  switch (precondition.kind) {
    case "none":
      return {};
    case "absent":
      return { "If-None-Match": "*" };
    case "exists":
      return { "If-Match": "*" };
    case "modRevision":
      return { "If-Match": `"${precondition.revision}"` };
  }
}

/** Decodes a command's response. Throws if the response violates the API contract. */
export function decodeCommandResponse<Kind extends CommandBody["kind"]>(
  body: Extract<CommandBody, { readonly kind: Kind }>,
  requestId: string | null,
  answer: RestResponse,
): ClientResult<CommandResults[Kind]> {
  if (answer.status >= 200 && answer.status < 300)
    return { kind: "ok", value: writtenIn(body, answer) as CommandResults[Kind] };
  if (body.kind === "leaseRenew" && codeOf(answer) === "lease_not_found") {
    const value: CommandResults["leaseRenew"] = {
      renewals: [{ leaseId: leaseIdIn(answer.body["leaseId"]), ttlMs: null }],
    };
    return { kind: "ok", value: value as CommandResults[Kind] };
  }
  return decodeErrorResponse(requestId, answer);
}

function writtenIn(
  body: CommandBody,
  { headers, status, body: fields }: RestResponse,
): CommandResults[keyof CommandResults] {
  const revision = () => toRevision(numberIn(fields["revision"]));
  switch (body.kind) {
    case "configPut":
    case "configAdd": {
      const created = status === 201;
      assert(fields["created"] === created, `created is ${fields["created"]} under ${status}`);
      const modRevision = taggedRevision(headers);
      assert(
        modRevision === fields["modRevision"],
        `the ETag names ${modRevision}, the body ${fields["modRevision"]}`,
      );
      const createRevision = toRevision(numberIn(fields["createRevision"]));
      const written = {
        created,
        version: numberIn(fields["version"]),
        createRevision,
        modRevision,
      };
      return body.kind === "configAdd" ? { ...written, value: numberIn(fields["value"]) } : written;
    }
    case "leaseGrant":
      return {
        leaseId: leaseIdIn(fields["leaseId"]),
        ttlMs: numberIn(fields["ttlMs"]),
        revision: revision(),
      };
    case "leaseRenew":
      return {
        renewals: [{ leaseId: leaseIdIn(fields["leaseId"]), ttlMs: numberIn(fields["ttlMs"]) }],
      };
    case "lockAcquire": {
      const leaseId = leaseIdIn(fields["leaseId"]);
      const ttlMs = numberIn(fields["ttlMs"]);
      if (status === 202) {
        const position = numberIn(fields["position"]);
        return {
          kind: "queued",
          ticket: toTicket(numberIn(fields["ticket"])),
          position,
          leaseId,
          ttlMs,
        };
      }
      const ticket = fields["ticket"] === null ? null : toTicket(numberIn(fields["ticket"]));
      return { kind: "granted", fence: toFence(numberIn(fields["fence"])), leaseId, ttlMs, ticket };
    }
    case "lockBreak":
      return { revision: revision(), fence: toFence(numberIn(fields["fence"])) };
    case "lockAsk":
      return {
        revision: revision(),
        fences: (fields["fences"] as readonly unknown[]).map((fence) => toFence(numberIn(fence))),
      };
    case "configDelete":
    case "leaseRevoke":
    case "lockRelease":
    case "lockCancel":
      return { revision: revision() };
    default:
      throw new Error(`no route for ${body.kind}`);
  }
}

/** Classifies an error response: no effect, unknown outcome, or rejected. */
export function decodeErrorResponse(
  requestId: string | null,
  answer: RestResponse,
): ClientResult<never> {
  const code = codeOf(answer);
  if (code === "outcome_unknown") return { kind: "unknown" };
  if (nothingDone.has(code)) return { kind: "notDone" };
  const refusal = refusalOf(code, requestId, answer.body);
  // The wire form rounds a lock's remaining time to whole milliseconds.
  return code === "lock_held"
    ? { kind: "refused", refusal, isRounded: true }
    : { kind: "refused", refusal };
}

const nothingDone: ReadonlySet<string> = new Set([
  ...[
    "no_leader",
    "overloaded",
    "shutting_down",
    "upgrade_in_progress",
    "recovering",
    "forward_loop",
  ],
  ...["revision_not_reached", "compacted", "future_revision"],
]);

function refusalOf(
  code: string,
  requestId: string | null,
  fields: RestResponse["body"],
): CommandError {
  switch (code) {
    case "revision_mismatch":
      return {
        kind: "revisionMismatch",
        actual: fields["actual"] === null ? null : toRevision(numberIn(fields["actual"])),
      };
    case "key_not_found":
      return { kind: "keyNotFound" };
    case "out_of_range":
      return {
        kind: "outOfRange",
        value: numberIn(fields["value"]),
        min: numberIn(fields["min"]),
        max: numberIn(fields["max"]),
      };
    case "lease_not_found":
      return { kind: "leaseNotFound", leaseId: leaseIdIn(fields["leaseId"]) };
    case "lock_held": {
      const holder = fields["holder"] as {
        readonly fence: number;
        readonly leaseId: string;
        readonly owner: string | null;
      };
      const held = {
        fence: toFence(holder.fence),
        leaseId: leaseIdIn(holder.leaseId),
        ticket: null,
        owner: holder.owner,
      };
      const [remainingMs, queueLength] = [
        numberIn(fields["remainingMs"]),
        numberIn(fields["queueLength"]),
      ];
      return {
        kind: "lockHeld",
        holder: { ...held, grantedAtWallMs: 0 },
        remainingMs,
        queueLength,
      };
    }
    case "already_held":
      return { kind: "alreadyHeld", leaseId: leaseIdIn(fields["leaseId"]) };
    case "wait_timeout":
      return { kind: "waitTimeout", ticket: toTicket(numberIn(fields["ticket"])) };
    case "lease_gone":
      return { kind: "leaseGone", leaseId: leaseIdIn(fields["leaseId"]) };
    case "wait_cancelled":
      return { kind: "waitCancelled", ticket: toTicket(numberIn(fields["ticket"])) };
    case "not_holder":
      return {
        kind: "notHolder",
        fence: fields["holderFence"] === null ? null : toFence(numberIn(fields["holderFence"])),
      };
    case "ticket_not_found":
      return { kind: "ticketNotFound", ticket: toTicket(numberIn(fields["ticket"])) };
    case "request_mismatch":
      return { kind: "requestMismatch", requestId: requestId ?? "" };
    case "limit_reached": {
      // The API contract types the limit's name as a string.
      const limit = String(fields["limit"]) as Extract<
        CommandError,
        { readonly kind: "limitReached" }
      >["limit"];
      return { kind: "limitReached", limit, max: numberIn(fields["max"]) };
    }
    case "quota_exceeded":
      return {
        kind: "quotaExceeded",
        used: numberIn(fields["used"]),
        limit: numberIn(fields["limit"]),
      };
    default:
      throw new Error(`a client was answered ${JSON.stringify(fields)}`);
  }
}

/** An error response's code. Asserts that the status and content type match it. */
export function codeOf({ status, headers, body }: RestResponse): string {
  const code = String(body["code"]);
  const known: Readonly<Record<string, { readonly status: number }>> = problems;
  assert(known[code]?.status === status, `${code} came with status ${status}`);
  assert(
    headers.get("content-type") === "application/problem+json",
    `a problem of type ${headers.get("content-type")}`,
  );
  return code;
}

/** The revision in the ETag. */
export function taggedRevision(headers: Headers): ReturnType<typeof toRevision> {
  const tag = /^"(\d+)"$/.exec(headers.get("etag") ?? "");
  return toRevision(numberIn(Number(tag?.[1])));
}

/** The responding node's position, or null if it is not in a cluster yet. */
export function positionIn(
  headers: Headers,
): { readonly storeId: string; readonly index: number; readonly revision: number } | null {
  const text = headers.get("keyhold-position") ?? "";
  const dot = text.lastIndexOf(".");
  if (dot <= 0) return null;
  return {
    storeId: text.slice(0, dot),
    index: Number(text.slice(dot + 1)),
    revision: Number(headers.get("keyhold-revision")),
  };
}

function numberIn(value: unknown): number {
  assert(typeof value === "number" && Number.isFinite(value), `${String(value)} is no number`);
  return value;
}

function leaseIdIn(value: unknown): LeaseId {
  const leaseId = parseLeaseId(String(value));
  assert(leaseId !== undefined && leaseId !== null, `${String(value)} is no lease id`);
  return leaseId;
}
