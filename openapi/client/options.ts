import { release } from "../generated/operations.ts";
import { maskedUrl } from "./base/masked-url.ts";
import type { JsonForm } from "./config/value.ts";
import { type ClientTls, type Http, httpOf } from "./connection/host-fetch.ts";
import { defaultWireJson, wireJsonOf } from "./connection/json.ts";
import { tlsReaderOf } from "./connection/tls.ts";
import { type Environment, hostEnvironment, isNodeHost } from "./environment.ts";
import type { ClientHooks } from "./hooks.ts";

/** Options of `createClient`. */
export type ClientOptions = {
  /**
   * The base URLs of one or more nodes, such as `http://10.0.0.1:7001`. A URL may include a proxy's
   * path prefix. A user name and password in a URL are sent as Basic authentication, unless there
   * is a `token`, which needs the same header.
   */
  readonly endpoints: readonly string[];
  /**
   * The client's name in `keyhold clients`, and the default `owner` of its locks, leases and runs:
   * up to 256 bytes, without control characters. Default, also for an empty string: the host name
   * and process ID, or none in a browser.
   */
  readonly name?: string | undefined;
  /**
   * The one of `endpoints` to use while it works, such as the node in this client's zone. After a
   * failover, the client returns there once that node serves again. A URL that is not among
   * `endpoints` throws TypeError. Default, also for an empty string: the client starts at a random
   * endpoint.
   */
  readonly preferredEndpoint?: string | undefined;
  /**
   * Whether to use the cluster's other members when none of `endpoints` serves. A client does so only
   * if one of `endpoints` is a member's own API URL, and not that of a proxy. Default: true.
   */
  readonly followMembers?: boolean | undefined;
  /**
   * The deadline of a call, including all retries, in milliseconds from 1 to 86,400,000. Default:
   * 10,000, which outlasts a leader election.
   */
  readonly requestTimeoutMs?: number;
  /**
   * The timeout of one attempt, after which the client tries the next node, in milliseconds from 1
   * to 86,400,000. The client waits longer on a WebSocket to a node that is only slow. Default: 3,000.
   */
  readonly attemptTimeoutMs?: number;
  readonly retry?: Partial<RetryOptions>;
  /**
   * With `socket`, a long-lived client sends its frequent calls on the connection that its watches
   * share, where that is possible. With `rest`, every call is an HTTP request. Default: `socket`,
   * or `rest` in a browser and if `environment` has its own `fetch`, `openSocket` or `clock`.
   */
  readonly callsOver?: "socket" | "rest";
  /**
   * The authentication token: `khk_...` or a JWT. It never appears in an error message. Default:
   * none.
   *
   * To rotate the token while the client runs, pass a function. It is called for each request; if
   * it throws or returns no token, the client warns once and sends the previous token.
   */
  readonly token?: string | (() => string) | undefined;
  /** Extra headers for every request, for example for a proxy. */
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * The CA certificate for `https://` endpoints, in PEM. Default: the publicly trusted CAs. Node.js
   * only.
   *
   * To renew `ca`, `cert` or `key` while the client runs, pass a function. It is called for each
   * new connection; if it throws or the result is unusable, the client warns once and keeps all three.
   */
  readonly ca?: string | (() => string) | undefined;
  /** The client certificate for mutual TLS, in PEM. Requires `key`. Node.js only. */
  readonly cert?: string | (() => string) | undefined;
  readonly key?: string | (() => string) | undefined;
  /**
   * Replaces `JSON` for parsing and serializing values. Without it, a value is rejected if it has an
   * integer that JavaScript would round, such as a 64-bit ID. To read those, pass a lossless
   * implementation, such as `{ parse, stringify }` from lossless-json. It sees only your values, and
   * none of the protocol's fields. A rejected value fails the call, the watch or the live config's
   * key that has it.
   */
  readonly json?: JsonForm;
  /** Closes the client when it aborts, like `close`. */
  readonly signal?: AbortSignal;
  /** Callbacks for logging, metrics and tracing. */
  readonly hooks?: ClientHooks;
  /** Replaces the clock, randomness, fetch, sockets or warnings, mainly for tests. */
  readonly environment?: Partial<Environment>;
};

