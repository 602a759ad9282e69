/** A common client for Keyhold and etcd, for timing a write and its delivery to watches. */
import { until } from "../../kit/until.ts";
import { HttpClient } from "../http-client.ts";
import { RawWatcher } from "../raw-watcher.ts";
import { expectOk } from "../work.ts";
import { EtcdClient } from "./etcd-client.ts";
import type { SystemName } from "./systems.ts";

/** A client of one node. Values are texts without quotes. */
export type PlainClient = {
  /** Rejects unless the write was acknowledged. */
  readonly put: (key: string, value: string) => Promise<void>;
  /**
   * Watches `prefix` on one connection per element of `counts`, with that many watches each, and
   * reports every message. Resolves once all are established.
   */
  readonly watch: (
    counts: readonly number[],
    prefix: string,
    onText: (text: string) => void,
  ) => Promise<void>;
  readonly close: () => void;
};

const openMsMax = 60_000;

/** A client of the node at `url`. */
export function plainClient(system: SystemName, url: string): PlainClient {
  return system === "etcd" ? ofEtcd(url) : ofKeyhold(url);
}

function ofKeyhold(url: string): PlainClient {
  const http = new HttpClient(url);
  const watchers: RawWatcher[] = [];
  return {
    put: async (key, value) => {
      await expectOk(http, { method: "PUT", path: `/v1/config/${key}`, body: `"${value}"` });
    },
    watch: async (counts, prefix, onText) => {
      const open = { targets: [{ kind: "config", prefix }], from: "now" };
      const onEvents = (text: Buffer) => onText(text.toString("latin1"));
      for (const each of counts)
        watchers.push(new RawWatcher({ port: Number(new URL(url).port), open, each, onEvents }));
      await until(
        "all watches are open",
        openMsMax,
        () => watchers.every((watcher) => watcher.synced) || undefined,
      );
    },
    close: () => {
      http.close();
      for (const watcher of watchers) watcher.close();
    },
  };
}

function ofEtcd(url: string): PlainClient {
  const client = new EtcdClient(url);
  const watching: EtcdClient[] = [];
  return {
    put: async (key, value) => void (await client.put(key, value)),
    watch: async (counts, prefix, onText) => {
      const opened = counts.flatMap((length) => {
        const connection = new EtcdClient(url);
        watching.push(connection);
        return Array.from({ length }, () => connection.watch(prefix, onText));
      });
      await Promise.all(opened);
    },
    close: () => {
      for (const each of [client, ...watching]) each.close();
    },
  };
}
