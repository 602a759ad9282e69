/** What a method of the client hands to the transport, and what it gets back. */
import type { operations } from "../../generated/types.ts";
import type { Moment } from "../environment.ts";
import type { ClientError, ProblemOf } from "../errors.ts";
import type { Result } from "../result.ts";
import type { EncodedOperation, Fetched, LaneName, Notifier } from "./batches.ts";
import type { Cancellation } from "./cancellation.ts";
import type { IdempotencyKey } from "./idempotency.ts";

/** The request options of one attempt, to be spread into the `rest` call. */
export type Target = {
  readonly baseUrl: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly cancellation: Cancellation;
  /** Called once the request is encoded and on its way. From then on, it may take effect. */
  readonly onSend?: (() => void) | undefined;
};

/** The JSON that an operation documents for its 2xx responses. */
export type ResponseOf<Operation extends keyof operations> = {
  [Status in keyof operations[Operation]["responses"]]: Status extends 200 | 201 | 202
    ? operations[Operation]["responses"][Status] extends {
        readonly content: { readonly "application/json": infer Body };
      }
      ? Body
      : never
    : never;
}[keyof operations[Operation]["responses"]];

/** One call, from its first attempt to its result. */
export type Call<Operation extends keyof operations> = {
  /** Determines the response and error types. `send` must request this operation. */
  readonly operation: Operation;
  /** The lock, key or job that the call is about, for hooks. */
  readonly name?: string | undefined;
  /** `holdMs` is `longPollMs`, or 0 if the client has too many long polls over REST. */
  readonly send: (target: Target, holdMs: number) => Promise<Fetched>;
  /** The same request for a socket or a batch, or undefined if it needs a request of its own. */
  readonly batched?: EncodedOperation | undefined;
  readonly lane?: LaneName | undefined;
  /** A request of a waiter that has its queue position, and may already have the lock. */
  readonly isWaiter?: boolean | undefined;
  /** The part of `timeoutMs` that a new acquire may spend in its lock's queue. */
  readonly waitMs?: number | undefined;
  /** Whether an attempt without a response may have changed something. */
  readonly mutates: boolean;
  readonly idempotencyKey?: IdempotencyKey;
  /**
   * The store that issued the call's fencing token or lease. Any other store returns
   * `store_changed`.
   */
  readonly storeId?: string | undefined;
  readonly timeoutMs?: number | undefined;
  /** The timeout of one attempt, not counting `longPollMs`. */
  readonly attemptTimeoutMs?: number | undefined;
  /** How long the node was asked to delay its response. */
  readonly longPollMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** Called after each attempt without a final response. */
  readonly failed?: (endpoint: string, detail: string) => void;
  /** Called if a link will send notices about the call's lease or job. */
  readonly onNotifier?: ((notifier: Notifier) => void) | undefined;
  /** Use only this endpoint. */
  readonly endpoint?: string | undefined;
  /**
   * True for a mutation that has no idempotency key and is not idempotent. It is not retried after
   * an unknown outcome.
   */
  readonly isUnsafeToRetry?: boolean;
  /**
   * True for a call that gives up a lock or a queue position. It may continue for two seconds after
   * the client is closed.
   */
  readonly isCleanup?: boolean;
  /** For an acquire or a wait, the `closed` of its scope. Other calls last through a shutdown. */
  readonly closed?: AbortSignal | undefined;
  /** The longest delay before a retry. */
  readonly pauseMsMax?: number;
  /**
   * If an attempt has no response after `afterMs`, its endpoint counts as silent and `onSlow` may
   * start another call. The attempt continues, and is the last one of this call.
   */
  readonly hedge?: { readonly afterMs: number; readonly onSlow: () => void };
};

export type AnyCall = Call<keyof operations>;

/** A response, with the send times of the first attempt and of the successful one. */
export type Reply<Data> = {
  readonly data: Data;
  readonly firstSentAt: Moment;
  readonly sentAt: Moment;
};

export type CallOutcome<Operation extends keyof operations> = Result<
  Reply<ResponseOf<Operation>>,
  ProblemOf<Operation> | ClientError
>;
