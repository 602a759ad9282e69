import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startProxy } from "../../kit/nginx.ts";
import { freePorts } from "../../kit/ports.ts";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";
import { until } from "../../kit/until.ts";
import { lacks, program } from "../../programs.ts";
import { must, waitersOf, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

/** Traefik listens before a provider has given it routes. Here, the test decides when that happens. */
async function startTraefik(port: number) {
  const directory = temporaryDirectory();
  const flags = [
    `--entrypoints.web.address=127.0.0.1:${port}`,
    "--entrypoints.web.transport.lifecycle.gracetimeout=1ms",
    `--providers.file.directory=${directory}`,
    "--global.checknewversion=false",
    "--global.sendanonymoususage=false",
  ];
  const proxy = await startProxy([program("traefik"), ...flags, "--log.filepath"], port, () => "");
  onTestFinished(() => proxy[Symbol.asyncDispose]());
  const addRoutes = async () => {
    const routers = {
      keyhold: {
        rule: "(PathPrefix(`/v1`) && !Path(`/v1/cluster`)) || Path(`/livez`)",
        service: "keyhold",
      },
    };
    const servers = connect.endpoints().map((url) => ({ url }));
    const http = { routers, services: { keyhold: { loadBalancer: { servers } } } };
    writeFileSync(join(directory, "routes"), JSON.stringify({ http }));
    renameSync(join(directory, "routes"), join(directory, "routes.yaml"));
    await until("Traefik has its routes", async () => (await fetch(`${proxy.url}/livez`)).ok);
  };
  return { ...proxy, addRoutes };
}

test.skipIf(lacks("traefik")).each(["socket", "rest"])(
  "with calls over %s, a standby, a lock wait, a job and a live config outlast a restart of Traefik",
  async (callsOver) => {
    const [port] = await freePorts(1);
    const first = await startTraefik(port);
    await first.addRoutes();
    const [direct, warnings, unrouted] = [connect(), [], []];
    const client = connect({
      endpoints: [first.url],
      callsOver,
      environment: { warn: (text) => warnings.push(text) },
      hooks: { retry: ({ name, detail }) => detail.includes("404") && unrouted.push(name) },
    });
    const [election, lock, job] = ["election", "lock", "job"].map((name) => `${callsOver}-${name}`);
    const long = { ttlMs: 60_000, waitMs: 60_000 };
    const holds = await Promise.all(
      [election, lock].map((name) => must(direct.locks.acquire(name, long))),
    );
    const live = client.config.live(`${callsOver}/`);
    await must(live.ready());
    let finishJob: () => void;
    const results = Promise.all([
      client.elections.lead(election, { ttlMs: 60_000 }, () => "led"),
      client.locks.using(lock, long, () => "held"),
      client.jobs.run(
        job,
        { ttlMs: 60_000, tick: 1, rerun: true },
        () =>
          new Promise((resolve) => {
            finishJob = resolve;
          }),
      ),
    ]);
    await until("the job runs", () => finishJob !== undefined);
    for (const name of [election, lock])
      await until(`${name} has a waiter`, async () => (await waitersOf(direct, name)) === 1);

    await first[Symbol.asyncDispose]();
    const second = await startTraefik(port);
    finishJob();
    await until("each call has got several 404s", () =>
      [election, lock, job].every((name) => unrouted.filter((one) => one === name).length > 2),
    );
    await second.addRoutes();
    for (const hold of holds) await must(hold.release());

    expect(await results).toMatchObject([{ value: "led" }, { value: "held" }, { ok: true }]);
    const again = await direct.jobs.run(job, { ttlMs: 60_000, tick: 1, rerun: true }, () =>
      expect.unreachable(),
    );
    expect(again.ok).toBe(true);
    const { modRevision } = await must(direct.config.put(`${callsOver}/k`, 1));
    await until("the live config is current", () => live.revision >= modRevision);
    expect(warnings.filter((text) => /WebSocket|given up/.test(text))).toEqual([]);

    expect((await client.cluster.status()).error.code).toBe("bad_response");
    const wrong = connect({ endpoints: [`${second.url}/wrong`] });
    expect((await wrong.locks.acquire(lock, long)).error.code).toBe("bad_response");
  },
);
