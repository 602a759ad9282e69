/** Merges flags, environment, config file and defaults, in that order of precedence, and rejects invalid or unsafe settings. */

import type { Result } from "../base/result.ts";
import { err, ok } from "../base/result.ts";
import { validateTiming } from "../raft/options.ts";
import { commandVariables } from "./command-variables.ts";
import { missingJwtSetting } from "./jwt-options.ts";
import { configFileEnv, type OptionName, options } from "./options.ts";
import { lacksSecret, leasePromiseMsOf, noSecret } from "./peer-settings.ts";
import { missingFile, plaintextWarning, schemeFault } from "./tls-settings.ts";
import {
  type ConfigError,
  type Member,
  type OptionSpec,
  parseMembers,
  parseUrls,
  parseValue,
  readFileValues,
  type Spelling,
  suggestion,
} from "./values.ts";

type Values = { readonly [Name in OptionName]: ValueOf<(typeof options)[Name]> };

type ValueOf<Spec> = Spec extends { kind: "integer" }
  ? number
  : Spec extends { kind: "boolean" }
    ? boolean
    : Spec extends { kind: "choice"; choices: readonly (infer Choice)[] }
      ? Choice
      : string;

/** Where an option's value came from, in order of precedence; the peer secret also from the file that `peerSecretFile` names. */
export type OptionSource = "flag" | "environment" | "file" | "default" | "peerSecretFile";

/** All settings of a node, checked. Frozen. */
export type Config = Values & {
  /** `initialCluster`, parsed and sorted by id; empty only when the node joins. */
  readonly members: readonly Member[];
  /** `join`, parsed; empty unless the node joins a cluster. */
  readonly joinUrls: readonly string[];
  readonly optionSources: { readonly [Name in OptionName]: OptionSource };
  /** Where the node finds or generates its peer secret at start, because none is configured. Only on loopback. */
  readonly localSecretFile: string | undefined;
  /** Accepted settings that an operator should review. The log and `keyhold config check` show them. */
  readonly warnings: readonly string[];
};

/** What `loadConfig` reads: flags by option name, the environment, and how to read a file (it throws when it cannot). */
export type ConfigSources = {
  readonly flags: Readonly<Partial<Record<string, unknown>>>;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly configFile: string | undefined;
  readonly readText: (path: string) => string;
  /** Reads the settings file, whose encoding is then detected. Default: `readText`. */
  readonly readBytes?: (path: string) => Uint8Array;
  /** The user's home directory. Without it there is no `localSecretFile`. */
  readonly homeDirectory?: string | undefined;
};

/** Merges the sources and checks every value; the first error names the option, the value and the bound. */
export function loadConfig(sources: ConfigSources): Result<Config, ConfigError> {
  const foreign = unknownVariable(sources.env);
  if (foreign !== undefined) return err(foreign);
  const path = sources.configFile ?? sources.env[configFileEnv];
  const names = Object.entries<OptionSpec>(options).flatMap(([name, spec]) => spellingsOf(name, spec).map((one) => one.name));
  const file = path === undefined ? ok({}) : readFileValues(path, sources.readBytes ?? sources.readText, names);
  if (!file.ok) return file;
  const given: Record<string, unknown> = {};
  const optionSources: Record<string, OptionSource> = {};
  for (const [name, spec] of Object.entries<OptionSpec>(options)) {
    const picked = pick(name, spec, { ...sources, file: file.value });
    if (!picked.ok) return picked;
    given[name] = picked.value.value;
    optionSources[name] = picked.value.source;
  }
  const secret = secretIn(given as Values, sources.readText);
  if (!secret.ok) return secret;
  if (secret.value !== given["peerSecret"]) optionSources["peerSecret"] = "peerSecretFile";
  const { values, warnings } = clamp({ ...(given as Values), peerSecret: secret.value });
  const wrong = inconsistency(values) ?? unprotected(values);
  if (wrong !== undefined) return err(wrong);
  const cluster = values.join === "" ? founding(values) : joining(values);
  if (!cluster.ok) return cluster;
  const { members, joinUrls } = cluster.value;
  const localSecretFile = localSecretFileOf(values, sources);
  if (members.length !== 1 && lacksSecret(values) && localSecretFile === undefined) return err(noSecret);
  const peerUrls = [...joinUrls, ...members.map(({ peerUrl }) => peerUrl)];
  return ok(
    Object.freeze({
      ...values,
      members: Object.freeze(members),
      joinUrls: Object.freeze(joinUrls),
      optionSources: Object.freeze(optionSources as Config["optionSources"]),
      localSecretFile,
      warnings: Object.freeze([...warnings, ...securityWarnings(values, peerUrls)]),
    }),
  );
}