/** The retry policy: exponential backoff with full jitter. Delays are in milliseconds. */
export type RetryOptions = {
  /** The upper limit of the first random delay. It doubles with each retry. Default: 50. */
  readonly delayMsMin: number;
  /** The maximum delay. Default: 1,000. */
  readonly delayMsMax: number;
  /** The maximum number of attempts per call. Default: 50; the deadline usually comes first. */
  readonly attemptsMax: number;
};

/** Options of every call. */
export type CallOptions = {
  /**
   * Overrides the client's `requestTimeoutMs`. A value outside 0 to 86,400,000 rejects the call
   * with a TypeError.
   */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
};

/** Options of every read. */
export type ReadOptions = CallOptions & {
  /**
   * `linearizable` (the default) sees every write that was acknowledged earlier. `stale` reads the
   * node's local state.
   */
  readonly consistency?: "linearizable" | "stale";
  /** Wait until the node has reached this revision. */
  readonly minRevision?: number;
};

/** Options of every mutation. */
export type WriteOptions = CallOptions & {
  /**
   * The idempotency key. Default: a new UUID. A call with the same id and arguments returns the
   * same result, as long as the cluster remembers the id: for 24 hours or the next 100,000
   * requests, whichever ends first. With the default id, a call runs at most once even beyond that
   * limit.
   */
  readonly requestId?: string;
};

/** Options of the calls that change keys. */
export type OverrideOptions = {
  /**
   * In an emergency, the reason for making the change without the approval that a policy requires:
   * up to 256 bytes. The caller also needs the permission `override` on those keys. The change is
   * marked in history, audited and notified. Schemas and all other rules still apply.
   */
  readonly override?: string;
};

/** Options of the calls that change all keys under a prefix. */
export type PartsOptions = {
  /**
   * Change any number of keys, in as many revisions as that takes. This is not atomic: clients see
   * the states in between, and a failure leaves the earlier parts applied. Repeat the call to
   * resume. `timeoutMs` applies to each part. Throws TypeError together with a `requestId`.
   */
  readonly inParts?: boolean;
  /** With `inParts`, called after each part with the number of keys changed so far. */
  readonly onProgress?: (keys: number) => void;
};

/** The client's options with defaults filled in. */
export type Settings = {
  readonly endpoints: readonly string[];
  readonly preferredEndpoint: string | undefined;
  readonly followMembers: boolean;
  readonly requestTimeoutMs: number;
  readonly attemptTimeoutMs: number;
  readonly retry: RetryOptions;
  readonly callsOver: "socket" | "rest";
  readonly headers: Readonly<Record<string, string>>;
  /** Returns the `Keyhold-Client` header, which says who this client is. */
  readonly introduction: () => string;
  /**
   * Returns the current `Authorization` header for a URL under an endpoint. Undefined if the client
   * has no credentials.
   */
  readonly authorization: ((url: string) => string | undefined) | undefined;
  /** Whether the token comes from a function, and so may change. */
  readonly rotatesToken: boolean;
  readonly hooks: ClientHooks;
  readonly environment: Environment;
  /** For a user's value. */
  readonly json: JsonForm;
  /** For a request, a response or a message that may contain such values. */
  readonly wireJson: JsonForm;
  readonly http: Http;
  /** For a new connection: each access may read files. Undefined without `ca` and `cert`. */
  readonly tls: ClientTls | undefined;
};

/**
 * One day, the maximum of every duration option. Host timers overflow at 25 days and then fire at
 * once.
 */
export const timeMsMax = 86_400_000;

/**
 * Returns `value` as a number, since an environment variable makes it a string. Throws TypeError if
 * it is out of range or NaN.
 */
export function checkedOption(
  name: string,
  value: number,
  { min, max }: { readonly min: number; readonly max: number },
): number {
  if (value >= min && value <= max) return Number(value);
  const actual = typeof value === "number" ? value : JSON.stringify(value);
  throw new TypeError(`${name} is ${actual}: it must be a number from ${min} to ${max}`);
}

/**
 * Returns a call's timeout, which defaults to the client's. Throws TypeError if it is out of range.
 */
