import type { Command } from "commander";

export type Subcommand = {
  readonly name: string;
  readonly aliases?: readonly string[];
  readonly summary: string;
  /** The heading in the help. */
  readonly group: string;
  readonly load: () => Promise<{
    /** Adds the arguments, flags, examples and action to `command`. */
    readonly define: (command: Command, subcommands: readonly Subcommand[]) => void;
  }>;
};
