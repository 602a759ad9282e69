/**
 * Installs the chart with Helm on one real control plane. Each group of tests has a namespace of
 * its own.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { root } from "../docs/pages.ts";
import { isFullSize } from "../kit/size.ts";
import { transcript } from "../kit/transcript.ts";
import { until } from "../kit/until.ts";
import { lacks } from "../programs.ts";
import { containerPrograms } from "./containers.ts";
import { type ControlPlane, controlPlanePrograms, startControlPlane } from "./control-plane.ts";
import { allFeatures, chart, image } from "./helm.ts";
import type { Kubelet } from "./kubelet.ts";
import { Release, waitMs } from "./release.ts";

function lacksRoot() {
  if (process.getuid?.() === 0 || process.env["CI"] === "true") return false;
  process.stderr.write(
    "Skipping the tests that run the chart's pods, because namespaces need root.\n",
  );
  return true;
}

/** A few lines without a stack trace, so that they fit into the tail of a truncated log. */
function summaryOf(error: Error, { log, incidents, terminations }: Kubelet) {
  const leader = [...log.matchAll(/^(\S+) .*"role":"leader"/gm)].at(-1)?.[1];
  const lines = [
    error.message,
    `last leader: ${leader}; last incident: ${incidents.at(-1)?.split("\n")[0] ?? "none"}`,
    ...[...terminations].map(([pod, { stage, line }]) => `${pod} ${stage}: ${line}`),
  ];
  return Object.assign(new Error(lines.join("\n")), { stack: "" });
}

