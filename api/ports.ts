// The API's interface to the outside world, apart from the service. Production and the simulator
// each implement all of it.

import type { BackupStatus } from "../openapi/generated/types.ts";
import type { Result } from "../src/core/base/result.ts";
import type { Scheduler } from "../src/core/flow/scheduler.ts";
import type { Proof, ServiceError } from "../src/core/service/service.ts";

export type BackupPort = {
  /** Undefined if no backups are scheduled. */
  status(): Promise<BackupStatus | undefined>;
  /**
   * A full snapshot with everything that the node has applied. Reading `text` may throw. `close` is
   * idempotent.
   */
  openSnapshot(): Promise<{ readonly text: Iterable<string>; readonly close: () => void }>;
};

export type ApiPorts = {
  /** Absent if the node has no storage of its own, as in the simulator. */
  readonly backups?: BackupPort;
  readonly clock: {
    /** Monotonic time in milliseconds, from an arbitrary origin. */
    monotonicMs(): number;
    /** Unix time in milliseconds. */
    wallTimeMs(): number;
  };
  readonly eventLoop: {
    /** Runs `task` in a later event-loop iteration, after pending I/O and timers. */
    soon(task: () => void): void;
  };
  /** The same instance that the service uses. */
  readonly scheduler: Scheduler;
  readonly timers: {
    /** Runs `run` once, after `delayMs` (>= 0). Returns a function that cancels it. */
    after(delayMs: number, run: () => void): () => void;
    /** Runs `run` every `periodMs` (> 0). Returns a function that stops it. */
    every(periodMs: number, run: () => void): () => void;
  };
  /** A new UUID (version 4). */
  readonly newId: () => string;
  /** 256 cryptographically random bits as base64url, for a token. */
  readonly newSecret: () => string;
  readonly callNode: CallNode;
  /** Absent if no identity provider is configured. */
  readonly verifyJwt?: VerifyJwt | undefined;
  /** Absent without single sign-on. */
  readonly signOn?: SignOnPort | undefined;
};

/** The identity provider's side of single sign-on. An error is the reason. Neither call rejects. */
export type SignOnPort = {
  settings(): Promise<Result<object, string>>;
  /**
   * Posts `form` to the provider. Requests in flight are limited for each `source`. The status is
   * 200 or 400, and the body is JSON.
   */
  relay(
    endpoint: "token" | "revocation",
    form: URLSearchParams,
    source: string,
  ): Promise<Result<{ readonly status: number; readonly body: string }, string>>;
};

/** Verifies a JWT. Pending verifications are queued fairly by `source`. Never rejects. */
export type VerifyJwt = (token: string, source: string) => Promise<Result<JwtProof, ServiceError>>;

export type JwtProof = Extract<Proof, { jwtPrincipal: string }> & {
  /** Why groups are missing, as a sentence. */
  readonly groupsNote?: string;
};

/** A request to the API of another node. */
export type NodeCall = {
  /** The base URL, without a trailing slash. */
  readonly url: string;
  readonly method: string;
  /** Includes the query string. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly bytes: Uint8Array;
  readonly timeoutMs: number;
  /** Restarts the timeout after the TCP and TLS handshakes. By default it limits the whole call. */
  readonly isTimeoutPerRoundTrip?: boolean;
};

/** `headers` is a flat list of names and values. */
export type NodeResponse = {
  readonly status: number;
  readonly headers: readonly string[];
  readonly body: string;
};

/**
 * No response arrived. If `wasSent` is false, no byte was sent, so the request certainly did not
 * run.
 */
export type NodeCallError = { readonly wasSent: boolean };

/**
 * Calls another node. Settles within `timeoutMs`, follows no redirects, and fails if the response
 * is too large.
 */
export type CallNode = (call: NodeCall) => Promise<Result<NodeResponse, NodeCallError>>;
