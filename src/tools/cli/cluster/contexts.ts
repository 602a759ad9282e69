// The file in which `keyhold context` saves the user's clusters.

import { mkdirSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { messageOf } from "../../../core/base/assert.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { readTextSync } from "../../../node/system/text-file.ts";
import { writeAtomically } from "../../../node/system/write-file.ts";

export type Context = {
  readonly endpoints: readonly string[];
  /** The path of the CA certificate, unless the CA is publicly trusted. */
  readonly ca?: string;
  /** A token, or `@` followed by the path of a token file. */
  readonly token?: string;
};

/** The user's saved clusters. `current` is the default. */
export type Contexts = {
  readonly current: string | null;
  readonly contexts: { readonly [name: string]: Context };
};

export type Environment = Readonly<Record<string, string | undefined>>;

/** The value of KEYHOLD_CONTEXT that selects no context, even if one is current. */
export const noContext = "-";

export function contextsFile(env: Environment): string {
  const directory = env["XDG_CONFIG_HOME"] ?? "";
  return join(
    directory === "" ? join(homedir(), ".config") : directory,
    "keyhold",
    "contexts.json",
  );
}

/** Reads the contexts file. A missing file has no contexts. */
export function readContexts(file: string): Result<Contexts, string> {
  let text: string;
  try {
    text = readTextSync(file);
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT")
      return ok({ current: null, contexts: {} });
    return err(`cannot read ${file}: ${messageOf(error)}`);
  }
  try {
    const parsed: unknown = JSON.parse(text);
    if (isContexts(parsed)) return ok(parsed);
  } catch {
    // Invalid JSON gets the same error as an invalid structure.
  }
  return err(
    `${file} is not a valid contexts file; fix it, or delete it and run \`keyhold context set\` again`,
  );
}

/** Replaces the file atomically, readable only by its owner. Throws if it cannot be written. */
export function writeContexts(file: string, contexts: Contexts): void {
  mkdirSync(dirname(file), { recursive: true });
  writeAtomically(file, `${JSON.stringify(contexts, null, 2)}\n`, {
    temporary: `${file}.${process.pid}`,
  });
}

function isContexts(value: unknown): value is Contexts {
  if (typeof value !== "object" || value === null || !("current" in value && "contexts" in value))
    return false;
  const { current, contexts } = value;
  if (
    !(current === null || typeof current === "string") ||
    typeof contexts !== "object" ||
    contexts === null
  )
    return false;
  return Object.values(contexts).every(
    (context: unknown) =>
      typeof context === "object" &&
      context !== null &&
      "endpoints" in context &&
      Array.isArray(context.endpoints) &&
      context.endpoints.every((endpoint) => typeof endpoint === "string") &&
      (!("ca" in context) || typeof context.ca === "string") &&
      (!("token" in context) || typeof context.token === "string"),
  );
}
