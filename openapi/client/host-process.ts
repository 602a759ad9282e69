/**
 * The parts of the default environment that only Node.js has. Built-in modules are looked up at run time, so that bundles for
 * browsers do not include them.
 */

/** The value of an environment variable, or undefined if it is unset or empty. */
export function hostVariable(name: string): string | undefined {
  return globalThis.process?.env?.[name] || undefined;
}

/** The text of a file. Throws if it cannot be read. */
export function readHostFile(path: string): string {
  const fs = globalThis.process?.getBuiltinModule?.("node:fs");
  if (fs === undefined) throw new Error("files can be read only on Node.js");
  return fs.readFileSync(path, "utf8");
}

let owner: string | undefined;

/** The host name and process ID, or undefined in a browser. */
export function hostOwner(): string | undefined {
  const os = globalThis.process?.getBuiltinModule?.("node:os");
  // An owner has at most 256 bytes.
  owner ??= os && `${os.hostname().slice(0, 64)} process ${globalThis.process.pid}`;
  return owner;
}
