/** A cluster of one build, which programs reach directly or over a slow link. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { get } from "../../kit/tls-files.ts";
import { until } from "../../kit/until.ts";
import type { System } from "../compare/systems.ts";
import { startCluster } from "../recovery/cluster.ts";
import { twoCores } from "../recovery/recovery.ts";

/** A built checkout, and its `keyhold` command. */
export type Build = { readonly root: string; readonly main: string };

export type Site = AsyncDisposable & {
  readonly build: Build;
  readonly cluster: System;
  readonly distantUrls: readonly string[];
};

const oneWayMs = 10;

export async function startSite(build: Build): Promise<Site> {
  const cluster = await startCluster("keyhold", twoCores().nodes, { main: build.main });
  const relays = await Promise.all(cluster.urls.map(startRelay));
  const stop = async () => {
    for (const relay of relays) relay[Symbol.dispose]();
    await cluster[Symbol.asyncDispose]();
  };
  try {
    for (const url of cluster.urls)
      await until("the cluster version has risen", async () => {
        const status = await get(`${url}/v1/cluster`);
        return JSON.parse(status?.text ?? "{}").clusterVersion > 1;
      });
  } catch (error) {
    await stop();
    throw error;
  }
  const distantUrls = relays.map(({ url }) => url);
  return { build, cluster, distantUrls, [Symbol.asyncDispose]: stop };
}

/** A slow link to one node. */
export type Relay = Disposable & {
  readonly url: string;
  /** The open connections that it forwards. */
  readonly clients: ReadonlySet<Socket>;
  /** From now on, it accepts new connections and never responds on them. */
  readonly silence: () => void;
};

export async function startRelay(url: string): Promise<Relay> {
  const clients = new Set<Socket>();
  let isSilent = false;
  const server = createServer({ noDelay: true }, (client) => {
    if (isSilent) return void client.on("error", () => undefined).resume();
    clients.add(client.on("close", () => clients.delete(client)));
    const node = connect({ port: Number(new URL(url).port), host: "127.0.0.1", noDelay: true });
    forwardLate(client, node);
    forwardLate(node, client);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    clients,
    silence() {
      isSilent = true;
    },
    [Symbol.dispose]: () => void server.close(),
  };
}

function forwardLate(from: Socket, to: Socket): void {
  from.on("data", (bytes) => setTimeout(() => to.write(bytes), oneWayMs));
  from.on("close", () => setTimeout(() => to.end(), oneWayMs));
  // A killed program resets its connections, and `close` follows.
  from.on("error", () => undefined);
}
