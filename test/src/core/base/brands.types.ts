// test/openapi/client/examples.slow.test.ts compiles this file, and nothing runs it.
import { expectTypeOf } from "vitest";
import type { LogIndex, Term } from "../../../../src/core/raft/types.ts";

expectTypeOf<Term>().toExtend<number>();
expectTypeOf<Term>().not.toExtend<LogIndex>();
expectTypeOf<number>().not.toExtend<Term>();
