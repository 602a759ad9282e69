import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { ClientTls } from "../../../../openapi/client/connection/host-fetch.ts";
import { isReadableOnce } from "../../../../openapi/client/environment.ts";
import {
  type ClientOptions,
  createClient,
  type KeyholdClient,
} from "../../../../openapi/client/index.ts";
import { messageOf } from "../../../core/base/assert.ts";
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { readTextSync } from "../../../node/system/text-file.ts";
import { say } from "../terminal/messages.ts";
import type { ConnectionFlags } from "./connection-flags.ts";
import {
  type Context,
  contextsFile,
  type Environment,
  noContext,
  readContexts,
} from "./contexts.ts";
import { loginFileOf, readLogin } from "./login-file.ts";

/**
 * The resolved settings for connecting to a cluster. `from` names their source, for error messages.
 */
export type Connection = Context & {
  readonly from: string;
  /** The name of the context that supplied the token and the CA, if any did. */
  readonly context?: string;
  readonly tokenFile?: string;
  /** Set if the token comes from `keyhold login`. */
  readonly loginFile?: string;
  /**
   * The endpoints with their user names and passwords, if any has them. `endpoints` has none, so it
   * can be printed.
   */
  readonly privateEndpoints?: readonly string[];
};

/**
 * Resolves the cluster from `--endpoints`, `--context`, KEYHOLD_ENDPOINTS or the selected context.
 * Fails if the last two name different clusters and no flag decides. The token comes from `--token`,
 * the context, KEYHOLD_TOKEN or `keyhold login`, in that order. If KEYHOLD_ENDPOINTS selects the
 * cluster, KEYHOLD_TOKEN comes before the context.
 */
export function resolveConnection(
  flags: ConnectionFlags,
  env: Environment,
): Result<Connection, string> {
  const named = selectCluster(flags, env);
  if (!named.ok) return named;
  const { token: kept, ...connection } = {
    ...withoutCredentials(named.value),
    ...(flags.ca === undefined ? {} : { ca: flags.ca }),
  };
  const given = flags.token ?? kept ?? (env["KEYHOLD_TOKEN"] || undefined);
  if (given === undefined) {
    const loginFile = loginFileFor(connection, env);
    const token = readLogin(loginFile)?.idToken;
    return ok(token === undefined ? connection : { ...connection, token, loginFile });
  }
  if (!given.startsWith("@")) {
    const source =
      flags.token !== undefined
        ? "--token"
        : kept !== undefined
          ? `the token of context ${connection.context}`
          : "KEYHOLD_TOKEN";
    if (given.trim() !== "" && existsSync(given))
      return err(`${source} is the name of a file. To read the token from it, write @${given}`);
    return checkedToken({ ...connection, token: given }, source);
  }
  const tokenFile = given.slice(1);
  try {
    return checkedToken(
      { ...connection, tokenFile, token: readTextSync(tokenFile).trim() },
      `the token file ${tokenFile}`,
    );
  } catch (error) {
    return err(`cannot read the token file ${tokenFile}: ${messageOf(error)}`);
  }
}

/**
 * The variables with which a program, and any `keyhold` that it runs, uses the cluster of
 * `connection`, even if the current context changes meanwhile. They contain no token.
 */
export function clusterVariables({
  endpoints,
  privateEndpoints = endpoints,
  context = noContext,
  ca,
}: Connection): Readonly<Record<string, string>> {
  return {
    KEYHOLD_ENDPOINTS: privateEndpoints.join(","),
    KEYHOLD_CONTEXT: context,
    KEYHOLD_CA_FILE: ca === undefined ? "" : resolve(ca),
  };
}

export function loginFileFor({ endpoints }: Context, env: Environment): string {
  return loginFileOf(dirname(contextsFile(env)), endpoints);
}

function checkedToken(
  connection: Connection & { readonly token: string },
  source: string,
): Result<Connection, string> {
  const token = connection.token.trim();
  if (token === "") return err(`${source} is empty`);
  return /^[!-~]+$/.test(token)
    ? ok(connection)
    : err(`${source} must be a single token, in ASCII and without spaces or line breaks`);
}

function withoutCredentials(connection: Connection): Connection {
  const endpoints = connection.endpoints.map((url) => url.replace(/^(\w+:\/\/)[^/]*@/, "$1"));
  return endpoints.some((url, i) => url !== connection.endpoints[i])
    ? { ...connection, endpoints, privateEndpoints: connection.endpoints }
    : connection;
}

