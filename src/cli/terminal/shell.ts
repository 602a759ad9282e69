/** Characters that mean nothing to sh, bash, zsh or fish. A leading `=` or `%` would expand in zsh or fish. */
const plainWord = /^(?![=%])[\p{L}\p{M}\p{N}_@%+=:,./-]+$/u;

/** Whether a shell reads `text` as one literal word without quoting. */
export function isPlainWord(text: string): boolean {
  return plainWord.test(text);
}

/** Quotes `text` as one literal shell word. Backslashes go outside the quotes, because fish interprets them inside. */
export function shellWord(text: string): string {
  return isPlainWord(text) ? text : `'${text.replace(/['\\]/g, "'\\$&'")}'`;
}

/** Builds a `keyhold` command that is safe to paste into a shell. An operand is never read as a flag. */
export function commandLine(subcommand: string, operands: readonly string[], flags: readonly string[] = []): string {
  const words = operands.some((operand) => operand.startsWith("-")) ? [...flags, "--", ...operands] : [...operands, ...flags];
  return `keyhold ${subcommand} ${words.map(shellWord).join(" ")}`;
}
