/**
 * This file says what a verb of `keyhold` is.
 */
import type { Command } from "commander";

/** A word after `keyhold`. */
export type Verb = {
  readonly name: string;
  readonly aliases?: readonly string[];
  readonly summary: string;
  /** The heading that it stands under. */
  readonly group: string;
  /** Imports the file that describes it. */
  readonly load: () => Promise<{
    /** Gives `command` its arguments, flags, examples and action. `verbs` are all there are. */
    readonly define: (command: Command, verbs: readonly Verb[]) => void;
  }>;
};