export function callTimeoutMs(settings: Settings, timeoutMs: number | undefined): number {
  return checkedOption("timeoutMs", timeoutMs ?? settings.requestTimeoutMs, {
    min: 0,
    max: timeMsMax,
  });
}

/** Fills in defaults and validates the options. Throws TypeError for an invalid one. */
export function toSettings(options: ClientOptions): Settings {
  if (options.endpoints.length === 0)
    throw new TypeError("endpoints is empty: pass the URL of at least one node");
  const name = nameIn(options);
  const environment: Environment = {
    ...hostEnvironment,
    ...(name && { owner: () => name }),
    ...options.environment,
  };
  if (
    hasOwnAuthorization(options) &&
    options.endpoints.some((endpoint) => basicOf(endpoint) !== undefined)
  )
    environment.warn?.(
      "the user name and password in an endpoint are not sent, because the Authorization header carries the token",
    );
  const readTls = tlsReaderOf(options, environment.warn);
  const time = { min: 1, max: timeMsMax };
  const json = options.json ?? JSON;
  const retry = { delayMsMin: 50, delayMsMax: 1_000, attemptsMax: 50, ...options.retry };
  const endpoints = options.endpoints.map(toBaseUrl);
  return {
    endpoints,
    preferredEndpoint: preferredAmong(endpoints, options.preferredEndpoint),
    followMembers: options.followMembers ?? true,
    requestTimeoutMs: checkedOption("requestTimeoutMs", options.requestTimeoutMs ?? 10_000, time),
    attemptTimeoutMs: checkedOption("attemptTimeoutMs", options.attemptTimeoutMs ?? 3_000, time),
    retry: {
      delayMsMin: checkedOption("retry.delayMsMin", retry.delayMsMin, { ...time, min: 0 }),
      delayMsMax: checkedOption("retry.delayMsMax", retry.delayMsMax, { ...time, min: 0 }),
      attemptsMax: checkedOption("retry.attemptsMax", retry.attemptsMax, {
        min: 1,
        max: Number.POSITIVE_INFINITY,
      }),
    },
    callsOver: callsOverOf(options),
    headers: { ...options.headers },
    introduction: introductionOf(name, environment),
    authorization: authorizationOf(options.token, environment) ?? basicAuthorization(options),
    rotatesToken: typeof options.token === "function",
    hooks: options.hooks ?? {},
    environment,
    json,
    wireJson: options.json ? wireJsonOf(json) : defaultWireJson(),
    http: httpOf(options.environment?.fetch, readTls),
    get tls() {
      return readTls?.();
    },
  };
}

function nameIn({ name }: ClientOptions): string | undefined {
  if (!name || isName(name)) return name || undefined;
  throw new TypeError("name must be a string of at most 256 bytes, without control characters");
}

function isName(name: unknown): name is string {
  if (typeof name !== "string" || /[\p{Cc}\p{Cs}]/u.test(name)) return false;
  return new TextEncoder().encode(name).length <= 256;
}

/**
 * The id is drawn at the first connection, because some hosts have no randomness while a module
 * loads. It is not first from `environment`, where two clients of a test may get the same one.
 */
function introductionOf(
  given: string | undefined,
  { owner, newRequestId, clock }: Environment,
): Settings["introduction"] {
  let id: string | undefined;
  let firstMs: number | undefined;
  return () => {
    const nowMs = clock.monotonicMs();
    firstMs ??= nowMs;
    // The age distinguishes a new client from one that reconnects.
    const ageMs = String(Math.floor(nowMs - firstMs));
    id ??= unlessThrown(hostEnvironment.newRequestId) ?? unlessThrown(newRequestId);
    const name = given ?? unlessThrown(owner);
    return String(
      new URLSearchParams({ ...(id && { id }), release, ageMs, ...(isName(name) && { name }) }),
    );
  };
}

/** A host may lack `crypto`, and an owner may exist only during a request. Neither may end a watch. */
function unlessThrown(read: (() => string | undefined) | undefined): string | undefined {
  try {
    return read?.();
  } catch {
    return undefined;
  }
}

