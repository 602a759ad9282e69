/**
 * This file finds the cluster that a verb is meant for: `--endpoints`, else KEYHOLD_ENDPOINTS, else a context, which is a name for a
 * cluster that is kept in a file of the user.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { err, ok, type Result } from "../../base/result.ts";
import type { PlaceFlags } from "./place-flags.ts";

/** The nodes of `keyhold dev`, when nothing names others. */
export const defaultEndpoints: readonly string[] = [1, 2, 3].map((node) => `http://127.0.0.1:${7000 + node}`);

/** One cluster. */
export type Context = {
  /** The URLs of its nodes. */
  readonly endpoints: readonly string[];
  /** The file with the CA of their certificates, unless that is one that everybody trusts. */
  readonly ca?: string;
  /** What proves there who the user is: a token, or `@` and the file that has it. */
  readonly token?: string;
};

/** The clusters that the user has named; `current` is used when none is asked for. */
export type Contexts = { readonly current: string | null; readonly contexts: { readonly [name: string]: Context } };

/** Where to find a cluster, and who said so. `tokenFile` is where its token was read from. */
export type Place = Context & {
  readonly from: string;
  readonly tokenFile?: string;
  /** The endpoints with their user names and passwords, if any has them. `endpoints` has none, so it can be printed. */
  readonly privateEndpoints?: readonly string[];
};

type Environment = Readonly<Record<string, string | undefined>>;

/** The file with the contexts. */
export function contextsFile(env: Environment): string {
  const folder = env["XDG_CONFIG_HOME"] ?? "";
  return join(folder === "" ? join(homedir(), ".config") : folder, "keyhold", "contexts.json");
}

/** The contexts in `file`; none when there is no file. The error is a sentence. */
export function readContexts(file: string): Result<Contexts, string> {
  let text: string;
  try {
    text = readFileSync(file, "utf8");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return ok({ current: null, contexts: {} });
    return err(`cannot read ${file}: ${error instanceof Error ? error.message : String(error)}`);
  }
  try {
    const parsed: unknown = JSON.parse(text);
    if (isContexts(parsed)) return ok(parsed);
  } catch {
    // The same sentence says it.
  }
  return err(`${file} is not a valid contexts file; fix it, or delete it and run \`keyhold context set\` again`);
}

/** Writes the contexts as a whole, for their owner alone, so that a reader never sees a part. Throws when the file cannot be written. */
export function writeContexts(file: string, contexts: Contexts): void {
  mkdirSync(dirname(file), { recursive: true });
  const draft = `${file}.${process.pid}`;
  writeFileSync(draft, `${JSON.stringify(contexts, null, 2)}\n`, { mode: 0o600 });
  renameSync(draft, file);
}

/**
 * The cluster that `flags` and `env` mean, with its CA and the token for it: of the flag, else of the context, else of the environment. The
 * error is a sentence.
 */
export function placeOf(flags: PlaceFlags, env: Environment): Result<Place, string> {
  const named = namedPlace(flags, env);
  if (!named.ok) return named;
  const { token: kept, ...place } = { ...withoutCredentials(named.value), ...(flags.ca === undefined ? {} : { ca: flags.ca }) };
  const given = flags.token ?? kept ?? (env["KEYHOLD_TOKEN"] || undefined);
  if (given === undefined) return ok(place);
  if (!given.startsWith("@")) {
    const source = flags.token !== undefined ? "--token" : kept !== undefined ? `the token of ${place.from}` : "KEYHOLD_TOKEN";
    return checkedToken({ ...place, token: given }, source);
  }
  const tokenFile = given.slice(1);
  try {
    return checkedToken({ ...place, tokenFile, token: readFileSync(tokenFile, "utf8").trim() }, `the token file ${tokenFile}`);
  } catch (error) {
    return err(`cannot read the token file ${tokenFile}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

function checkedToken(place: Place & { readonly token: string }, source: string): Result<Place, string> {
  const token = place.token.trim();
  if (token === "") return err(`${source} is empty`);
  return /^[!-~]+$/.test(token) ? ok(place) : err(`${source} must be a single token, in ASCII and without spaces or line breaks`);
}

function withoutCredentials(place: Place): Place {
  const endpoints = place.endpoints.map((url) => url.replace(/^(\w+:\/\/)[^/]*@/, "$1"));
  return endpoints.some((url, i) => url !== place.endpoints[i])
    ? { ...place, endpoints, privateEndpoints: place.endpoints }
    : place;
}

function namedPlace(flags: PlaceFlags, env: Environment): Result<Place, string> {
  const caFile = env["KEYHOLD_CA_FILE"] ?? "";
  // A context has a CA of its own.
  const ca = caFile === "" ? {} : { ca: caFile };
  if (flags.endpoints !== undefined) return ok({ endpoints: flags.endpoints, ...ca, from: "--endpoints" });
  const listed = env["KEYHOLD_ENDPOINTS"] ?? "";
  if (flags.context === undefined && listed !== "") {
    return ok({ endpoints: listed.split(",").map((part) => part.trim()), ...ca, from: "KEYHOLD_ENDPOINTS" });
  }
  const file = contextsFile(env);
  const read = readContexts(file);
  if (!read.ok) return read;
  const named = flags.context ?? (env["KEYHOLD_CONTEXT"] || undefined);
  const name = named ?? read.value.current;
  if (name === null) return ok({ endpoints: defaultEndpoints, ...ca, from: "the default" });
  const context = Object.hasOwn(read.value.contexts, name) ? read.value.contexts[name] : undefined;
  if (context !== undefined) return ok({ ...context, from: `context ${name}` });
  const known = Object.keys(read.value.contexts);
  const hint = known.length === 0 ? "create it with `keyhold context set NAME URLS`" : `known contexts: ${known.join(", ")}`;
  return err(`context ${name} does not exist; ${hint}`);
}

function isContexts(value: unknown): value is Contexts {
  if (typeof value !== "object" || value === null || !("current" in value && "contexts" in value)) return false;
  const { current, contexts } = value;
  if (!(current === null || typeof current === "string") || typeof contexts !== "object" || contexts === null) return false;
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
