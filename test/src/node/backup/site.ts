/** Clusters of one real process each, which share a backup location. */
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { call } from "../../../cluster/rest.ts";
import { freePorts } from "../../../kit/ports.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { testPeerSecret } from "../../../kit/test-cluster.ts";
import { TestNode } from "../../../kit/test-node.ts";
import { eventually } from "../../../kit/until.ts";

type Environment = Readonly<Record<string, string>>;

export class Site {
  readonly node: TestNode;
  /** For `snapshot restore --members`. */
  readonly member: string;

  private constructor(node: TestNode, member: string) {
    this.node = node;
    this.member = member;
  }

  /** Its node is stopped, has no data directory yet, and is killed after the test. */
  static async create(environment: Environment): Promise<Site> {
    const [apiPort, peerPort] = await freePorts(2);
    const dataDir = join(temporaryDirectory(), "n1");
    const apiUrl = `http://127.0.0.1:${apiPort}`;
    const node = new TestNode({
      id: "n1",
      apiUrl,
      dataDir,
      environment: {
        KEYHOLD_NODE_ID: "n1",
        KEYHOLD_DATA_DIR: dataDir,
        KEYHOLD_API_PORT: String(apiPort),
        KEYHOLD_PEER_PORT: String(peerPort),
        KEYHOLD_PEERS: `127.0.0.1:${peerPort}`,
        KEYHOLD_CLUSTER_SIZE: "1",
        KEYHOLD_PEER_SECRET: testPeerSecret,
        KEYHOLD_LOG_LEVEL: "info",
        KEYHOLD_BACKUP_INTERVAL_MS: "1000",
        ...environment,
      },
    });
    onTestFinished(() => node.kill());
    return new Site(node, `n1=http://127.0.0.1:${peerPort}|${apiUrl}`);
  }

  /** Stops the node if it runs, and starts it. `main` is the command of another release. */
  async start(environment: Environment = {}, main?: string): Promise<void> {
    await this.node.stop();
    this.node.start(main, environment);
  }

  /** Starts the node, and resolves with the id of its store once it is ready. */
  async serve(environment: Environment = {}, main?: string): Promise<string> {
    await this.start(environment, main);
    await this.node.untilReady();
    return (await this.get("/v1/cluster")).storeId;
  }

  async get(path: string) {
    return (await call(this.node.apiUrl, { path, timeoutMs: 10_000 }))?.body;
  }

  /** Writes the key `k`, and resolves with the body of the response. */
  async write(value: unknown) {
    const request = { method: "PUT", path: "/v1/config/k", json: value, timeoutMs: 10_000 };
    return (await call(this.node.apiUrl, request))?.body;
  }

  async read(): Promise<unknown> {
    return (await this.get("/v1/config/k")).value;
  }

  async expectServing(): Promise<void> {
    expect(await this.write("served")).toMatchObject({ modRevision: expect.any(Number) });
  }

  /** Writes, and waits for a backup with that write. The node lists its location before each. */
  async backUp(value: unknown): Promise<void> {
    const written = await this.write(value);
    expect(written).toMatchObject({ modRevision: expect.any(Number) });
    const { storeId } = await this.get("/v1/cluster");
    await eventually(async () =>
      expect((await this.get("/v1/backups")).backups).toContainEqual(
        expect.objectContaining({ storeId, revision: written.modRevision }),
      ),
    );
  }

  untilReplacedBy(replacedBy: string): Promise<void> {
    return eventually(async () => expect(await this.write("late")).toMatchObject({ replacedBy }));
  }

  untilWaiting(reason: string, detail: string): Promise<void> {
    return eventually(async () =>
      expect((await this.get("/readyz?verbose"))?.checks).toMatchObject([
        { reason, detail: expect.stringContaining(detail) },
      ]),
    );
  }

  untilBackupFails(why: string): Promise<void> {
    return eventually(async () =>
      expect((await this.get("/v1/backups")).lastFailure?.message).toContain(why),
    );
  }
}
