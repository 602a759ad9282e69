/**
 * Encodes requests and decodes responses. The types and the URL encoding are those of
 * openapi-fetch. Its client is not used, because it builds two `Headers` and a `Request` for each
 * call, and needs an AbortSignal.
 */
import { type Client, createQuerySerializer, defaultPathSerializer } from "openapi-fetch";
import type { paths } from "../../generated/types.ts";
import type { Settings } from "../options.ts";
import type { Fetched } from "./call-types.ts";
import type { SeenPosition } from "./idempotency.ts";
import { type Init, type Method, sendExactly } from "./names.ts";

/** The typed REST client. The options of every request must include a `Target`. */
export type Rest = Pick<Client<paths, "application/json" | "application/problem+json">, Method>;

const serializeQuery = createQuerySerializer();

/** Creates a REST client that records the store position in every response. */
export function createRest(
  { http, headers: common, authorization, wireJson }: Settings,
  seen: SeenPosition,
): Rest {
  const send = async (method: Method, template: string, init: Init): Promise<Fetched> => {
    const { params, cancellation, onProgress, bodySerializer = JSON.stringify } = init;
    const baseUrl = init.baseUrl.endsWith("/") ? init.baseUrl.slice(0, -1) : init.baseUrl;
    const fields = init.follows ? { ...params?.query, follows: init.follows } : params?.query;
    const query = fields === undefined ? "" : serializeQuery(fields);
    const path = defaultPathSerializer(template, params?.path ?? {}) + (query && `?${query}`);
    const body = init.body === undefined ? undefined : bodySerializer(init.body);

    const headers: Record<string, string> = {};
    if (body !== undefined) headers["content-type"] = "application/json";
    addHeaders(headers, common);
    addHeaders(headers, init.headers);
    addHeaders(headers, params?.header);
    const credentials = authorization?.(baseUrl + path);
    if (credentials !== undefined) headers["authorization"] = credentials;

    const responding = http({ method, baseUrl, path, headers, body, cancellation, onProgress });
    init.onSend?.();
    const response = await responding;

    const position = response.headers.get("keyhold-position");
    seen.note(position);
    if (position && (method === "GET" || seen.route === undefined)) [seen.route] = path.split("?");

    const { ok, text } = response;
    if (!ok) return { error: errorIn(text, wireJson), response };
    if (text === "") return { data: undefined, response };
    return { data: init.parseAs === "text" ? text : wireJson.parse(text), response };
  };
  const sender = (method: Method) => (template: string, init: Init) =>
    sendExactly(send, method, template, init);
  // The responses have only the members of `Response` that this package uses.
  return {
    GET: sender("GET"),
    PUT: sender("PUT"),
    POST: sender("POST"),
    PATCH: sender("PATCH"),
    DELETE: sender("DELETE"),
  } as unknown as Rest;
}

/** Like `Headers`, it ignores the case of a name, and trims a value, which may come from a file. */
function addHeaders(headers: Record<string, string>, added: Init["headers"] = {}): void {
  for (const name of Object.keys(added)) {
    const value = added[name];
    if (value !== undefined && value !== null) headers[name.toLowerCase()] = String(value).trim();
  }
}

/** A proxy's error page is returned as text. */
function errorIn(text: string, json: Settings["wireJson"]): unknown {
  try {
    return json.parse(text);
  } catch {
    return text;
  }
}
