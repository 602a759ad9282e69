/** Runs the proxy configurations of the manual, with TLS on both sides, through a rolling restart. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { startNginxWith, startProxy } from "../kit/nginx.ts";
import { freePorts } from "../kit/ports.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { get } from "../kit/tls-files.ts";
import { until } from "../kit/until.ts";
import { lacks, program } from "../programs.ts";
import { certificateOf, lab } from "../src/node/security/tls/lab.ts";
import { readPage } from "./pages.ts";

const starters = {
  // It logs each refused connection as an error.
  nginx: (text, port) => startNginxWith(`error_log stderr crit; ${text}`, port),
  haproxy: (text, port) => startProxy([program("haproxy"), "-q", "-db", "-f"], port, () => text),
};

/** The block with this machine's addresses and files. */
async function documented(name, { urls }, port) {
  const directory = temporaryDirectory();
  const { cert, key } = await certificateOf("proxy");
  const files = { "ca.crt": lab.cert, "proxy.crt": cert, "proxy.key": key };
  for (const [file, text] of Object.entries({ ...files, "proxy.pem": `${cert}\n${key}` }))
    writeFileSync(join(directory, file), text);
  return RegExp(`\`\`\`${name}\\n(.*?)\`\`\``, "s")
    .exec(readPage("docs/operations/proxies.md"))[1]
    .replaceAll("/etc/keyhold", directory)
    .replaceAll(/n(\d)\.example\.org:7001/g, (_, n) => new URL(urls[n - 1]).host)
    .replace(/:?443 ssl/, `127.0.0.1:${port} ssl`);
}

for (const [name, start] of Object.entries(starters))
  test.skipIf(lacks(name))(
    `behind ${name}, a rolling restart fails no call and loses no lock`,
    async () => {
      await using cluster = await TestCluster.start({ tls: true });
      const [port] = await freePorts(1);
      await using _proxy = await start(await documented(name, cluster, port), port);
      const url = `https://127.0.0.1:${port}`;
      const client = createClient({ endpoints: [url], ca: lab.cert });
      onTestFinished(() => client.close());
      const live = client.config.live("orders/");
      await unwrap(live.ready());
      const hold = await unwrap(client.locks.acquire("leader", { ttlMs: 10_000 }));

      let [count, isRunning] = [0, true];
      onTestFinished(() => {
        isRunning = false;
      });
      const failures = [];
      const writing = (async () => {
        for (; isRunning; count++) {
          const done = await client.locks.using(
            "order",
            { ttlMs: 10_000, waitMs: 10_000 },
            (guard) => client.config.put("orders/last", count, { guard }),
          );
          if (!done.ok || !done.value.ok) failures.push(done);
        }
      })();
      for (const node of cluster.nodes) {
        await node.stop();
        // Without the SDK's retries, each request reaches one of the two nodes that are left.
        for (const _ of cluster.nodes)
          expect((await get(`${url}/livez`, 30_000))?.status).toBe(200);
        const before = count;
        await until(() => count > before + 1);
        node.start();
        await node.untilReady();
      }
      isRunning = false;
      await writing;

      expect(failures).toEqual([]);
      expect(await hold.release()).toMatchObject({ ok: true });
      await expect.poll(() => live.value).toEqual({ last: count - 1 });
      const metrics = await Promise.all(cluster.urls.map((one) => get(`${one}/metrics`, 30_000)));
      expect(metrics.map(({ text }) => text).join()).toMatch(/\nkeyhold_watch_sockets [1-9]/);
    },
  );