/** An unlisted URL is not added, because a typing error would then go unnoticed, and get the token. */
function preferredAmong(endpoints: readonly string[], given: unknown): string | undefined {
  const text = String(given ?? "").trim();
  if (text === "") return undefined;
  const url = /^https?:/i.test(text) && URL.canParse(text) ? toBaseUrl(text) : text;
  if (endpoints.includes(url)) return url;
  throw new TypeError(
    `preferredEndpoint is ${maskedUrl(text)}: it must be one of the endpoints (${endpoints.join(", ")})`,
  );
}

function callsOverOf({ callsOver, environment }: ClientOptions): Settings["callsOver"] {
  if (callsOver === "socket" || callsOver === "rest") return callsOver;
  if (callsOver !== undefined)
    throw new TypeError(`callsOver is ${JSON.stringify(callsOver)}: it must be "socket" or "rest"`);
  // The timers of another clock might keep the process alive for an idle connection.
  const isReplaced = environment?.fetch ?? environment?.openSocket ?? environment?.clock;
  return isNodeHost() && !isReplaced ? "socket" : "rest";
}

function authorizationOf(
  token: ClientOptions["token"],
  { warn }: Environment,
): Settings["authorization"] {
  if (token === undefined) return undefined;
  let header = bearer(typeof token === "function" ? token() : token);
  let isFailing = false;
  return () => {
    try {
      if (typeof token === "function") header = bearer(token());
      isFailing = false;
    } catch (error) {
      // The token file may be half written. That must not fail a renewal, and the node will reject
      // the old token if it has expired. A parser's message may quote the token.
      const cause = Object(error).name === "SyntaxError" ? "SyntaxError" : String(error);
      if (!isFailing)
        warn?.(`The client cannot get its current token, and sends the previous one: ${cause}`);
      isFailing = true;
    }
    return header;
  };
}

function hasOwnAuthorization({ token, headers = {} }: ClientOptions): boolean {
  return (
    token !== undefined ||
    Object.keys(headers).some((name) => name.toLowerCase() === "authorization")
  );
}

/** Each endpoint gets only the credentials in its own URL. */
function basicAuthorization(options: ClientOptions): Settings["authorization"] {
  const all = options.endpoints.map((endpoint) => ({
    base: `${toBaseUrl(endpoint)}/`,
    header: basicOf(endpoint),
  }));
  if (hasOwnAuthorization(options) || all.every(({ header }) => header === undefined))
    return undefined;
  all.sort((a, b) => b.base.length - a.base.length);
  return (url) => all.find(({ base }) => `${url}/`.startsWith(base))?.header;
}

function basicOf(endpoint: string): string | undefined {
  const { username = "", password = "" } = URL.canParse(endpoint) ? new URL(endpoint) : {};
  if (username === "" && password === "") return undefined;
  // URL has percent-encoded every byte outside ASCII, and btoa takes one character per byte.
  const bytes = `${username}:${password}`.replace(/%([0-9a-f]{2})/gi, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return `Basic ${btoa(bytes)}`;
}

function bearer(token: string): string {
  if (typeof token !== "string")
    throw new TypeError("token must be a string, or a synchronous function that returns one");
  // A token read from a file often ends with a newline. The error for such a header would include
  // the token.
  const text = token.trim();
  if (!/^[\x21-\x7e]+$/.test(text))
    throw new TypeError("token is empty, or contains whitespace or non-ASCII characters");
  return `Bearer ${text}`;
}

export function toBaseUrl(endpoint: string): string {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol))
    throw new TypeError(
      `endpoint ${maskedUrl(String(endpoint))} is not an http(s) URL, such as http://10.0.0.1:7001`,
    );
  return url.origin + url.pathname.replace(/\/+$/, "");
}

/** Returns a copy of `fields` without the undefined ones. */
export function defined<Fields extends object>(
  fields: Fields,
): { [Name in keyof Fields]?: Exclude<Fields[Name], undefined> } {
  const kept: { [Name in keyof Fields]?: Fields[Name] } = {};
  for (const name of Object.keys(fields) as (keyof Fields)[])
    if (fields[name] !== undefined) kept[name] = fields[name];
  return kept as { [Name in keyof Fields]?: Exclude<Fields[Name], undefined> };
}
