import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { Webhook } from "standardwebhooks";
import { onTestFinished } from "vitest";
import type { Notification } from "../../../../../src/tools/cli/notify/notifications.ts";
import { until } from "../../../../kit/until.ts";

export const secret = `whsec_${Buffer.from("a secret that is only for tests").toString("base64")}`;

type Received = { path?: string; headers: IncomingHttpHeaders; body: string };

/** Starts a webhook receiver for one test. It uses up `responses`, and then accepts everything. */
export async function startReceiver(...responses: ((response: ServerResponse) => unknown)[]) {
  const requests: Received[] = [];
  const server = createServer(async (request, response) => {
    const body = await text(request).catch(() => undefined);
    if (body === undefined) return;
    requests.push({ path: request.url, headers: request.headers, body });
    (responses.shift() ?? (() => response.end("ok")))(response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/hooks/t0ken`,
    requests,
    responses,
    /** Waits for `count` requests, and verifies the signatures of all. */
    async received(count: number) {
      await until(`${count} requests arrive`, () => requests.length >= count);
      return requests.map(
        ({ body, headers }) =>
          new Webhook(secret).verify(body, headers as Record<string, string>) as Notification,
      );
    },
  };
}

/** Lists each notification as its type and its keys. */
export function summaries(notifications: readonly Notification[]): string[] {
  return notifications.map(({ type, data }) => [type, ...data.changes.map((c) => c.key)].join(" "));
}
