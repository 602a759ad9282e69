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
