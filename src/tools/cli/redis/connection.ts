import { Redis } from "ioredis";
import { messageOf } from "../../../core/base/assert.ts";
import { CommandError, fail } from "../terminal/command-error.ts";

type Address = { readonly host: string; readonly port: number };

/**
 * A connection that opens on first use, and again after any failure.
 *
 * The reconnection of ioredis is not enough. It carries on in database 0 if SELECT fails, and it
 * keeps a connection to a demoted or unresponsive server although the host name may lead to a new
 * primary by now.
 */
export class RedisConnection {
  readonly #url: string;
  readonly #address: Address | undefined;
  #open: { readonly redis: Redis; readonly ready: Promise<void> } | undefined;

  /** `address` replaces the host and port of `url`. */
  constructor(url: string, address?: Address) {
    this.#url = url;
    this.#address = address;
  }

  /**
   * Runs `work` in the database that the URL names. Rejects within seconds if Redis is down or does
   * not respond.
   */
  async use<Value>(work: (redis: Redis) => Promise<Value>): Promise<Value> {
    // Redis may have closed an idle connection.
    if (this.#open?.redis.status === "end") this.#open = undefined;
    this.#open ??= this.#connect(this.#address);
    const open = this.#open;
    try {
      await open.ready;
      return await work(open.redis);
    } catch (error) {
      if (this.#open === open) this.disconnect();
      throw error;
    }
  }

  /**
   * Runs a script. In Redis Cluster, it follows one redirection to the node that serves the keys.
   */
  async eval(
    script: string,
    keyCount: number,
    ...keysAndArguments: (string | number | Uint8Array)[]
  ): Promise<unknown> {
    const run = () =>
      this.use((redis) =>
        redis.eval(script, keyCount, ...(keysAndArguments as (string | number | Buffer)[])),
      );
    try {
      return await run();
    } catch (error) {
      const [, host, port] = /^MOVED \d+ (.*):(\d+)$/.exec(reasonOf(error)) ?? [];
      if (host === undefined) throw error;
      this.#open ??= this.#connect({ host, port: Number(port) });
      return run();
    }
  }

  /**
   * A connection to another node of the same Redis Cluster, with the same credentials. An empty
   * host means the same host.
   */
  to(address: Address): RedisConnection {
    return new RedisConnection(this.#url, address);
  }

  disconnect(): void {
    this.#open?.redis.disconnect();
    this.#open = undefined;
  }

  #connect(address: Address | undefined) {
    const { pathname, searchParams } = new URL(this.#url);
    const database = pathname.slice(1) || searchParams.get("db") || "0";
    if (!/^\d+$/.test(database))
      fail("usage", "the database in the Redis URL must be a number, as in /0");
    const options = {
      lazyConnect: true,
      retryStrategy: null,
      maxRetriesPerRequest: 0,
      connectTimeout: 3_000,
      commandTimeout: 5_000,
      // No command here gains from RESP3, and a proxy need not know its HELLO. With RESP3, a server
      // could also make ioredis move the connection and extend these timeouts.
      protocol: 2,
    } as const;
    const named = new Redis(this.#url, options);
    const redis =
      address === undefined
        ? named
        : named.duplicate({ host: address.host || named.options.host, port: address.port });
    return { redis, ready: openDatabase(redis, Number(database)) };
  }
}

/** Nothing is sent until the first use. */
export function connectRedis(url: string): RedisConnection {
  return new RedisConnection(url);
}

async function openDatabase(redis: Redis, database: number): Promise<void> {
  // `connect` rejects with "Connection is closed". The cause, such as a wrong password, arrives as
  // an event.
  let cause: unknown;
  redis.on("error", (error) => {
    cause ??= error;
  });
  await redis.connect().catch((error: unknown) => Promise.reject(cause ?? error));
  if (database === 0) return;
  await redis.select(database).catch((error: unknown) => {
    const reason = reasonOf(error);
    throw /^(ERR|NOPERM) /.test(reason)
      ? new CommandError("usage", `cannot select Redis database ${database}: ${reason}`)
      : error;
  });
}

export function reasonOf(error: unknown): string {
  // A host with several addresses fails with an AggregateError, whose own message is empty.
  if (error instanceof AggregateError) return error.errors.map(reasonOf).join("; ");
  return messageOf(error);
}
