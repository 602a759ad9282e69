// Shorthands for REST calls in longer scenarios.
import { type Answer, send, type TestApi } from "./harness.ts";

/** Calls under `/v1`, authenticated with `token` if it is given. */
export function callsOf(api: () => TestApi, token?: string) {
  const own = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const post = (path: string, body: object = {}, headers = {}) =>
    send(api(), "POST", `/v1/${path}`, { body, headers: { ...own, ...headers } });
  const put = (key: string, value: unknown, headers = {}) =>
    send(api(), "PUT", `/v1/config/${key}`, {
      body: JSON.stringify(value),
      headers: { "content-type": "application/json", ...own, ...headers },
    });
  return {
    post,
    put,
    get: (path: string, headers = {}) =>
      send(api(), "GET", `/v1/${path}`, { headers: { ...own, ...headers } }),
    remove: (path: string) => send(api(), "DELETE", `/v1/${path}`, { headers: own }),
    /** The revision of a put. */
    written: async (key: string, value: unknown, headers = {}) =>
      Number((await put(key, value, headers)).body["modRevision"]),
  };
}

/** The problem code, or the status of any other response. */
export async function outcomeOf(asked: Promise<Answer>): Promise<unknown> {
  const { status, body } = await asked;
  return status < 400 ? status : body["code"];
}

/** The fields of a grant that identify the hold. */
export function holdIn({ body: { leaseId, fence } }: Answer): {
  readonly leaseId: unknown;
  readonly fence: unknown;
} {
  return { leaseId, fence };
}
