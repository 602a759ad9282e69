/** Parses and validates raw setting values from flags, environment variables and config files. */
import { unreachable } from "../base/assert.ts";
import { ExactNumber } from "../base/exact-json.ts";
import type { Result } from "../base/result.ts";
import { err, ok } from "../base/result.ts";
import { parseFile } from "../formats/parse.ts";
import { isFields } from "../formats/reading.ts";
import { addressLengthMax, membersMax } from "../raft/ceilings.ts";
import { isNodeId } from "../raft/types.ts";

/** One name of an option, as a key in a config file, an environment variable and a flag. */
export type Spelling = { readonly name: string; readonly env: string; readonly flag: string };

type Described = {
  readonly env: string;
  readonly description: string;
  /** A clearer name, which the help and the manual show. The original name keeps working. */
  readonly preferred?: Spelling;
};
/** The declaration of one option. */
export type OptionSpec = Described &
  (
    | { readonly kind: "text"; readonly flag: string; readonly pattern: RegExp; readonly bound: string; readonly default: string }
    | { readonly kind: "secret"; readonly pattern: RegExp; readonly bound: string; readonly default: string }
    | {
        readonly kind: "integer";
        readonly flag: string;
        readonly min: number;
        readonly max: number;
        /** A wider range that an earlier release accepted. Values in it are clamped to `min` and `max`, with a warning. */
        readonly clamped?: { readonly min?: number; readonly max?: number };
        readonly unit: string;
        readonly default: number;
      }
    | { readonly kind: "choice"; readonly flag: string; readonly choices: readonly string[]; readonly default: string }
    | { readonly kind: "boolean"; readonly flag: string; readonly default: boolean }
    | { readonly kind: "members" | "urls"; readonly flag: string; readonly bound: string; readonly default: string }
  );

/** Why a node does not start. `exitCode` 2: the value is wrong. 78: it is valid, and refused as unsafe. */
export type ConfigError = { readonly option: string; readonly message: string; readonly exitCode: 2 | 78 };

/** A member of the initial cluster. */
export type Member = { readonly id: string; readonly peerUrl: string; readonly apiUrl: string };

/** Validates `raw`, trimming text first. `origin` names the flag, variable or file for the error message. */
export function parseValue(
  name: string,
  spec: OptionSpec,
  raw: unknown,
  origin: string,
): Result<string | number | boolean, ConfigError> {
  const wrong = (bound: string): Result<never, ConfigError> => {
    const shown = spec.kind === "secret" ? "the value" : JSON.stringify(raw);
    const message = `${name}: ${shown} (from ${origin}) is not ${bound}`;
    return err({ option: name, message, exitCode: 2 });
  };
  const value = typeof raw === "string" ? raw.trim() : raw;
  switch (spec.kind) {
    case "integer": {
      const number = typeof value === "string" && /^-?\d{1,16}$/.test(value) ? Number(value) : value;
      const { min, max } = { ...spec, ...spec.clamped };
      const inside = typeof number === "number" && Number.isSafeInteger(number) && number >= min && number <= max;
      return inside ? ok(number) : wrong(`an integer from ${spec.min} to ${spec.max} (${spec.unit})`);
    }
    case "boolean":
      if (value === true || value === "true" || value === "1") return ok(true);
      if (value === false || value === "false" || value === "0") return ok(false);
      return wrong("true or false");
    case "choice":
      return typeof value === "string" && spec.choices.includes(value) ? ok(value) : wrong(`one of ${spec.choices.join(", ")}`);
    case "text":
    case "secret":
      return typeof value === "string" && spec.pattern.test(value) ? ok(value) : wrong(spec.bound);
    case "members":
    case "urls":
      return typeof value === "string" ? ok(value) : wrong(spec.bound);
    default:
      return unreachable(spec);
  }
}