/** The peer secret, from its file when there is one. */
function secretIn({ peerSecret, peerSecretFile }: Values, readText: ConfigSources["readText"]): Result<string, ConfigError> {
  if (peerSecretFile === "") return ok(peerSecret);
  if (peerSecret !== "") return refuse("peerSecretFile", "cannot be combined with peerSecret. Set only one");
  let text: string;
  try {
    text = readText(peerSecretFile);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return refuse("peerSecretFile", `${peerSecretFile} cannot be read: ${why}`);
  }
  const parsed = parseValue("peerSecret", options.peerSecret, text, "the file");
  if (parsed.ok && parsed.value !== "") return ok(String(parsed.value));
  return refuse("peerSecretFile", `${peerSecretFile} must contain 32 to 1024 printable characters without spaces`);
}

/** The names of an option, the preferred one first. A secret has no flag. */
export function spellingsOf(name: string, spec: OptionSpec): readonly Spelling[] {
  const original = { name, env: spec.env, flag: spec.kind === "secret" ? "" : spec.flag };
  return spec.preferred === undefined ? [original] : [spec.preferred, original];
}

type Picked = { readonly source: OptionSource; readonly value: unknown };

/** The value from the source with the highest precedence. Two names of one option must agree within that source. */
function pick(
  name: string,
  spec: OptionSpec,
  { flags, env, file }: ConfigSources & { readonly file: Readonly<Record<string, unknown>> },
): Result<Picked, ConfigError> {
  const spellings = spellingsOf(name, spec);
  const layers = [
    ["flag", spellings.map((one) => ({ key: one.name, raw: flags[one.name], origin: one.flag }))],
    ["environment", spellings.map((one) => ({ key: one.name, raw: env[one.env], origin: one.env }))],
    ["file", spellings.map((one) => ({ key: one.name, raw: file[one.name], origin: "the file" }))],
  ] as const;
  for (const [source, candidates] of layers) {
    let first: { readonly key: string; readonly value: unknown } | undefined;
    for (const { key, raw, origin } of candidates) {
      if (raw === undefined) continue;
      const parsed = parseValue(key, spec, raw, origin);
      if (!parsed.ok) return parsed;
      first ??= { key, value: parsed.value };
      if (parsed.value !== first.value)
        return refuse(key, `(from ${origin}) is another name for ${first.key}, which has a different value. Set only one`);
    }
    if (first !== undefined) return ok({ source, value: first.value });
  }
  return ok({ source: "default", value: spec.default });
}

/** Moves values that only an earlier release supported into today's ranges. */
function clamp(given: Values): { readonly values: Values; readonly warnings: readonly string[] } {
  const values: Record<string, unknown> = { ...given };
  const warnings: string[] = [];
  for (const [name, spec] of Object.entries<OptionSpec>(options)) {
    if (spec.kind !== "integer") continue;
    const used = Math.min(spec.max, Math.max(spec.min, Number(values[name])));
    if (used === values[name]) continue;
    warnings.push(`${name}: ${values[name]} is outside the supported range of ${spec.min} to ${spec.max}; using ${used}`);
    values[name] = used;
  }
  // A shorter tick must not shorten the timeouts. Rounding in opposite directions preserves their minimum ratio.
  const scale = given.tickMs / Number(values["tickMs"]);
  const heartbeatTicks = Math.floor(given.heartbeatTicks * scale);
  const electionTicks = Math.ceil(given.electionTicks * scale);
  if (scale > 1) warnings.push(`using heartbeatTicks ${heartbeatTicks} and electionTicks ${electionTicks} to keep the timeouts`);
  return { values: { ...(values as Values), heartbeatTicks, electionTicks }, warnings };
}

