/** Clients whose calls travel in one of three ways, each behind a TCP proxy that sees which. */
import { once } from "node:events";
import { connect as connectTcp, createServer, type Socket } from "node:net";
import { afterAll, beforeAll, expect, onTestFinished } from "vitest";
import {
  type ClientOptions,
  createClient,
  type KeyholdClient,
} from "../../../../openapi/client/index.ts";
import type { Grant } from "../../../../src/core/service/service.ts";
import { seed } from "../../../kit/replay.ts";
import { until } from "../../../kit/until.ts";
import { randomStreams } from "../../../simulation/world/random.ts";
import { must } from "../test-cluster-clients.ts";
import { type Nodes, startNodes } from "./nodes.ts";

export type Way = "over a socket" | "over REST" | "behind a balancer";

type Options = Partial<ClientOptions> & {
  /** The permissions of its principal. Default: those of an administrator. */
  readonly grants?: readonly Grant[];
  /** It makes calls that no socket carries, such as a put of a large value. */
  readonly needsRest?: true;
};

export type Connect = (options?: Options) => Promise<KeyholdClient>;

/** The requests of the calls that a socket carries. A renewal may take either way. */
const carriedBySocket = [
  /^(GET|PUT|DELETE) \/v1\/config\//,
  /^POST \/v1\/(add\/|batch|txn|acquire)/,
  /^POST \/v1\/locks\/.*\/(acquire|release|verify)/,
  /^(POST \/v1\/leases$|DELETE \/v1\/leases\/)/,
];

type Warm = {
  readonly client: KeyholdClient;
  readonly proxy: Awaited<ReturnType<typeof startProxy>>;
};

/**
 * Starts nodes for the calling suite, and returns a factory for warm clients. Tests share those
 * without options of their own. After each test, it checks the way that their calls took.
 */
export function withClients(way: Way): Connect {
  const random = randomStreams(seed).net;
  let nodes: Nodes;
  let admin: KeyholdClient;
  let principals = 0;
  const [all, unused]: Warm[][] = [[], []];
  beforeAll(async () => {
    nodes = await startNodes(way === "behind a balancer" ? 3 : 1);
    const endpoints = [`http://127.0.0.1:${nodes.apiPorts[0]}`];
    admin = createClient({ endpoints, token: nodes.adminToken });
  });
  afterAll(async () => {
    admin.close();
    await Promise.all(all.map(({ client, proxy }) => client.shutdown().finally(proxy.close)));
    await nodes.stop();
  });

  const tokenWith = async (grants: readonly Grant[]): Promise<string> => {
    const name = `p${++principals}`;
    const warm = { kind: "config", verbs: ["read", "write"], prefix: "warm/" } as const;
    await must(admin.identity.putRole(name, [warm, ...grants]));
    await must(admin.identity.putPrincipal(name, [name]));
    return (await must(admin.identity.createToken({ principal: name }))).token;
  };

  const warmUp = async ({ grants, ...options }: Options): Promise<Warm> => {
    const proxy = await startProxy(() => random.pick(nodes.apiPorts));
    const client = createClient({
      endpoints: [proxy.url],
      token: grants === undefined ? nodes.adminToken : await tokenWith(grants),
      callsOver: way === "over REST" ? "rest" : "socket",
      // On a busy machine, an attempt that timed out would be repeated in another way.
      attemptTimeoutMs: 30_000,
      requestTimeoutMs: 30_000,
      ...options,
    });
    all.push({ client, proxy });
    // A watch opens the socket at once. It is open over REST too, where no call may use it.
    await must(client.config.live("warm/none/").ready());
    await until("the socket takes writes", async () => {
      proxy.requests.length = 0;
      await must(client.config.put("warm/key", 1));
      return way === "over REST" || proxy.requests.length === 0;
    });
    return { client, proxy };
  };

  return async ({ needsRest, ...options } = {}) => {
    const isShared = Object.keys(options).length === 0;
    const warm = (isShared && unused.pop()) || (await warmUp(options));
    const { client, proxy } = warm;
    onTestFinished(() => {
      const isCarried = (line: string) => carriedBySocket.some((route) => route.test(line));
      const requests = proxy.requests.splice(0).filter(isCarried);
      if (isShared) unused.push(warm);
      if (way === "over REST") expect(proxy.socketCalls()).toBe(0);
      else if (!needsRest) expect(requests, "calls that left the socket").toEqual([]);
    });
    return client;
  };
}

/** Ties each new connection to the port that `choose` returns, as a Kubernetes Service does. */
async function startProxy(choose: () => number) {
  const requests: string[] = [];
  const open = new Set<Socket>();
  let socketCalls = 0;
  const server = createServer({ noDelay: true }, (near) => {
    const far = connectTcp({ host: "127.0.0.1", port: choose(), noDelay: true });
    for (const [from, to] of [
      [near, far],
      [far, near],
    ])
      from
        .on("error", () => {})
        .on("close", () => to.destroy())
        .pipe(to);
    open.add(near);
    // A client does not pipeline requests, so each begins a chunk.
    near.on("data", (chunk) => {
      const line = /^([A-Z]+ \S+) HTTP\/1\.1\r\n/.exec(chunk.toString("latin1"))?.[1];
      if (line !== undefined) requests.push(line);
    });
    // A client's frames are masked, but those of a node are not.
    far.on("data", (chunk) => {
      if (chunk.includes('42/watch,["answers"')) socketCalls++;
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    /** The method and target of each HTTP request. */
    requests,
    socketCalls: () => socketCalls,
    close() {
      server.close();
      for (const socket of open) socket.destroy();
    },
  };
}