describe.skipIf(lacks(...controlPlanePrograms))("on Kubernetes", transcript, () => {
  let directory: string;
  let cluster: ControlPlane;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "keyhold-kubernetes-"));
    cluster = await startControlPlane(directory);
    for (const name of ["all", "checks", "prod", "keyhold"]) {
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
      const schema = {
        openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
      };
      await cluster.api("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
        metadata: { name: `${plural}.${group}` },
        spec: {
          group,
          scope: "Namespaced",
          names: { kind, plural },
          versions: [{ name: "v1", served: true, storage: true, schema }],
        },
      });
      await until(`${kind} is served`, waitMs, () =>
        cluster.api("GET", `/apis/${group}/v1/${plural}`),
      );
    }
    const notes = await cluster.helm(
      ["install", "locks", chart, "--namespace", "all"],
      allFeatures,
    );
    expect(notes).toContain("create secret generic locks-keyhold-metrics-token");
    await until("the last pod is admitted", waitMs, () =>
      cluster.api("GET", "/api/v1/namespaces/all/pods/locks-keyhold-4"),
    );
  });

  describe("without a kubelet", () => {
    const base = "/api/v1/namespaces/checks";
    const next = { image: { ...image, tag: "next" } };
    const helm = (name: string, values: object, ...args: string[]) =>
      cluster.helm(["upgrade", "--install", name, chart, "--namespace", "checks", ...args], {
        image,
        minReadySeconds: 0,
        ...values,
      });
    const podOf = (name: string) =>
      until(`${name} exists`, waitMs, () => cluster.api("GET", `${base}/pods/${name}`));

    /** `pods` has a character for each ordinal: + if the pod is ready. */
    async function report(name: string, pods: string) {
      for (const [ordinal, mark] of [...pods].entries()) {
        await podOf(`${name}-${ordinal}`);
        const conditions = [
          {
            type: "Ready",
            status: mark === "+" ? "True" : "False",
            lastTransitionTime: "2020-01-01T00:00:00Z",
          },
        ];
        await cluster.api("PATCH", `${base}/pods/${name}-${ordinal}/status`, {
          status: { phase: "Running", conditions },
        });
      }
    }

    beforeAll(async () => {
      for (const replicaCount of [1, 3, 5]) await helm(`keyhold${replicaCount}`, { replicaCount });
    }, waitMs);

    test.each([
      ["+", next, "accepted"],
      ["+++", next, "accepted"],
      ["-++", next, "would stop keyhold3-2 while keyhold3-0 is not ready"],
      ["-++", { replicaCount: 5, networkPolicy: { enabled: false } }, "accepted"],
      ["++-", next, "accepted"],
      ["---", next, "accepted"],
      ["-++++", next, "accepted"],
      ["--+++", next, "would stop keyhold5-4 while keyhold5-1, keyhold5-0 is not ready"],
      [
        "+-+++",
        { replicaCount: 3 },
        "would stop keyhold5-4, keyhold5-3 while keyhold5-1 is not ready",
      ],
      ["+++-+", { replicaCount: 3 }, "accepted"],
      [
        "+++++",
        { replicaCount: 3, podLabels: { a: "b" } },
        "Change replicaCount in an upgrade of its own",
      ],
      ["+++", { replicaCount: 1 }, "replicaCount: going from 3 to 1"],
      ["+++", { fullnameOverride: "other" }, "would replace the running cluster keyhold3"],
      ["+++", { clusterDomain: "cluster.test" }, "clusterDomain: the members know each other"],
      [
        "+++",
        { tls: { source: "existingSecret", existingSecret: "keyhold3-tls" } },
        "would delete the Secret keyhold3-tls",
      ],
      ["+++", { persistence: { size: "20Gi" } }, "persistence: Kubernetes cannot change"],
      [
        "+++",
        { encryption: { existingSecret: "keys" } },
        "encryption.existingSecret: encryption cannot be",
      ],
    ])("with the pods %s, an upgrade to %j gives: %s", async (pods, values, result) => {
      const name = `keyhold${pods.length}`;
      await report(name, pods);
      const upgrade = helm(name, { replicaCount: pods.length, ...values }, "--dry-run=server");
      await (result === "accepted"
        ? expect(upgrade).resolves.toContain("STATUS")
        : expect(upgrade).rejects.toThrow(result));
    });

    test("the controller deletes surplus pods and the highest outdated one together, while a lower pod is down", async () => {
      await report("keyhold5", "-++++");
      const ids = () =>
        Promise.all(
          [0, 1, 2, 3, 4].map((ordinal) => cluster.api("GET", `${base}/pods/keyhold5-${ordinal}`)),
        );
      const before = await ids();
      await helm("keyhold5", { ...next, replicaCount: 3, skipQuorumCheck: true });
      await until(
        "keyhold5-2 is replaced",
        waitMs,
        async () =>
          (await podOf("keyhold5-2")).metadata.uid !== before[2].metadata.uid || undefined,
      );
      const kept = (await ids()).map(
        (pod, ordinal) => pod?.metadata.uid === before[ordinal].metadata.uid,
      );
      expect(kept).toEqual([true, true, false, false, false]);
    });
  });

  const lacksPods = lacks(...containerPrograms, "git", "jq", "openssl") || lacksRoot();

  /**
   * Returns a function that defines the steps of a scenario. After a failed step, the others would
   * only wait for their timeouts.
   */
  function scenario(release: () => Release) {
    let hasFailed = false;
    afterEach(({ task }) => {
      if (task.result?.state === "fail" && !hasFailed)
        process.stderr.write(release().kubelet.log.slice(-20_000));
      hasFailed ||= task.result?.state === "fail";
    });
    afterAll(() => release()?.stop());
    return (name: string, run: () => Promise<void>) =>
      test(name, { timeout: 3 * waitMs }, async ({ skip }) => {
        skip(hasFailed);
        const { kubelet } = release();
        kubelet.terminations.clear();
        try {
          await run();
          expect(kubelet.incidents).toEqual([]);
        } catch (error) {
          process.stderr.write(`${inspect(error)}\n`);
          throw summaryOf(error, kubelet);
        }
      });
  }

  describe.skipIf(lacksPods)("routine changes under a writer", () => {
    let release: Release;
    const step = scenario(() => release);
    const secrets = () =>
      Promise.all(["admin-token", "ca", "tls"].map((name) => release.secret(name)));

    function chartOf(commit: string) {
      const archive = join(directory, `${commit}.tar`);
      execFileSync(
        "git",
        ["archive", `--prefix=${commit}/`, "--output", archive, commit, "deploy"],
        { cwd: root },
      );
      execFileSync("tar", ["-xf", archive], { cwd: directory });
      return join(directory, commit, "deploy/helm/keyhold");
    }

    beforeAll(async () => {
      release = await Release.create(cluster, { namespace: "prod", directory, family: "IPv4" });
    }, waitMs);

    step(
      "the chart of release 0.2.0 upgrades to this one, and the cluster keeps its secrets and members",
      async () => {
        await release.helm("install", {}, chartOf("fbefeb12"));
        await release.rolledOut();
        await release.startWriter();
        const [pods, before] = [await release.podIds(), await secrets()];
        // With this flag, the values that the released chart lacks get no defaults.
        await cluster.helm(["upgrade", "keyhold", chart, "--namespace", "prod", "--reuse-values"]);
        await release.rolledOut();
        expect((await release.podIds()).filter((id) => pods.includes(id))).toEqual([]);
        expect(await secrets()).toEqual(before);
        expect(await release.settled(3)).toEqual(["keyhold-0", "keyhold-1", "keyhold-2"]);
        await expect(release.kubelet.exec("keyhold-0", ["touch", "/file"])).rejects.toThrow(
          "Read-only file system",
        );
      },
    );

    step(
      "it serves the Service's names, Prometheus at a pod's IP, and a browser behind port forwarding",
      async () => {
        const address = release.kubelet.sandboxOf("keyhold-1").ip;
        for (const host of ["keyhold", "keyhold.prod", "keyhold.prod.svc.cluster.local"])
          expect(await release.get("/v1/identity/self", { host, address })).toContain('"admin"');
        const prometheus = {
          host: "keyhold-headless.prod.svc.cluster.local",
          address,
          headers: [`Host: ${address}:7001`],
        };
        expect(await release.get("/metrics", prometheus)).toContain("keyhold_raft_has_leader 1");
        const browser = { headers: ["Host: localhost:9000", "Origin: https://localhost:9000"] };
        expect(await release.get("/v1/identity/self", browser)).toContain('"admin"');
      },
    );

    step(
      "an update that skips the chart's checks, as Argo CD does, waits while a voter is down",
      async () => {
        await release.kubelet.powerOff("keyhold-1");
        await release.helm("upgrade", { podLabels: { team: "platform" }, skipQuorumCheck: true });
        await release.untilLogged(
          /keyhold-2 must not stop yet: the cluster would lose its quorum.*: keyhold-1/,
        );
        await release.moreWrites();
        release.kubelet.powerOn();
        await release.rolledOut();
      },
    );

    step(
      "pods that are deleted at once, as when machines expire, stop one at a time, even with --now",
      async () => {
        const pods = await release.podIds();
        await release.kubelet.powerOff("keyhold-1");
        release.skipLog();
        await cluster.api("DELETE", `${release.base}/pods`);
        await release.untilLogged(/keyhold-0 must not stop yet: the cluster would lose its quorum/);
        for (const pod of ["keyhold-0", "keyhold-2"])
          await cluster.api("DELETE", `${release.base}/pods/${pod}`, { gracePeriodSeconds: 1 });
        await release.moreWrites();
        release.kubelet.powerOn();
        await until("all pods are replaced", 2 * waitMs, async () =>
          (await release.podIds()).some((id) => pods.includes(id)) ? undefined : true,
        );
        await release.rolledOut();
        await release.settled(3);
      },
    );

    step(
      "it scales to 5 voters and takes a new certificate, without restarting a pod",
      async () => {
        const pods = await release.podIds();
        await release.helm("upgrade", {
          replicaCount: 5,
          tls: { extraDnsNames: ["keyhold.test"] },
        });
        await release.rolledOut();
        await release.settled(5);
        expect((await release.podIds()).slice(0, 3)).toEqual(pods);
        await until("the new name", waitMs, () =>
          release.get("/livez", { host: "keyhold.test" }).catch(() => undefined),
        );
      },
    );

    step(
      "a scale-down that skips the chart's checks keeps the quorum while a voter is dead",
      async () => {
        await release.kubelet.powerOff("keyhold-1");
        await release.helm("upgrade", { replicaCount: 3 });
        await until(
          "two pods are gone",
          waitMs,
          async () => (await release.podIds()).length === 3 || undefined,
        );
        await release.moreWrites();
        release.kubelet.powerOn();
        await release.rolledOut();
        await release.settled(3);
      },
    );

    step(
      "no write has failed, and all are there after it is uninstalled and installed again",
      async () => {
        await release.stopWriter();
        expect(release.writes.filter(({ error }) => error !== undefined)).toEqual([]);
        await cluster.helm(["uninstall", "keyhold", "--namespace", "prod"]);
        await until(
          "the pods are gone",
          waitMs,
          async () => (await release.podIds()).length === 0 || undefined,
        );
        await release.helm("install", {}, chartOf("3398e793"));
        await release.rolledOut();
        expect(await release.stored()).toEqual(release.acknowledged());
      },
    );

    step(
      "the chart of release 0.3.0 upgrades to this one, which warns of its grace period",
      async () => {
        await release.startWriter();
        const pods = await release.podIds();
        const upgrade = ["upgrade", "keyhold", chart, "--namespace", "prod", "--reuse-values"];
        expect(await cluster.helm([...upgrade, "--dry-run=server"])).toContain("Set it to 3600");
        await cluster.helm([...upgrade, "--set", "terminationGracePeriodSeconds=3600"]);
        await release.rolledOut();
        expect((await release.podIds()).filter((id) => pods.includes(id))).toEqual([]);
        await release.stopWriter();
        expect(release.writes.filter(({ error }) => error !== undefined)).toEqual([]);
      },
    );
  });

  describe.skipIf(lacksPods || !isFullSize)(
    "over IPv6, after kill -9 of all nodes under a writer with a lock, the manual",
    () => {
      const pods = ["keyhold-0", "keyhold-1", "keyhold-2"];
      let release: Release;
      const step = scenario(() => release);
      const storeId = async () => JSON.parse(await release.get("/v1/cluster")).storeId;

      beforeAll(async () => {
        release = await Release.create(cluster, {
          namespace: "keyhold",
          directory,
          family: "IPv6",
        });
        await release.helm("install", { backup: { existingClaim: "backups", intervalMinutes: 1 } });
        await release.rolledOut();
        await release.startWriter();
      }, 2 * waitMs);

      /**
       * Kills the nodes and the writer. The `lost` pods come back with empty volumes. Returns the
       * acknowledged writes.
       */
      async function crash(lost: readonly string[] = []) {
        await release.kubelet.powerOff(...pods);
        await release.stopWriter("SIGKILL");
        await release.noneReady();
        for (const pod of lost)
          await cluster.api("DELETE", `${release.base}/persistentvolumeclaims/data-${pod}`);
        await release.deletePods(lost);
        release.skipLog();
        release.kubelet.powerOn();
        return release.acknowledged();
      }

      async function expectRecovered(survived: object) {
        expect(survived).not.toEqual({});
        expect(await release.stored()).toMatchObject(survived);
        await expectServing();
      }

      async function expectServing() {
        const { fence } = release;
        await release.startWriter();
        expect(release.fence).toBeGreaterThan(fence);
        await release.settled(3);
        const doctor = () =>
          release.kubelet.exec("keyhold-0", ["keyhold", "doctor"]).then(() => "passes", String);
        await expect.poll(doctor, { timeout: waitMs / 3, interval: 1000 }).toBe("passes");
      }

      /** Resolves with a backup of the current store that has at least this revision. */
      async function untilBackedUp(revision = 0) {
        const store = await storeId();
        return until("a backup of this store", waitMs, async () => {
          const { backups } = JSON.parse(await release.get("/v1/backups"));
          return backups.find((backup) => backup.storeId === store && backup.revision >= revision);
        });
      }

      step("repairs pods that are all stuck on a bad setting", async () => {
        await cluster.helm([
          "upgrade",
          "keyhold",
          chart,
          "-n",
          "keyhold",
          "--reuse-values",
          "--set",
          "settings.KEYHOLD_LOG_LEVEL=loud",
        ]);
        await release.untilLogged(/keyhold-2 .*KEYHOLD_LOG_LEVEL/);
        await release.moreWrites();
        const survived = await crash();
        await release.deletePods(["keyhold-0", "keyhold-1"]);
        await release.untilLogged(/keyhold-0 .*KEYHOLD_LOG_LEVEL/);
        await release.follow("repair-pods");
        // A pod can be deleted while it is failing on the setting.
        const isBadSetting = (one: string) => / with 2( after SIGTERM)?$/.test(one);
        expect(release.kubelet.incidents.splice(0).filter((one) => !isBadSetting(one))).toEqual([]);
        await expectRecovered(survived);
      });

      step("stops all pods on request, although one is down", async () => {
        await release.stopWriter();
        await release.kubelet.powerOff("keyhold-1");
        await release.follow("stop-all");
        release.kubelet.powerOn();
        await release.rolledOut();
        await expectRecovered(release.acknowledged());
      });

      step("replaces a lost volume", async () => {
        const survived = await crash();
        await release.follow("replace-volume");
        await expectRecovered(survived);
        expect(await release.settled(3)).toEqual([
          "keyhold-0",
          expect.stringMatching(/^keyhold-1\./),
          "keyhold-2",
        ]);
      });

      step("recovers every write from the log of one survivor", async () => {
        // Every later write needs keyhold-0, whose log then has all of them.
        await release.kubelet.powerOff("keyhold-1");
        await release.moreWrites();
        const store = await storeId();
        const survived = await crash(["keyhold-1", "keyhold-2"]);
        await release.untilLogged(/keyhold-2 .*waiting for the leader to add this node/);
        await release.follow("recover-store", "recover-store-cleanup");
        expect(await storeId()).not.toBe(store);
        await expectRecovered(survived);
      });

      step("restores an encrypted backup after all volumes are lost", async () => {
        const { revision } = await untilBackedUp(release.writes[0].revision);
        await crash(pods);
        await release.untilLogged(/keyhold-0 .*KEYHOLD_RESTORE_FROM.*KEYHOLD_TAKE_OVER_FROM=/);
        await release.follow("restore");
        await release.untilLogged(/keyhold-0 .*took the backup location over/);
        await expectRecovered(release.acknowledged(revision));
      });

      step("starts empty beside old backups", async () => {
        await untilBackedUp();
        await crash(pods);
        // The values of the restore are still set.
        await release.untilLogged(
          /keyhold-0 .*KEYHOLD_TAKE_OVER_FROM names store .*already replaced/,
        );
        await release.follow("start-empty");
        expect(await release.stored()).toEqual({});
        release.writes.length = 0;
        await expectServing();
      });

      step("recovers administrator access", async () => {
        const stringData = { token: `khk_lost_${"a".repeat(43)}` };
        await cluster.api("PATCH", `${release.base}/secrets/keyhold-admin-token`, { stringData });
        await expect(release.get("/v1/identity/self")).rejects.toThrow("401");
        const survived = await crash();
        await release.rolledOut();
        await release.follow("recover-admin");
        await expectRecovered(survived);

        const notes = () => cluster.helm(["get", "notes", "keyhold", "--namespace", "keyhold"]);
        expect(await notes()).toContain("adminToken.recover is still set");
        await release.follow("remove-values");
        await release.settled(3);
        expect(await notes()).not.toContain("still set");
      });
    },
  );
});
