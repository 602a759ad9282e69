import type { Command } from "commander";
import { examples } from "../terminal/messages.ts";
import { withNodeOptions } from "./server.ts";

export function define(command: Command): void {
  for (const [name, description] of [
    ["check", "validate a node's settings without starting it (exit code 2 if invalid, 78 if unsafe)"],
    ["print", "print every setting with its value and source; secrets are hidden"],
  ] as const) {
    withNodeOptions(command.command(name))
      .description(description)
      .addHelpText("after", examples(`keyhold config ${name} --config n1.yaml`))
      .action(async (flags: Record<string, unknown>) => {
        const { checkConfig, printConfig } = await import("../node/config.ts");
        process.exitCode = await (name === "check" ? checkConfig(flags) : printConfig(flags));
      });
  }
}
