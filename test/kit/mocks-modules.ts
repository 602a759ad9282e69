import { readFileSync } from "node:fs";

/** Whether a test file replaces a module, and so cannot share loaded modules with other files. */
export function mocksModules(path: string): boolean {
  return /\bvi\.(do)?mock\(/i.test(readFileSync(path, "utf8"));
}
