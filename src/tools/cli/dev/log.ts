import { styled } from "../terminal/messages.ts";
import { printable } from "../terminal/text.ts";

/** The level of a record in a node's text log, which follows the time. */
const levelPattern = /(?<=^\d\d:\d\d:\d\d\.\d{3} )\w+/;

/** Prints the output of a local cluster's nodes, with the node's id before each line. */
export class DevLog {
  /** The `info` lines that a quiet start has not shown. The start's timeout limits their number. */
  #hidden: string[] | undefined;

  /** A quiet start shows only warnings and errors, until `endStart`. */
  constructor({ isQuietStart }: { readonly isQuietStart: boolean }) {
    this.#hidden = isQuietStart ? [] : undefined;
  }

  write(target: NodeJS.WriteStream, id: string, line: string): void {
    const shown = printable(line).replace(levelPattern, (level) => {
      if (level === "warn") return styled(target, "yellow", level);
      return level === "error" || level === "fatal" ? styled(target, "red", level) : level;
    });
    const text = `${id} | ${shown}\n`;
    if (this.#hidden && levelPattern.exec(line)?.[0] === "info") this.#hidden.push(text);
    else target.write(text);
  }

  /** Shows every line from now on. Unless the cluster is ready, it also shows the hidden ones. */
  endStart({ isReady }: { readonly isReady: boolean }): void {
    if (this.#hidden && !isReady) process.stdout.write(this.#hidden.join(""));
    this.#hidden = undefined;
  }
}
