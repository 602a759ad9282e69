import type { CommandBody, CommandResults } from "../../../src/core/machine/command.ts";
import type { Fence, LeaseId } from "../../../src/core/machine/types.ts";
import { rateErrorMax } from "../world/clock-model.ts";
import type { RandomStream } from "../world/random.ts";
import { sendFenced } from "./fenced-resources.ts";
import type { Client, Workload } from "./workload.ts";

type Hold = {
  readonly name: string;
  readonly fence: Fence;
  readonly leaseId: LeaseId;
  readonly ttlMs: number;
  untilMs: number;
  endsAtMs: number;
  over: boolean;
};

/** Longer than any run. */
const longWaitMs = 3_600_000;

/**
 * One client's lock workload. It acquires a lock, renews its lease and writes to the fenced
 * resource. Then it releases the lock, abandons it, or writes again long after the hold has ended.
 */
export class LockClient {
  readonly #client: Client;
  readonly #workload: Workload;

  constructor(client: Client, workload: Workload) {
    this.#client = client;
    this.#workload = workload;
  }

  /** Acquires, uses and releases a lock. Calls `done` when the client is idle again. */
  cycle(random: RandomStream, done: () => void): void {
    const { port, options, records } = this.#workload;
    const client = this.#client;
    const name = `l${random.integer(0, options.locks - 1)}`;
    const ttlMs = Math.round(random.magnitude(500, 5000));
    const patienceMs = Math.round(random.magnitude(100, 10_000));
    // Many clients request a wait that is much longer than their own lifetime.
    const waitMs = random.chance(0.3) ? 0 : random.chance(0.4) ? longWaitMs : patienceMs;
    const body: CommandBody = {
      kind: "lockAcquire",
      name,
      lease: { kind: "own", ttlMs },
      waitMs,
      owner: `c${client.number}`,
      limit: 1,
    };
    const requestId = client.nextRequestId();
    const sentAtMs = port.nowMs;
    client.send<CommandResults["lockAcquire"]>(
      (call, reply) => port.acquire(body, call, reply),
      { random, requestId, timeoutMs: Math.min(waitMs, patienceMs) + random.magnitude(50, 2000) },
      (answer) => {
        client.recordResult(requestId, answer);
        if (answer.kind !== "ok" || answer.value.kind !== "granted") return done();
        const { fence, leaseId, ticket } = answer.value;
        const receivedAtMs = port.nowMs;
        records.locks.push({
          kind: "granted",
          client: client.number,
          name,
          fence,
          leaseId,
          ttlMs,
          sentAtMs,
          receivedAtMs,
          waited: ticket !== null,
        });
        const hold: Hold = {
          name,
          fence,
          leaseId,
          ttlMs,
          // A queued hold started at a time that the client does not know, so it counts from its
          // first renewal.
          untilMs: ticket === null ? sentAtMs + ttlMs / (1 + rateErrorMax) : receivedAtMs,
          endsAtMs: receivedAtMs + random.exponential(1.5 * ttlMs),
          over: false,
        };
        this.#keepAlive(hold, random);
        this.#use(hold, random, done);
      },
    );
  }

  /**
   * Grants a lease and attaches a key and a lock to it. Then it ends the lease, the lock, or
   * neither.
   */
  leaseCycle(random: RandomStream, done: () => void): void {
    const { port, options } = this.#workload;
    const client = this.#client;
    const timeoutMs = random.magnitude(100, 2000);
    const step = <Kind extends CommandBody["kind"]>(
      body: Extract<CommandBody, { readonly kind: Kind }>,
      then: (value: CommandResults[Kind]) => void,
    ): void => {
      const requestId = client.nextRequestId();
      client.send<CommandResults[Kind]>(
        (call, reply) => port.execute<Kind>(body, call, reply),
        { random, requestId, timeoutMs },
        (answer) => {
          client.recordResult(requestId, answer);
          if (answer.kind === "ok") then(answer.value);
          else done();
        },
      );
    };
    const number = random.integer(0, options.locks - 1);
    const value = new TextEncoder().encode(client.nextRequestId());
    step<"leaseGrant">(
      { kind: "leaseGrant", ttlMs: Math.round(random.magnitude(500, 5000)), owner: null },
      ({ leaseId }) => {
        const put = {
          key: `bound${number}`,
          value,
          contentType: "text/plain",
          precondition: { kind: "none" },
          leaseId,
          author: "sim",
          comment: null,
        } as const;
        step<"configPut">({ kind: "configPut", ...put }, () => {
          const acquire = {
            name: `m${number}`,
            lease: { kind: "existing", leaseId },
            waitMs: random.pick([0, 1000]),
            owner: null,
            limit: 1,
          } as const;
          step<"lockAcquire">({ kind: "lockAcquire", ...acquire }, (acquired) => {
            const draw = random.fraction();
            if (acquired.kind === "queued" && draw < 0.5)
              step<"lockCancel">(
                { kind: "lockCancel", name: acquire.name, ticket: acquired.ticket },
                done,
              );
            else if (draw < 0.3) step<"leaseRevoke">({ kind: "leaseRevoke", leaseId }, done);
            else if (draw < 0.6) step<"lockBreak">({ kind: "lockBreak", name: acquire.name }, done);
            else if (draw < 0.7)
              step<"lockAsk">(
                { kind: "lockAsk", name: acquire.name, by: "sim", reason: null },
                done,
              );
            else done();
          });
        });
      },
    );
  }

