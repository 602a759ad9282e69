import { request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest, Agent as TlsAgent } from "node:https";
import type { LookupFunction } from "node:net";
import type { SecureContext } from "node:tls";
import { err, ok } from "../../src/core/base/result.ts";
import { afterEachHandshake } from "../../src/node/net/handshakes.ts";
import { guardResponse, responseHeadBytesMax } from "../../src/node/net/response-guard.ts";
import type { ApiPorts, CallNode } from "../ports.ts";

/** Forwarded requests return at most the member list, which is short. */
export const responseBytesMax = 256 * 1024;

/**
 * Returns this node's certificate and CA. It is called for each request, because certificates can
 * be reloaded.
 */
export type CallTls = () => SecureContext;

/** Implements `callNode` over HTTP, with a new connection for each request. */
export function httpNodeCall(
  timers: Pick<ApiPorts["timers"], "after">,
  tls: CallTls,
  lookup: LookupFunction,
): CallNode {
  return ({ url, method, path, headers, bytes, timeoutMs, isTimeoutPerRoundTrip }) => {
    const target = url + path;
    if (!URL.canParse(target)) return Promise.resolve(err({ wasSent: false }));
    return new Promise((resolve) => {
      const isTls = target.startsWith("https:");
      const call = isTls
        ? httpsRequest(target, {
            method,
            headers,
            lookup,
            agent: new TlsAgent({ secureContext: tls() }),
          })
        : httpRequest(target, { method, headers, lookup, agent: false });
      guardResponse(call, responseHeadBytesMax + responseBytesMax);
      let wasSent = false;
      const failCall = (): void => {
        stopTimer();
        call.destroy();
        resolve(err({ wasSent }));
      };
      let stopTimer = timers.after(timeoutMs, failCall);
      if (isTimeoutPerRoundTrip)
        afterEachHandshake(call, () => {
          stopTimer();
          stopTimer = timers.after(timeoutMs, failCall);
        });
      call.once("socket", (socket) => {
        socket.once(isTls ? "secureConnect" : "connect", () => {
          wasSent = true;
        });
      });
      call.on("error", failCall);
      call.once("close", failCall);
      call.once("response", (response) => {
        const parts: Buffer[] = [];
        response.on("error", failCall);
        response.on("data", (part: Buffer) => void parts.push(part));
        response.once("end", () => {
          stopTimer();
          const status = response.statusCode ?? 0;
          // A Keyhold node never redirects.
          if (status < 200 || (status >= 300 && status < 400)) return failCall();
          resolve(
            ok({
              status,
              headers: forwardedHeaders(response.headers),
              body: Buffer.concat(parts).toString(),
            }),
          );
        });
      });
      call.end(bytes);
    });
  };
}

function forwardedHeaders(headers: IncomingMessage["headers"]): readonly string[] {
  const contentType = headers["content-type"];
  const retryAfter = headers["retry-after"];
  return [
    ...(contentType === undefined ? [] : ["Content-Type", contentType]),
    ...(retryAfter === undefined ? [] : ["Retry-After", retryAfter]),
  ];
}
