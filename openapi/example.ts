/**
 * Three workers in one process share a counter, guarded by one lock, while a watch prints every
 * change. Start a cluster with `make run`, then:
 *   node openapi/example.ts URL...
 */
import {
  createClient,
  type Hold,
  type KeyholdClient,
  KeyholdError,
  unwrap,
} from "./client/index.ts";

const endpoints = process.argv.slice(2);
const client = createClient({
  endpoints:
    endpoints.length > 0
      ? endpoints
      : ["http://127.0.0.1:7001", "http://127.0.0.1:7002", "http://127.0.0.1:7003"],
});
const say = (line: string) => process.stdout.write(`${line}\n`);

const watching = printChanges(client);
await Promise.all(["ada", "bob", "eve"].map((owner) => takeTurns(client, owner, 3)));
say("all turns taken");
watching.stop();
await watching.done;
client.close();

/** Acquires the lock, increments the counter and releases the lock, `rounds` times. */
async function takeTurns(keyhold: KeyholdClient, owner: string, rounds: number): Promise<void> {
  const options = { ttlMs: 5_000, waitMs: 30_000, owner };
  for (let round = 0; round < rounds; round++)
    await unwrap(keyhold.locks.using("example/turn", options, (hold) => increment(keyhold, hold)));
}

/**
 * The write records the fencing token, so that a reader can distinguish a stale writer from the
 * current one.
 */
async function increment(keyhold: KeyholdClient, hold: Hold): Promise<void> {
  const written = await keyhold.config.update(
    "example/counter",
    (current) => ({ count: countOf(current?.value) + 1, fence: hold.fence }),
    { signal: hold.signal, comment: `turn under fence ${hold.fence}` },
  );
  if (!written.ok) throw new KeyholdError(written.error);
}

/** Values are `unknown` until they are validated. */
function countOf(value: unknown): number {
  const isCounter =
    typeof value === "object" &&
    value !== null &&
    "count" in value &&
    typeof value.count === "number";
  return isCounter ? Number(value.count) : 0;
}

function printChanges(keyhold: KeyholdClient): {
  readonly stop: () => void;
  readonly done: Promise<void>;
} {
  const watch = keyhold.watch({
    targets: [
      { kind: "config", key: "example/counter" },
      { kind: "lock", key: "example/turn" },
    ],
    from: "now",
  });
  const run = async () => {
    for await (const item of watch) {
      if (item.kind === "failed") throw new KeyholdError(item.error);
      if (item.kind !== "events") continue;
      for (const event of item.events) {
        if (event.kind === "lockGranted")
          say(`${item.revision}: ${event.owner} holds the lock, fence ${event.fence}`);
        if (event.kind === "configPut")
          say(`${item.revision}: ${event.key} = ${JSON.stringify(event.value)}`);
      }
    }
  };
  return { stop: watch.close, done: run() };
}