function selectCluster(flags: ConnectionFlags, env: Environment): Result<Connection, string> {
  const caFile = env["KEYHOLD_CA_FILE"] ?? "";
  // A context ignores this variable, because it has its own CA.
  const ca = caFile === "" ? {} : { ca: caFile };
  if (flags.endpoints !== undefined && flags.context !== undefined)
    return err("--endpoints and --context each select a cluster, so pass only one of them");
  if (flags.endpoints !== undefined)
    return ok({ endpoints: flags.endpoints, ...ca, from: "--endpoints" });
  const named = flags.context ?? (env["KEYHOLD_CONTEXT"] || undefined);
  const selected = named === noContext ? ok(undefined) : selectContext(named, env);
  const listed = env["KEYHOLD_ENDPOINTS"] ?? "";
  if (flags.context !== undefined || listed === "") {
    return selected.ok
      ? ok(selected.value ?? { endpoints: defaultEndpoints, ...ca, from: "the default" })
      : selected;
  }

  const endpoints = listed.split(",").map((part) => part.trim());
  const fromVariables = { endpoints, ...ca, from: "KEYHOLD_ENDPOINTS" };
  // A service's user often cannot read the home directory that it inherits, and has no contexts.
  if (!selected.ok) return named === undefined ? ok(fromVariables) : selected;
  const context = selected.value;
  if (context !== undefined && !sharesNode(endpoints, context.endpoints)) {
    const chosen = named === undefined ? "the current context" : "KEYHOLD_CONTEXT";
    return err(
      `KEYHOLD_ENDPOINTS and ${chosen}, ${context.context}, name different clusters: they have no URL in common. To use the context, unset KEYHOLD_ENDPOINTS or pass --context ${context.context}. To use the variable, set KEYHOLD_CONTEXT=${noContext}`,
    );
  }
  if (named === undefined || context === undefined) return ok(fromVariables);
  // Beside KEYHOLD_ENDPOINTS, the SDK uses KEYHOLD_TOKEN too. A context's token may grant more.
  const { token: _, ...withoutToken } = context;
  return ok({ ...(env["KEYHOLD_TOKEN"] ? withoutToken : context), ...fromVariables });
}

/** Returns the context `named`, or else the current one, if there is one. */
function selectContext(
  named: string | undefined,
  env: Environment,
): Result<Connection | undefined, string> {
  let file: string;
  try {
    file = contextsFile(env);
  } catch {
    // A container's user may have no home directory.
    return named === undefined ? ok(undefined) : err(`context ${named} needs a home directory`);
  }
  const read = readContexts(file);
  if (!read.ok) return read;
  const name = named ?? read.value.current;
  if (name === null) return ok(undefined);
  const context = Object.hasOwn(read.value.contexts, name) ? read.value.contexts[name] : undefined;
  if (context !== undefined) return ok({ ...context, context: name, from: `context ${name}` });
  const known = Object.keys(read.value.contexts);
  const hint =
    known.length === 0
      ? "create it with `keyhold context set NAME URLS`"
      : `known contexts: ${known.join(", ")}`;
  return err(`context ${name} does not exist; ${hint}`);
}

/** A node belongs to one cluster, so two lists with a common node name the same cluster. */
function sharesNode(some: readonly string[], others: readonly string[]): boolean {
  const nodes = new Set(some.map(nodeAt));
  return others.some((url) => nodes.has(nodeAt(url)));
}

/** The parts of a URL that select a node. A proxy can route by the path. */
function nodeAt(url: string): string {
  if (!URL.canParse(url)) return url;
  const { host, pathname } = new URL(url);
  return host.replace(/^localhost(?=:|$)/, "127.0.0.1") + pathname.replace(/\/+$/, "");
}

/** Opens a client that preserves every digit of JSON numbers. */
export function openClient(
  connection: Connection,
  options: Omit<ClientOptions, "endpoints">,
): Result<KeyholdClient, string> {
  const tls = tlsOf(connection);
  if (!tls.ok) return tls;
  const files = tlsFilesOf(connection);
  try {
    return ok(
      createClient({
        ...options,
        ca: readerOf(files.ca) ?? tls.value.ca,
        cert: readerOf(files.cert) ?? tls.value.cert,
        key: readerOf(files.key) ?? tls.value.key,
        json: jsonAsWritten,
        // A warning can quote other clients' text, such as an owner.
        environment: { warn: (message) => say(`keyhold: ${message}`), ...options.environment },
        endpoints: connection.privateEndpoints ?? connection.endpoints,
        token: tokenOf(connection),
      }),
    );
  } catch (error) {
    if (error instanceof TypeError) return err(`${error.message} (from ${connection.from})`);
    throw error;
  }
}

function tlsFilesOf({ ca }: Connection): Record<keyof ClientTls, string | undefined> {
  return { ca, cert: process.env["KEYHOLD_CERT_FILE"], key: process.env["KEYHOLD_KEY_FILE"] };
}

/** By path. A pipe can be read only once, but a subcommand may open several clients. */
const pipedTexts = new Map<string, string>();

/** Reads the CA, client certificate and key files. */
export function tlsOf(connection: Connection): Result<ClientTls, string> {
  const files = tlsFilesOf(connection);
  const tls: { -readonly [Name in keyof ClientTls]: string } = {};
  for (const name of ["ca", "cert", "key"] as const) {
    const path = files[name] ?? "";
    if (path === "") continue;
    try {
      const text = pipedTexts.get(path) ?? readTextSync(path);
      if (isReadableOnce(path)) pipedTexts.set(path, text);
      tls[name] = text;
    } catch (error) {
      return err(`cannot read ${path}: ${messageOf(error)}`);
    }
  }
  return ok(tls);
}

function tokenOf({ token, tokenFile, loginFile }: Connection): ClientOptions["token"] {
  if (loginFile !== undefined) return () => readLogin(loginFile)?.idToken ?? "";
  return readerOf(tokenFile) ?? token;
}

/** A long-running subcommand can outlive its token and certificates, so it rereads their files. */
function readerOf(path: string | undefined): (() => string) | undefined {
  return !path || isReadableOnce(path) ? undefined : () => readTextSync(path);
}

/** The nodes of `keyhold dev`. */
export const defaultEndpoints: readonly string[] = [1, 2, 3].map(
  (node) => `http://127.0.0.1:${7000 + node}`,
);
