// test/openapi/client/examples.slow.test.ts compiles this file, and nothing runs it.
import { expectTypeOf } from "vitest";
import type { configCommands } from "../../../../src/core/machine/commands/config-commands.ts";
import type { CommandDefinition } from "../../../../src/core/machine/commands/definition.ts";
import type { putKey } from "../../../../src/core/machine/config/entries.ts";
import type { Draft } from "../../../../src/core/machine/state/draft.ts";

type Put = typeof configCommands.configPut;
type Add = typeof configCommands.configAdd;

// A command cannot write a value that its definition does not declare.
expectTypeOf<Draft>().not.toExtend<Parameters<typeof putKey>[0]>();
expectTypeOf<Omit<Add, "batchable">>().toExtend<CommandDefinition<"configAdd">>();
expectTypeOf<Omit<Add, "computed">>().not.toExtend<CommandDefinition<"configAdd">>();
expectTypeOf<Omit<Put, "writes">>().not.toExtend<CommandDefinition<"configPut">>();

// A body without values cannot stand in for a computed one.
type Misdeclared = Omit<Add, "computed"> & { writes: () => [] };
expectTypeOf<Misdeclared>().not.toExtend<CommandDefinition<"configAdd">>();
