import { chmodSync, lstatSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TestNode } from "../kit/test-node.ts";
import { readRecording } from "./recordings.ts";

/** A file, or a directory when it has no bytes. */
type Item = { readonly path: string; readonly mode: number; readonly bytes: Uint8Array | null };

// biome-ignore lint/suspicious/noExplicitAny: the bodies follow the API of whichever release sent them
export type Reply = { readonly status: number; readonly body: any };

/**
 * The data directories of one cluster as a release left them, and the responses that the release
 * sent.
 */
export type Fixture = {
  readonly ids: readonly string[];
  /**
   * Members keep their addresses, so a fixture always runs on the ports that `keyhold dev` derives
   * from this one.
   */
  readonly basePort: number;
  readonly items: readonly Item[];
  /** Responses by request path. */
  readonly reads: Readonly<Record<string, Reply>>;
  /** Responses to writes, by idempotency key. */
  readonly writes: Readonly<Record<string, Reply>>;
  /** The nodes of a cluster that was killed, by what their logs hold. */
  readonly roles?: { readonly leader: string; readonly follower: string; readonly lagging: string };
};

/** Unpacks the data directories into `root`, one for each node id, with their original modes. */
export function unpackFixture(name: string, root: string): Fixture {
  const fixture: Fixture = readRecording(name);
  writeItems(root, fixture.items);
  return fixture;
}

export function writeItems(root: string, items: readonly Item[]): void {
  for (const { path, mode, bytes } of items) {
    if (bytes === null) mkdirSync(join(root, path));
    else writeFileSync(join(root, path), bytes);
    chmodSync(join(root, path), mode);
  }
}

/**
 * `path` and everything below it, relative to `root`. The lock of a data directory is a socket, and
 * is left out.
 */
export function itemsIn(root: string, path: string): readonly Item[] {
  const found = lstatSync(join(root, path));
  const mode = found.mode & 0o777;
  if (found.isFile()) return [{ path, mode, bytes: readFileSync(join(root, path)) }];
  if (!found.isDirectory()) return [];
  return [
    { path, mode, bytes: null },
    ...readdirSync(join(root, path)).flatMap((name) => itemsIn(root, join(path, name))),
  ];
}

/** The nodes of a fixture, with the settings that both releases accept. */
export function nodesOf(
  { ids, basePort }: Pick<Fixture, "ids" | "basePort">,
  root: string,
): readonly TestNode[] {
  const url = (offset: number) => `http://127.0.0.1:${basePort + offset}`;
  const members = ids.map((id, index) => `${id}=${url(101 + index)}|${url(1 + index)}`).join();
  return ids.map((id, index) => {
    const dataDir = join(root, id);
    const environment = {
      KEYHOLD_NODE_ID: id,
      KEYHOLD_DATA_DIR: dataDir,
      KEYHOLD_API_PORT: String(basePort + 1 + index),
      KEYHOLD_PEER_PORT: String(basePort + 101 + index),
      KEYHOLD_INITIAL_CLUSTER: members,
      KEYHOLD_PEER_SECRET: "known-to-all-nodes-of-the-upgrade-tests",
    };
    return new TestNode({ id, apiUrl: url(1 + index), dataDir, environment });
  });
}

/** The master key of the encrypted fixtures. */
export const masterKey = Buffer.alloc(32, 7).toString("hex");

/** Sends one request, such as `PUT /v1/config/a`. */
export async function send(
  url: string,
  request: string,
  json?: unknown,
  headers: Record<string, string> = {},
): Promise<Reply> {
  const [method = "GET", path] = request.split(" ");
  const body = json === undefined ? {} : { body: JSON.stringify(json) };
  const response = await fetch(url + path, {
    method,
    headers: { "content-type": "application/json", ...headers },
    ...body,
  });
  const text = await response.text();
  return { status: response.status, body: text === "" ? null : JSON.parse(text) };
}

/**
 * The acquire with which the fixtures' first waiter queued, under the idempotency key
 * `first-waiter`.
 */
export const firstWaiter = { ttlMs: 60_000, waitMs: 3_600_000, owner: "first-waiter" };
