// A program that uses the SDK's types. examples.slow.test.ts compiles it, and nothing runs it.
import { expectTypeOf } from "vitest";
import { z } from "zod";
import type * as sdk from "../../../openapi/client/index.ts";

declare const client: sdk.KeyholdClient;

// A schema determines the type of a value. A live config has one from the start only with defaults.
const schema = z.object({ theme: z.enum(["dark", "light"]), size: z.number().default(3) });
type Settings = { theme: "dark" | "light"; size: number };

const entry = await client.config.get("app", { schema });
if (entry.ok) expectTypeOf(entry.value.value).toEqualTypeOf<Settings>();
expectTypeOf(client.config.live("app/", { schema }).value).toEqualTypeOf<Settings | undefined>();
expectTypeOf(
  client.config.live("app/", { schema, defaults: { theme: "light" } }).value,
).toEqualTypeOf<Settings>();

// Every error of a transaction's reads is a problem.
const transacted = await client.config.transact({ writes: [], reads: ["k"] });
for (const read of transacted.ok ? (transacted.value.reads ?? []) : [])
  if (!read.ok) expectTypeOf(read.error.title).toBeString();

// The error of one `using` can be returned as another's, and its result can still be read.
const name = () => client.locks.using("name", { ttlMs: 1_000 }, () => "text");
export async function countAndName(): ReturnType<typeof name> {
  const counted = await client.locks.using("count", { ttlMs: 1_000 }, () => ({ count: 1 }));
  if (counted.ok) return name();
  const typed: sdk.UsingError<{ count: number }> = counted.error;
  if (typed.code === "lock_lost")
    expectTypeOf(typed.result?.count).toEqualTypeOf<number | undefined>();
  if (counted.error.code === "lock_lost")
    expectTypeOf(counted.error.result).toEqualTypeOf<{ count: number } | undefined>();
  return counted;
}

// So can the error of `lead`, and also where the compiler infers the return type.
const lead = <Value>(value: Value) => client.elections.lead("e", { ttlMs: 1_000 }, () => value);
const led = await lead([1]);
if (!led.ok) {
  led satisfies Awaited<ReturnType<typeof lead<string>>>;
  const { result } = led.error;
  result?.map((item) => item + 1);
}
async function nested() {
  const first = await client.locks.using("count", { ttlMs: 1_000 }, () => 1);
  return first.ok ? name() : first;
}
nested() satisfies ReturnType<typeof name>;

// A test double can make such an error, with or without a result.
declare const lost: sdk.LockLost;
[lost, { ...lost, result: 1 }] satisfies sdk.UsingError<number>[];
declare const failure: Extract<sdk.UsingError<number>, { code: "lock_lost" }>;
failure satisfies sdk.LockLost & { readonly result?: number };
expectTypeOf<(typeof failure)["result"]>().toEqualTypeOf<number | undefined>();

// A failed result is never the value of a success, and the error has it.
const added = await client.locks.using("stock", {}, (guard) =>
  client.config.add("n", 1, { guard }),
);
if (added.ok) expectTypeOf(added.value.value.value).toBeNumber();
else if (added.error.code === "work_failed" && added.error.result?.ok === false)
  expectTypeOf(added.error.result.error.code).toBeString();