/** The first pair of settings that contradict each other. */
function inconsistency(values: Values): ConfigError | undefined {
  const timing = validateTiming({ ...values, leasePromiseMs: leasePromiseMsOf(values) });
  if (!timing.ok) {
    const { option, message } = timing.error;
    return invalid(option === "leasePromiseMs" ? "readLeases" : option, message);
  }
  if (sharePort(values)) return invalid("peerPort", `${values.peerPort} is also the apiPort. The two ports must differ`);
  return missingFile(values) ?? missingJwtSetting(values);
}

type Cluster = Pick<Config, "members" | "joinUrls">;

function founding(values: Values): Result<Cluster, ConfigError> {
  const parsed = values.initialCluster === "" ? ok([alone(values)]) : parseMembers(values.initialCluster);
  if (!parsed.ok) return refuse("initialCluster", parsed.error);
  const members = [...parsed.value].sort((a, b) => (a.id < b.id ? -1 : 1));
  const self = members.find(({ id }) => id === values.nodeId);
  if (self === undefined) return refuse("initialCluster", `has no member named ${values.nodeId}, which is this node's id`);
  const peerUrls = members.map(({ peerUrl }) => peerUrl);
  const scheme = schemeFault(values, peerUrls, self);
  return scheme === undefined ? ok({ members, joinUrls: [] }) : refuse("initialCluster", scheme);
}

/** Other local users can connect to a loopback port, so even there peers need a secret. The user's nodes share a private file. */
function localSecretFileOf(values: Values, { homeDirectory }: ConfigSources): string | undefined {
  if (!lacksSecret(values) || !isLoopback(values.peerHost) || !homeDirectory) return undefined;
  return `${homeDirectory}/.local/state/keyhold/peer-secret`;
}

/** Whether API and peers would listen on one port of one address. */
function sharePort({ apiHost, apiPort, peerHost, peerPort }: Values): boolean {
  return apiPort === peerPort && (apiHost === peerHost || [apiHost, peerHost].some((host) => ["0.0.0.0", "::"].includes(host)));
}

/** The config of a node that joins: it learns from the cluster who the members are. */
function joining(values: Values): Result<Cluster, ConfigError> {
  if (values.initialCluster !== "") return refuse("join", "cannot be combined with initialCluster. Set only one");
  const parsed = parseUrls(values.join);
  if (!parsed.ok) return refuse("join", parsed.error);
  const scheme = schemeFault(values, parsed.value);
  return scheme === undefined ? ok({ members: [], joinUrls: parsed.value }) : refuse("join", scheme);
}

function invalid(option: string, message: string): ConfigError {
  return { option, message: `${option}: ${message}`, exitCode: 2 };
}

function refuse(option: string, message: string): Result<never, ConfigError> {
  return err(invalid(option, message));
}

function alone(values: Values): Member {
  return {
    id: values.nodeId,
    peerUrl: `${schemeOf(values.peerCertFile)}://${urlHost(values.peerHost)}:${values.peerPort}`,
    apiUrl: `${schemeOf(values.apiCertFile)}://${urlHost(values.apiHost)}:${values.apiPort}`,
  };
}

function schemeOf(certFile: string): "http" | "https" {
  return certFile === "" ? "http" : "https";
}

/** A host as part of a URL: IPv6 addresses in brackets. */
export function urlHost(host: string): string {
  return host.includes(":") ? `[${host}]` : host;
}

