/**
 * This file is the lease part of the client: leases must be renewed; keys and locks are tied to them.
 */
import type * as wire from "../generated/types.ts";
import { openOperation } from "./batches.ts";
import type { ClientError, ProblemOf } from "./errors.ts";
import { type CallOptions, present, type ReadOptions, type WriteOptions } from "./options.ts";
import { ok, type Result } from "./result.ts";
import type { Reply, Transport } from "./transport.ts";

/** Options of `leases.grant`. */
export type GrantOptions = WriteOptions & {
  /** Milliseconds, 500 to 86,400,000: the lease ends so long after its last renewal. */
  readonly ttlMs: number;
  /** Who holds it, for people who inspect it; at most 256 bytes. */
  readonly owner?: string;
};
/** Which page of a list to read: `limit` items (default 100) after `cursor`. */
export type PageOptions = ReadOptions & { readonly limit?: number; readonly cursor?: string };

type KeepAliveError = ProblemOf<"keepAliveLease"> | ClientError;

/**
 * Leases, to which keys and locks can be tied. A lease is not renewed by itself.
 */
export type LeaseClient = {
  /**
   * Grants a lease of `ttlMs`, which counts from before the answer. `limit_reached` when the store has as many as it can have.
   *
   * @example
   * ```ts
   * const lease = await client.leases.grant({ ttlMs: 10_000, owner: "worker-1" });
   * // Deleted when the lease ends.
   * if (lease.ok) await client.config.put("workers/1", { up: true }, { leaseId: lease.value.leaseId });
   * ```
   */
  readonly grant: (options: GrantOptions) => Promise<Result<wire.LeaseGranted, ProblemOf<"grantLease"> | ClientError>>;
  /**
   * Restarts the TTL, from a moment after this call began. An ended lease is `lease_not_found`, and does not come back.
   *
   * @example
   * ```ts
   * const renewed = await client.leases.keepAlive("l44");
   * if (!renewed.ok && renewed.error.code === "lease_not_found") console.log("too late");
   * ```
   */
  readonly keepAlive: (leaseId: string, options?: CallOptions) => Promise<Result<wire.LeaseRenewed, KeepAliveError>>;
  /**
   * Ends the lease with its keys, holds and waits. `lease_not_found` when it has ended already.
   *
   * @example
   * ```ts
   * await client.leases.revoke("l44");
   * ```
   */
  readonly revoke: (
    leaseId: string,
    options?: WriteOptions,
  ) => Promise<Result<wire.LeaseRevoked, ProblemOf<"revokeLease"> | ClientError>>;
  /**
   * A lease with what is tied to it, and how many milliseconds it has left.
   *
   * @example
   * ```ts
   * const lease = await client.leases.get("l44");
   * if (lease.ok) console.log(lease.value.owner, lease.value.remainingMs);
   * ```
   */
  readonly get: (leaseId: string, options?: ReadOptions) => Promise<Result<wire.Lease, ProblemOf<"getLease"> | ClientError>>;
  /**
   * One page of the leases, or of those with one `owner`, in the order of their ids; `pagesOf` reads them all, each page at its own revision.
   *
   * @example
   * ```ts
   * const page = await client.leases.list({ limit: 10 });
   * if (page.ok) console.log(page.value.items.length);
   * ```
   */
  readonly list: (
    options?: PageOptions & { readonly owner?: string },
  ) => Promise<Result<wire.LeasePage, ProblemOf<"listLeases"> | ClientError>>;
};

/** Makes the lease part of a client. */
export function createLeaseClient(transport: Transport): LeaseClient {
  const { rest } = transport;
  return {
    grant: async ({ ttlMs, owner, ...options }) => {
      const reply = await transport.call({
        operation: "grantLease",
        send: (target) => rest.POST("/v1/leases", { ...target, body: { ttlMs, ...present({ owner }) } }),
        together: openOperation({ operation: "grantLease", ttlMs, ...present({ owner }) }),
        mutates: true,
        name: transport.nameRequest(options),
        timeoutMs: options.timeoutMs,
        signal: options.signal,
      });
      return reply.ok ? ok(reply.value.data) : reply;
    },
    keepAlive: async (leaseId, options = {}) => {
      const reply = await renewLease(transport, leaseId, options);
      return reply.ok ? ok(reply.value.data) : reply;
    },
    revoke: async (leaseId, options = {}) => {
      const reply = await transport.call({
        operation: "revokeLease",
        send: (target) => rest.DELETE("/v1/leases/{id}", { ...target, params: { path: { id: leaseId } } }),
        together: openOperation({ operation: "revokeLease", leaseId }),
        mutates: true,
        name: transport.nameRequest(options),
        timeoutMs: options.timeoutMs,
        signal: options.signal,
      });
      return reply.ok ? ok(reply.value.data) : reply;
    },
    get: async (leaseId, options = {}) => {
      const { timeoutMs, signal, ...query } = options;
      const reply = await transport.call({
        operation: "getLease",
        send: (target) => rest.GET("/v1/leases/{id}", { ...target, params: { path: { id: leaseId }, query: present(query) } }),
        mutates: false,
        timeoutMs,
        signal,
      });
      return reply.ok ? ok(reply.value.data) : reply;
    },
    list: async (options = {}) => {
      const { timeoutMs, signal, ...query } = options;
      const reply = await transport.call({
        operation: "listLeases",
        send: (target) => rest.GET("/v1/leases", { ...target, params: { query: present(query) } }),
        mutates: false,
        timeoutMs,
        signal,
      });
      return reply.ok ? ok(reply.value.data) : reply;
    },
  };
}

/** Renews, and returns when the acknowledged attempt was sent: the TTL counts from that moment or a later one. */
export function renewLease(
  transport: Transport,
  leaseId: string,
  options: CallOptions & { readonly attemptTimeoutMs?: number; readonly storeId?: string },
): Promise<Result<Reply<wire.LeaseRenewed>, KeepAliveError>> {
  return transport.call({
    operation: "keepAliveLease",
    send: (target) => transport.rest.POST("/v1/leases/{id}/keepalive", { ...target, params: { path: { id: leaseId } } }),
    together: openOperation({ operation: "keepAliveLease", leaseId }),
    lane: "renewal",
    mutates: true,
    timeoutMs: options.timeoutMs,
    attemptTimeoutMs: options.attemptTimeoutMs,
    signal: options.signal,
    storeId: options.storeId,
  });
}
