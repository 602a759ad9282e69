import type { ClientError, ProblemOf } from "./errors.ts";
import { present, type ReadOptions } from "./options.ts";
import { ok, type Result } from "./result.ts";
import type { Target, Transport } from "./transport.ts";

/** The signature of `config.getText`. */
export type GetText = (
  key: string,
  options?: ReadOptions & { readonly revision?: number },
) => Promise<Result<{ readonly text: string; readonly modRevision: number }, ProblemOf<"getConfig"> | ClientError>>;

/** Creates `config.getText`. */
export function createGetText(transport: Transport): GetText {
  return async (key, { timeoutMs, signal, revision, consistency, minRevision } = {}) => {
    const query = { ...present({ revision, consistency, minRevision }), raw: true };
    const send = async (target: Target) => {
      const fetched = await transport.rest.GET("/v1/config/{key}", {
        ...target,
        params: { path: { key }, query },
        parseAs: "text",
      });
      if (!fetched.response.ok) return fetched;
      const modRevision = Number(/\d+/.exec(fetched.response.headers.get("etag") ?? "")?.[0]);
      return { response: fetched.response, data: { text: fetched.data ?? "", modRevision } };
    };
    const reply = await transport.call({ operation: "getConfig", send, mutates: false, timeoutMs, signal });
    // The operation's type describes its JSON response, not the raw one.
    return reply.ok ? ok(reply.value.data as unknown as { readonly text: string; readonly modRevision: number }) : reply;
  };
}
