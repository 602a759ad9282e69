/**
 * This file has short ways to ask a running API, for tests that tell longer stories.
 */
import { type Answer, send, type TestApi } from "./harness.ts";

/** Calls under `/v1`, as the owner of `token` if there is one. */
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
    get: (path: string, headers = {}) => send(api(), "GET", `/v1/${path}`, { headers: { ...own, ...headers } }),
    remove: (path: string) => send(api(), "DELETE", `/v1/${path}`, { headers: own }),
    /** The revision of a put. */
    written: async (key: string, value: unknown, headers = {}) => Number((await put(key, value, headers)).body["modRevision"]),
  };
}

/** The code of a problem; the status of any other answer. */
export async function outcomeOf(asked: Promise<Answer>): Promise<unknown> {
  const { status, body } = await asked;
  return status < 400 ? status : body["code"];
}

/** What names the hold that an answer granted. */
export function holdIn({ body: { leaseId, fence } }: Answer): { readonly leaseId: unknown; readonly fence: unknown } {
  return { leaseId, fence };
}
