import { err, type Result } from "../../src/core/base/result.ts";
import type { Caller, WriteOptions } from "../../src/core/service/service.ts";
import type { Schemas } from "../contract/contract.ts";
import { keyOf } from "../contract/fields.ts";
import type { ValidationError } from "../contract/parameters.ts";
import { problemShape, storeChanged, validationProblem } from "../contract/problem.ts";
import { rejectionOf } from "../limits/admission.ts";
import { namedWriteOptionsOf, type RouteResult } from "../operations/handler.ts";
import { acquireAndWait, proclaim, release } from "../operations/locks.ts";
import type { WatchContext } from "./context.ts";

type Named = Omit<Schemas["LockReleaseMessage"], "leaseId" | "fence">;

/**
 * Handles one socket's lock messages with the functions of the REST routes. Each method resolves
 * with the reply. A wait needs no connection of its own, and gets one reply when it ends.
 */
export class LockMessages {
  readonly #caller: Caller;
  readonly #context: WatchContext;
  readonly #waits = new Set<AbortController>();

  constructor(caller: Caller, context: WatchContext) {
    this.#caller = caller;
    this.#context = context;
  }

  acquire(message: unknown): Promise<object> {
    const checked = this.#context.contract.schema("LockAcquireMessage")(message);
    return this.#handle("acquireLock", checked, (body, write, context) => {
      const wait = new AbortController();
      this.#waits.add(wait);
      const options = { write, signal: wait.signal };
      return acquireAndWait({ name: body.name, body }, options, context).finally(() =>
        this.#waits.delete(wait),
      );
    });
  }

  release(message: unknown): Promise<object> {
    const checked = this.#context.contract.schema("LockReleaseMessage")(message);
    return this.#handle("releaseLock", checked, release);
  }

  proclaim(message: unknown): Promise<object> {
    const checked = this.#context.contract.schema("LockProclaimMessage")(message);
    return this.#handle("proclaim", checked, proclaim);
  }

  /** Aborts the client's waits. Those with an idempotency key can be resumed for one TTL. */
  close(): void {
    for (const wait of this.#waits) wait.abort();
  }

  async #handle<Message extends Named>(
    operation: string,
    checked: Result<Message, ValidationError>,
    execute: (request: Message, write: WriteOptions, context: WatchContext) => Promise<RouteResult>,
  ): Promise<object> {
    const [caller, context] = [this.#caller, this.#context];
    const run = async (message: Message): Promise<RouteResult> => {
      const isShed = context.shedding.isShedding();
      const rejection = rejectionOf({ operation, caller, isShed }, context);
      if (rejection !== undefined) return err(await rejection);
      const current = context.service.position().storeId;
      const { name, storeId = current } = message;
      if (storeId !== current) return err(storeChanged(storeId, current));
      const named = keyOf(name, "body/name");
      const call = { caller, timeoutMs: context.limits.requestTimeoutMs, isPatient: false };
      return named.ok ? execute(message, namedWriteOptionsOf(message, call), context) : named;
    };
    const result = checked.ok ? await run(checked.value) : err(validationProblem(checked.error));
    return result.ok
      ? { ok: true, value: JSON.parse(String(result.value.body)) }
      : { ok: false, error: problemShape(result.error) };
  }
}