/** Parses `id=peerUrl|apiUrl,...`; the error completes "initialCluster: ". */
export function parseMembers(text: string): Result<readonly Member[], string> {
  const members: Member[] = [];
  for (const part of text.split(",")) {
    const match = /^([^=|]+)=([^|]+)\|([^|]+)$/.exec(part.trim());
    const [, id = "", peerUrl = "", apiUrl = ""] = match ?? [];
    if (match === null || !isNodeId(id)) return err(`${JSON.stringify(part.trim())} is not id=peerUrl|apiUrl`);
    const peer = originOf(peerUrl);
    const api = originOf(apiUrl);
    if (peer === undefined) return err(`${JSON.stringify(peerUrl)} is not a URL of the form http(s)://host:port`);
    if (api === undefined) return err(`${JSON.stringify(apiUrl)} is not a URL of the form http(s)://host:port`);
    if (members.some((member) => member.id === id)) return err(`the id ${id} appears twice`);
    if (members.some((member) => member.peerUrl === peer)) return err(`the peer URL ${peer} appears twice`);
    members.push({ id, peerUrl: peer, apiUrl: api });
  }
  if (members.length > membersMax) return err(`has ${members.length} members; the limit is ${membersMax}`);
  return ok(members);
}

/** Parses `url,...`; the error completes "join: ". */
export function parseUrls(text: string): Result<readonly string[], string> {
  const urls: string[] = [];
  for (const part of text.split(",")) {
    const url = originOf(part.trim());
    if (url === undefined) return err(`${JSON.stringify(part.trim())} is not a URL of the form http(s)://host:port`);
    if (!urls.includes(url)) urls.push(url);
  }
  return urls.length > membersMax ? err(`has ${urls.length} URLs; the limit is ${membersMax}`) : ok(urls);
}

/** `http://host:port` or `https://host:port` of a URL that has nothing else in it. */
function originOf(text: string): string | undefined {
  if (!URL.canParse(text)) return undefined;
  const url = new URL(text);
  const bare = url.pathname === "/" && url.search === "" && url.hash === "" && url.username === "" && url.password === "";
  if (url.origin.length > addressLengthMax) return undefined;
  if (!bare || (url.protocol !== "http:" && url.protocol !== "https:")) return undefined;
  // URL drops a default port; peers connect to what is written.
  return url.origin;
}

/** Reads option values from a YAML, JSON or TOML file and rejects names that are not options. */
export function readFileValues(
  path: string,
  read: (path: string) => Uint8Array | string,
  known: readonly string[],
): Result<Readonly<Record<string, unknown>>, ConfigError> {
  const refuse = (message: string) => err({ option: "config", message: `config file ${path}: ${message}`, exitCode: 2 as const });
  let bytes: Uint8Array | string;
  try {
    bytes = read(path);
  } catch (error) {
    return refuse(error instanceof Error ? error.message : String(error));
  }
  // Any other name means YAML or JSON, whatever its extension suggests.
  const name = /\.(?:toml|jsonc?)$/i.test(path) ? path : "settings.yaml";
  const parsed = parseFile(bytes, { name, warn: () => {} });
  if (!parsed.ok) return refuse(parsed.error);
  if (parsed.value.length > 1) return refuse(`has ${parsed.value.length} documents, but must have one`);
  const [content = {}] = parsed.value;
  if (!isFields(content)) return refuse("must be a map of setting names to values");
  const settings = Object.entries(content);
  for (const [name] of settings) {
    if (!known.includes(name)) return refuse(`unknown setting ${name}${suggestion(name, known)}`);
  }
  return ok(
    Object.fromEntries(settings.map(([name, value]) => [name, value instanceof ExactNumber ? Number(value.text) : value])),
  );
}

/** `; did you mean X?` when a known name is close to `name`, else nothing. */
export function suggestion(name: string, known: readonly string[]): string {
  const close = known
    .map((candidate) => ({ candidate, distance: editDistance(name, candidate) }))
    .filter(({ distance }) => distance <= 3)
    .sort((a, b) => a.distance - b.distance)[0];
  return close === undefined ? "" : `; did you mean ${close.candidate}?`;
}

function editDistance(a: string, b: string): number {
  let previous = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let row = 1; row <= a.length; row += 1) {
    const current = [row];
    for (let column = 1; column <= b.length; column += 1) {
      const substituted = (previous[column - 1] ?? 0) + (a[row - 1] === b[column - 1] ? 0 : 1);
      current.push(Math.min(substituted, (previous[column] ?? 0) + 1, (current[column - 1] ?? 0) + 1));
    }
    previous = current;
  }
  return previous[b.length] ?? 0;
}
