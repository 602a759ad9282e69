/** Installs the chart with Helm on a real control plane, and runs its pods as processes. The tests are steps of one scenario. */
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { until } from "../cluster/until.ts";
import { lacks } from "../programs.ts";
import { Containers, containerPrograms, entrypoint } from "./containers.ts";
import { type ControlPlane, controlPlanePrograms, startControlPlane } from "./control-plane.ts";
import { allFeatures, chart, image } from "./helm.ts";
import { Kubelet } from "./kubelet.ts";

const waitMs = 120_000;

function lacksRoot() {
  if (process.getuid?.() === 0 || process.env["CI"] === "true") return false;
  process.stderr.write("Skipping the tests that run the chart's pods, because namespaces need root.\n");
  return true;
}

describe.skipIf(lacks(...controlPlanePrograms))("on Kubernetes", () => {
  let directory: string;
  let cluster: ControlPlane;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "keyhold-kubernetes-"));
    cluster = await startControlPlane(directory);
    for (const name of ["prod", "all"]) {
      const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
      await cluster.api("POST", "/api/v1/namespaces", { metadata: { name, labels } });
    }
  }, 2 * waitMs);

  afterAll(async () => {
    await cluster?.stop();
    rmSync(directory, { recursive: true });
  });

  test("every optional part is accepted, and its pods meet the restricted Pod Security level", async () => {
    // These definitions accept any fields: the API server checks only the metadata of such objects.
    for (const [group, kind] of [
      ["cert-manager.io", "Issuer"],
      ["cert-manager.io", "Certificate"],
      ["monitoring.coreos.com", "ServiceMonitor"],
      ["monitoring.coreos.com", "PrometheusRule"],
    ]) {
      const plural = `${kind.toLowerCase()}s`;
      const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
      await cluster.api("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
        metadata: { name: `${plural}.${group}` },
        spec: {
          group,
          scope: "Namespaced",
          names: { kind, plural },
          versions: [{ name: "v1", served: true, storage: true, schema }],
        },
      });
      await until(`${kind} is served`, waitMs, () => cluster.api("GET", `/apis/${group}/v1/${plural}`));
    }
    const notes = await cluster.helm(["install", "locks", chart, "--namespace", "all"], allFeatures);
    expect(notes).toContain("create secret generic locks-keyhold-metrics-token");
    await until("the last pod is admitted", waitMs, () => cluster.api("GET", "/api/v1/namespaces/all/pods/locks-keyhold-4"));
  });

  describe.skipIf(lacks(...containerPrograms) || lacksRoot())("a release under a writer", () => {
    const base = "/api/v1/namespaces/prod";
    const values = {
      image,
      minReadySeconds: 0,
      encryption: { existingSecret: "master-keys" },
      // The election timeout also limits handshakes between peers, and five nodes share their CPUs with a control plane here.
      settings: { KEYHOLD_ELECTION_TICKS: 250, KEYHOLD_AUTOPILOT_DEAD_MS: 6000 },
    };
    let containers: Containers;
    let kubelet: Kubelet;
    let writer: ChildProcessWithoutNullStreams;
    const writes: { key: string; value: number; error?: unknown }[] = [];

    const keyhold = (...args: string[]) => kubelet.exec("keyhold-0", [...entrypoint, ...args]);
    const secret = async (name: string) => (await cluster.api("GET", `${base}/secrets/keyhold-${name}`)).data;
    const decoded = async (name: string, key: string) => Buffer.from((await secret(name))[key], "base64").toString();
    const secrets = () => Promise.all(["admin-token", "ca", "tls"].map(secret));
    const podIds = async () => (await cluster.api("GET", `${base}/pods`)).items.map(({ metadata }) => metadata.uid);
    const helm = (command: string, changes: object) =>
      cluster.helm([command, "keyhold", chart, "--namespace", "prod"], { ...values, ...changes });

    async function apply(command: "install" | "upgrade", changes: object) {
      await helm(command, changes);
      Object.assign(values, changes);
      await rolledOut();
    }

    function rolledOut() {
      return until("the StatefulSet is rolled out", waitMs, async () => {
        expect(kubelet.incidents).toEqual([]);
        const { metadata, spec, status } = await cluster.api("GET", "/apis/apps/v1/namespaces/prod/statefulsets/keyhold");
        const counts = [status.replicas, status.updatedReplicas, status.availableReplicas];
        return (
          (status.observedGeneration === metadata.generation && counts.every((count) => count === spec.replicas)) || undefined
        );
      });
    }

    /** Requests `path` from `host` at `address`, with a verified certificate, from inside the first pod's network. */
    async function get(path: string, { host = "localhost", address = "127.0.0.1", headers = [] as string[] } = {}) {
      const authorization = `Authorization: Bearer ${await decoded("admin-token", "token")}`;
      return kubelet
        .sandboxOf("keyhold-0")
        .run(
          ...["curl", "--fail-with-body", "--cacert", join(directory, "ca.crt"), "--resolve", `${host}:7001:${address}`],
          ...[authorization, ...headers].flatMap((header) => ["--header", header]),
          `https://${host}:7001${path}`,
        );
    }

    /** Waits until the members are exactly the first `count` pods, all voting, and the writer has written since. Returns their ids. */
    async function settled(count: number): Promise<string[]> {
      const expected = Array.from({ length: count }, (_, ordinal) => `keyhold-${ordinal} voter`).join();
      const ids = await until(`${count} voters`, waitMs, async () => {
        expect(kubelet.incidents).toEqual([]);
        const { members, joint } = JSON.parse(await get("/v1/cluster"));
        const found = members.map(({ id, kind }) => `${id.split(".")[0]} ${kind}`);
        return !joint && found.sort().join() === expected ? members.map(({ id }) => id).sort() : undefined;
      });
      const before = writes.length;
      await until("more writes", waitMs, () => writes[before + 2]);
      return ids;
    }

    async function expectAllWrites() {
      const stored = JSON.parse(await keyhold("export", "--flat", "--format", "json"));
      expect(stored).toEqual(Object.fromEntries(writes.map(({ key, value }) => [key, value])));
    }

    beforeAll(async () => {
      containers = await Containers.create(directory);
      kubelet = new Kubelet(cluster.api, containers, { namespace: "prod", directory });
      const stringData = { keys: randomBytes(32).toString("hex") };
      await cluster.api("POST", `${base}/secrets`, { metadata: { name: "master-keys" }, stringData });
      await cluster.api("POST", `${base}/persistentvolumeclaims`, {
        metadata: { name: "backups" },
        spec: { accessModes: ["ReadWriteMany"], resources: { requests: { storage: "1Gi" } } },
      });
    });

    let hasFailed = false;
    afterEach(({ task }) => {
      if (task.result?.state === "fail" && !hasFailed) process.stderr.write(kubelet.log.slice(-20_000));
      hasFailed ||= task.result?.state === "fail";
    });

    /** A step is skipped after a failed one, because it would only wait for its timeout. */
    function step(name: string, run: () => Promise<void>) {
      test(name, async ({ skip }) => {
        skip(hasFailed);
        await run();
        expect(kubelet.incidents).toEqual([]);
      });
    }

    afterAll(async () => {
      await kubelet?.stop();
      await containers?.stop();
    });

    step("forms a cluster whose administrator token is the one in the Secret", async () => {
      await apply("install", {});
      writeFileSync(join(directory, "ca.crt"), await decoded("tls", "ca.crt"));
      const env = {
        KEYHOLD_ENDPOINTS: "https://keyhold.prod.svc:7001",
        KEYHOLD_CA_FILE: "/ca.crt",
        KEYHOLD_TOKEN: await decoded("admin-token", "token"),
      };
      const mounts = [
        { source: join(directory, "ca.crt"), target: "/ca.crt" },
        { source: fileURLToPath(new URL("writer.mjs", import.meta.url)), target: "/keyhold/writer.mjs" },
      ];
      const user = { runAsUser: 2000, runAsGroup: 2000, fsGroup: 2000 };
      writer = containers.start(await containers.addSandbox(), { env, mounts, user }, ["node", "writer.mjs"]);
      writer.stderr.pipe(process.stderr);
      createInterface(writer.stdout).on("line", (line) => writes.push(JSON.parse(line)));
      expect(await settled(3)).toEqual(["keyhold-0", "keyhold-1", "keyhold-2"]);
      await expect(kubelet.exec("keyhold-0", ["touch", "/file"])).rejects.toThrow("Read-only file system");
    });

    step("serves the Service's names, Prometheus at a pod's IP, and a browser behind port forwarding", async () => {
      const address = kubelet.sandboxOf("keyhold-1").ip;
      for (const host of ["keyhold", "keyhold.prod", "keyhold.prod.svc.cluster.local"])
        expect(await get("/v1/identity/self", { host, address })).toContain('"admin"');
      const prometheus = { host: "keyhold-headless.prod.svc.cluster.local", address, headers: [`Host: ${address}:7001`] };
      expect(await get("/metrics", prometheus)).toContain("keyhold_raft_has_leader 1");
      const browser = { headers: ["Host: localhost:9000", "Origin: https://localhost:9000"] };
      expect(await get("/v1/identity/self", browser)).toContain('"admin"');
    });

    step("restarts every pod in an upgrade, and keeps its secrets and members", async () => {
      const [pods, before] = [await podIds(), await secrets()];
      await apply("upgrade", { backup: { existingClaim: "backups" } });
      expect((await podIds()).filter((id) => pods.includes(id))).toEqual([]);
      expect(await secrets()).toEqual(before);
      expect(await settled(3)).toEqual(["keyhold-0", "keyhold-1", "keyhold-2"]);
    });

    step("rejects an upgrade that would stop the cluster or cannot apply to its volumes", async () => {
      await expect(helm("upgrade", { replicaCount: 1 })).rejects.toThrow("replicaCount: going from 3 to 1");
      await expect(helm("upgrade", { persistence: { size: "20Gi" } })).rejects.toThrow("persistence: Kubernetes cannot change");
      await expect(helm("upgrade", { encryption: {} })).rejects.toThrow("encryption.existingSecret: encryption cannot be");
    });

    step("replaces a member that lost its volume", async () => {
      const [, lost] = await podIds();
      await cluster.api("DELETE", `${base}/persistentvolumeclaims/data-keyhold-1`);
      await cluster.api("DELETE", `${base}/pods/keyhold-1`);
      await until("the pod is gone", waitMs, async () => !(await podIds()).includes(lost) || undefined);
      await until("a new member", waitMs, async () => (await get("/v1/cluster")).includes('"keyhold-1.') || undefined);
      await rolledOut();
      expect(await settled(3)).toEqual(["keyhold-0", expect.stringMatching(/^keyhold-1\./), "keyhold-2"]);
    });

    step("scales to 5, 3 and 5 voters, and takes a new certificate, without restarting a pod", async () => {
      const pods = await podIds();
      await apply("upgrade", { replicaCount: 5, tls: { extraDnsNames: ["keyhold.test"] } });
      const first = await settled(5);
      await apply("upgrade", { replicaCount: 3 });
      await settled(3);
      await apply("upgrade", { replicaCount: 5 });
      const second = await settled(5);
      expect(second.filter((id) => first.includes(id))).toEqual(first.slice(0, 3));
      expect((await podIds()).slice(0, 3)).toEqual(pods);
      await until("the new name", waitMs, () => get("/livez", { host: "keyhold.test" }).catch(() => undefined));
    });

    step("has failed no write, and lost none", async () => {
      writer.stdin.end();
      expect(await once(writer, "close")).toEqual([0, null]);
      expect(writes.filter(({ error }) => error !== undefined)).toEqual([]);
      await expectAllWrites();
    });

    async function uninstall() {
      await cluster.helm(["uninstall", "keyhold", "--namespace", "prod"]);
      await until("the pods are gone", waitMs, async () => (await podIds()).length === 0 || undefined);
    }

    step("comes back with its data and its token after it is uninstalled and installed again", async () => {
      await uninstall();
      await apply("install", {});
      await expectAllWrites();
    });

    step("starts from its encrypted backup after all volumes are lost", async () => {
      await keyhold("snapshot", "save", "--stale", "/backups/last.keyhold");
      const { storeId } = JSON.parse(await get("/v1/cluster"));
      expect(JSON.parse(await get("/v1/backups"))).toMatchObject({ encrypted: true, backups: [expect.anything()] });
      await uninstall();
      for (const ordinal of [0, 1, 2, 3, 4])
        await cluster.api("DELETE", `${base}/persistentvolumeclaims/data-keyhold-${ordinal}`);
      await apply("install", { replicaCount: 3, restoreFrom: "/backups/last.keyhold" });
      expect(JSON.parse(await get("/v1/cluster")).storeId).not.toBe(storeId);
      await expectAllWrites();
    });
  });
});