  /**
   * Renews every third of the TTL until the hold ends. Sometimes the client sleeps through a
   * deadline.
   */
  #keepAlive(hold: Hold, random: RandomStream): void {
    const { port, records } = this.#workload;
    const sentAtMs = port.nowMs;
    if (hold.over) return;
    const again = (): void => {
      const sleepMs = random.chance(0.05) ? hold.ttlMs * random.between(1, 3) : hold.ttlMs / 3;
      port.after(sleepMs, () => this.#keepAlive(hold, random));
    };
    this.#client.send<CommandResults["leaseRenew"]>(
      (call, reply) =>
        port.execute<"leaseRenew">({ kind: "leaseRenew", leaseIds: [hold.leaseId] }, call, reply),
      { random, requestId: null, timeoutMs: hold.ttlMs / 3 },
      (answer) => {
        if (answer.kind !== "ok") return again();
        const ttlMs = answer.value.renewals[0]?.ttlMs ?? null;
        if (ttlMs === null) {
          hold.over = true;
          return;
        }
        const receivedAtMs = port.nowMs;
        records.locks.push({
          kind: "renewed",
          leaseId: hold.leaseId,
          ttlMs,
          sentAtMs,
          receivedAtMs,
        });
        hold.untilMs = Math.max(hold.untilMs, sentAtMs + ttlMs / (1 + rateErrorMax));
        again();
      },
    );
  }

  /** Writes to the resource at random intervals, then usually releases the lock. */
  #use(hold: Hold, random: RandomStream, done: () => void): void {
    const { port } = this.#workload;
    // A careful client stops at its own deadline. A careless one relies on the fencing token.
    const careless = random.chance(0.3);
    const next = (): void => {
      if (hold.over || port.nowMs >= hold.endsAtMs) {
        if (random.chance(0.7)) this.#release(hold, random, done);
        else {
          hold.over = true;
          done();
        }
        return;
      }
      if (careless || port.nowMs < hold.untilMs) this.#writeResource(hold, random);
      port.after(random.exponential(hold.ttlMs / 4) + 1, next);
    };
    next();
  }

  #writeResource(hold: Hold, random: RandomStream): void {
    const { port, records } = this.#workload;
    const delayMs = random.chance(0.05) ? random.magnitude(10, 10_000) : random.exponential(2);
    const arrive = sendFenced(records, {
      client: this.#client.number,
      name: hold.name,
      fence: hold.fence,
    });
    port.after(delayMs, () => arrive(port.nowMs));
  }

  #release(hold: Hold, random: RandomStream, done: () => void): void {
    const { port, records } = this.#workload;
    const client = this.#client;
    hold.over = true;
    const { name, fence, leaseId } = hold;
    const event = {
      kind: "release",
      client: client.number,
      name,
      fence,
      sentAtMs: port.nowMs,
    } as const;
    records.locks.push({ ...event, released: false });
    const requestId = client.nextRequestId();
    client.send<CommandResults["lockRelease"]>(
      (call, reply) =>
        port.execute<"lockRelease">({ kind: "lockRelease", name, leaseId, fence }, call, reply),
      { random, requestId, timeoutMs: random.magnitude(100, 2000) },
      (answer) => {
        client.recordResult(requestId, answer);
        if (answer.kind === "ok") records.locks.push({ ...event, released: true });
        done();
      },
    );
  }
}