/** Whether a listener on `host` is reachable from this machine only. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || /^127(\.\d{1,3}){3}$/.test(host);
}

/** The error for a port that other machines can reach without protection, unless the operator has set `insecure`. */
function unprotected(values: Values): ConfigError | undefined {
  if (values.insecure) return undefined;
  const unsafe = (option: "apiHost" | "peerHost", why: string): ConfigError => {
    const ways = "listen on loopback, or pass --insecure (KEYHOLD_INSECURE=true) on a trusted network";
    return { ...invalid(option, `${values[option]} is not loopback and ${why}, ${ways}`), exitCode: 78 };
  };
  if (!isLoopback(values.apiHost)) {
    if (values.apiCertFile === "") return unsafe("apiHost", "the API is not encrypted. Set KEYHOLD_API_CERT_FILE");
    if (values.auth === "off" && values.apiClientCaFile === "")
      return unsafe("apiHost", "the API has no authentication. Set KEYHOLD_AUTH=required or KEYHOLD_API_CLIENT_CA_FILE");
  }
  if (isLoopback(values.peerHost)) return undefined;
  if (lacksSecret(values))
    return unsafe("peerHost", "peers are not authenticated. Set KEYHOLD_PEER_CERT_FILE or KEYHOLD_PEER_SECRET");
  return placeholderSecret.test(values.peerSecret) ? { ...invalid("peerSecret", publicSecret), exitCode: 78 } : undefined;
}

function securityWarnings(values: Values, peerUrls: readonly string[]): readonly string[] {
  const { peerHost, peerSecret, peerCertFile, insecure } = values;
  const warnings = placeholderSecret.test(peerSecret) ? [`peerSecret: ${publicSecret}`] : [];
  if (peerCertFile !== "" && peerSecret !== "") {
    // The URLs that count are stored in the data directory, and may differ from the configured ones.
    warnings.push(
      plaintextWarning(values, peerUrls) ??
        "peerSecret: with both a secret and a certificate, traffic to members whose peer URL is http:// is NOT ENCRYPTED. " +
          "Check with keyhold doctor, and remove the secret once all peer URLs are https://",
    );
  }
  if (peerCertFile === "" && !insecure && !isLoopback(peerHost)) {
    warnings.push(
      `peerHost: ${peerHost} is not loopback and peer traffic is NOT ENCRYPTED: the peer secret only authenticates. ` +
        "Use peer certificates (KEYHOLD_PEER_CERT_FILE) unless the network is trusted",
    );
  }
  return warnings;
}

/** What example settings have in place of a secret. */
const placeholderSecret = /^(replace|change)-?me/i;

const publicSecret =
  "the placeholder from the example settings is public. Generate a secret (openssl rand -hex 32) and set " +
  "KEYHOLD_PEER_SECRET or KEYHOLD_PEER_SECRET_FILE on every node";

/** Kubernetes announces services in variables such as KEYHOLD_SERVICE_HOST and KEYHOLD_PORT_7001_TCP; those are not options. */
const announcedByPlatform = /^KEYHOLD(_[A-Z0-9_]+)?_(SERVICE_(HOST|PORT)|PORT_\d+_(TCP|UDP))|^KEYHOLD_PORT$/;

function unknownVariable(env: Readonly<Record<string, string | undefined>>): ConfigError | undefined {
  const spellings = Object.entries<OptionSpec>(options).flatMap(([name, spec]) => spellingsOf(name, spec));
  const known = [configFileEnv, ...spellings.map((one) => one.env)];
  for (const name of Object.keys(env)) {
    if (!name.startsWith("KEYHOLD_") || known.includes(name) || Object.hasOwn(commandVariables, name)) continue;
    if (announcedByPlatform.test(name)) continue;
    return { option: name, exitCode: 2, message: `${name}: unknown setting${suggestion(name, known)}` };
  }
  return undefined;
}
