// A program that uses the SDK's types. examples.test.ts compiles it, and nothing runs it.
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

// Deprecated names mean the same as their replacements.
expectTypeOf<sdk.Answered<"getSelf">>().toEqualTypeOf<sdk.CallResult<"getSelf">>();
expectTypeOf<sdk.CallSetback>().toEqualTypeOf<sdk.RetryEvent>();
expectTypeOf<sdk.Deed>().toEqualTypeOf<sdk.PermissionQuery>();
expectTypeOf<sdk.RefusedValue>().toEqualTypeOf<sdk.RejectedValue>();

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
  if (counted.error.code === "lock_lost") void counted.error.result?.count;
  return counted;
}
