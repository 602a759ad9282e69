/**
 * Installs the chart with Helm on one real control plane. Each group of tests has a namespace of
 * its own.
 */
import { execFile, execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect, promisify } from "node:util";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { root } from "../docs/pages.ts";
import { isFullSize } from "../kit/size.ts";
import { transcript } from "../kit/transcript.ts";
import { until } from "../kit/until.ts";
import { lacks, program } from "../programs.ts";
import { lastRelease } from "../upgrade/releases.ts";
import { containerPrograms } from "./containers.ts";
import {
  type ControlPlane,
  controlPlanePrograms,
  deleteUnavailablePods,
  startControlPlane,
} from "./control-plane.ts";
import { allFeatures, chart, image } from "./helm.ts";
import { JobRunner } from "./job-runner.ts";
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

const badSetting = [
  ...["upgrade", "keyhold", chart, "--reuse-values"],
  ...["--set", "settings.KEYHOLD_LOG_LEVEL=loud"],
];

/** Clears the incidents. A pod can be deleted while it is failing on the setting. */
function expectOnlyBadSetting({ kubelet }: Release) {
  const isBadSetting = (one: string) => / with 2( after SIGTERM)?$/.test(one);
  expect(kubelet.incidents.splice(0).filter((one) => !isBadSetting(one))).toEqual([]);
}

describe.skipIf(lacks(...controlPlanePrograms))("on Kubernetes", transcript, () => {
  const lacksPods = lacks(...containerPrograms, "git", "jq", "openssl") || lacksRoot();
  let directory: string;
  let cluster: ControlPlane;
  let jobs: JobRunner;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "keyhold-kubernetes-"));
    cluster = await startControlPlane(directory);
    if (!lacksPods) jobs = await JobRunner.start(cluster, join(directory, "jobs"));
    for (const name of ["all", "checks", "prod", "keyhold"]) {
      const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
      await cluster.api("POST", "/api/v1/namespaces", { metadata: { name, labels } });
    }
  }, 2 * waitMs);

  afterEach(() => expect(jobs?.incidents.splice(0) ?? []).toEqual([]));

  afterAll(async () => {
    await jobs?.stop();
    await cluster?.stop();
    rmSync(directory, { recursive: true });
  });

  /** From 1.37 on, the controller replaces unavailable pods first, and waits for them. */
  const startsWithUnavailable = async () =>
    Number.parseInt((await cluster.api("GET", "/version")).minor, 10) >= 37;

  /** Resolves when the release's running Job has seen this state, and has acted on it. */
  const untilAwaited = (name: string, state: string) =>
    until(`the Job waits for ${state}`, waitMs, () =>
      jobs.log
        .match(new RegExp(`^${name}-advance .*`, "gm"))
        ?.at(-1)
        .endsWith(state),
    );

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
    const setOf = (name: string) =>
      cluster.api("GET", `/apis/apps/v1/namespaces/checks/statefulsets/${name}`);
    const kubectl = (...args: string[]) =>
      promisify(execFile)(program("kubectl"), ["--namespace", "checks", ...args], {
        env: { HOME: directory, KUBECONFIG: cluster.kubeconfig },
      });

    /** `pods` has a character for each ordinal: + if the pod is ready, and - if it is not. */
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

    test("the controller deletes surplus pods and an outdated one together, while a pod is down", async () => {
      await report("keyhold5", "-++++");
      const ids = () =>
        Promise.all(
          [0, 1, 2, 3, 4].map((ordinal) => cluster.api("GET", `${base}/pods/keyhold5-${ordinal}`)),
        );
      const before = await ids();
      const values = { ...next, replicaCount: 3, skipQuorumCheck: true };
      expect(await helm("keyhold5", values, "--no-hooks")).toContain("skipQuorumCheck is set");
      const [first, expected] = (await startsWithUnavailable())
        ? [0, [false, true, true, false, false]]
        : [2, [true, true, false, false, false]];
      await until(
        `keyhold5-${first} is replaced`,
        waitMs,
        async () => (await podOf(`keyhold5-${first}`)).metadata.uid !== before[first].metadata.uid,
      );
      const kept = (await ids()).map(
        (pod, ordinal) => pod?.metadata.uid === before[ordinal].metadata.uid,
      );
      expect(kept).toEqual(expected);
    });

    test("after kubectl has scaled to a number other than zero, Helm must force the conflict once", async () => {
      const name = "keyhold-scaled";
      await helm(name, {});
      await kubectl("scale", `statefulset/${name}`, "--replicas=4");
      await expect(helm(name, {}, "--no-hooks")).rejects.toThrow("Apply failed with 1 conflict");
      await helm(name, {}, "--no-hooks", "--force-conflicts");
      await helm(name, { replicaCount: 5 }, "--no-hooks");
      expect((await setOf(name)).spec.replicas).toBe(5);
    });

    describe.skipIf(lacksPods)("with the chart's Jobs", () => {
      const partitionOf = async (name: string) =>
        (await setOf(name)).spec.updateStrategy.rollingUpdate.partition;
      const tagged = (tag: string) => ({ image: { ...image, tag } });

      /** The image tag of each of the three pods. */
      async function tagsOf(name: string) {
        const pods = await Promise.all([0, 1, 2].map((ordinal) => podOf(`${name}-${ordinal}`)));
        return pods.map(({ spec }) => spec.containers[0].image.split(":")[1]).join(" ");
      }

      const untilTags = (name: string, tags: string) =>
        expect.poll(() => tagsOf(name), { timeout: waitMs / 2 }).toBe(tags);

      async function install(name: string) {
        await helm(name, tagged("old"));
        await report(name, "+++");
      }

      /** Starts an update to the tag "new", and resolves when it has reached the last pod. */
      async function startUpdate(name: string, ...args: string[]) {
        await install(name);
        const interrupt = new AbortController();
        const outcome = cluster
          .helm(
            ["upgrade", name, chart, "--namespace", "checks", ...args],
            { minReadySeconds: 0, ...tagged("new") },
            interrupt.signal,
          )
          .catch(String);
        onTestFinished(() => interrupt.abort());
        await untilTags(name, "old old new");
        return { outcome, interrupt };
      }

      test("an update reaches a pod only when all are available, and Helm waits for the last", async () => {
        const name = "keyhold-steps";
        const { outcome } = await startUpdate(name, "--wait");
        await report(name, "---");
        await deleteUnavailablePods(cluster, "checks", name);
        await cluster.api("DELETE", `${base}/pods/${name}-0`);
        expect(await tagsOf(name)).toBe("old old new");

        await report(name, "+++");
        await untilTags(name, "old new new");
        await report(name, "--+");
        await untilAwaited(name, "2 updated, 1 available");
        await report(name, "-++");
        await untilAwaited(name, "2 updated, 2 available");
        await deleteUnavailablePods(cluster, "checks", name);
        expect(await tagsOf(name)).toBe("old new new");

        await report(name, "+++");
        await untilTags(name, "new new new");
        await untilAwaited(name, "3 updated, 2 available");
        await report(name, "+++");
        expect(await outcome).toContain("STATUS: deployed");
        expect(await partitionOf(name)).toBe(0);
      });

      test("a rollback ends a stalled update although no pod is ready", async () => {
        const name = "keyhold-back";
        const { outcome, interrupt } = await startUpdate(name);
        await untilAwaited(name, "1 updated, 2 available");
        interrupt.abort();
        await outcome;
        await report(name, "---");
        await cluster.helm(["rollback", name, "1", "--namespace", "checks"]);
        expect([await tagsOf(name), await partitionOf(name)]).toEqual(["old old old", 0]);
      });

      test("the Job of an interrupted upgrade keeps the partition that the next upgrade has set", async () => {
        const name = "keyhold-stale";
        const { outcome, interrupt } = await startUpdate(name);
        await untilAwaited(name, "1 updated, 2 available");
        interrupt.abort();
        await outcome;
        // The API server rejects this template, so the upgrade stays between its two Jobs.
        await expect(helm(name, { extraEnv: [{ name: "" }] })).rejects.toThrow("Required value");
        await report(name, "+++");
        await untilAwaited(name, "a later upgrade to apply its template");
        expect(await partitionOf(name)).toBe(2);
      });

      test("Helm upgrades after kubectl has restarted the pods, and has orphaned them to grow the volumes", async () => {
        const name = "keyhold-kubectl";
        await install(name);
        await helm(name, tagged("old"));
        const { metadata } = await podOf(`${name}-0`);
        await kubectl("rollout", "restart", `statefulset/${name}`);
        await until("the restart has reached the first pod", waitMs, async () => {
          await report(name, "+++");
          return (await podOf(`${name}-0`)).metadata.uid !== metadata.uid;
        });
        await report(name, "+++");
        await helm(name, tagged("old"));

        await kubectl("delete", "statefulset", name, "--cascade=orphan");
        await helm(name, { ...tagged("old"), persistence: { size: "20Gi" } });
        const [claim] = (await setOf(name)).spec.volumeClaimTemplates;
        expect(claim.spec.resources.requests.storage).toBe("20Gi");
      });
    });
  });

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
      "the chart of the last release upgrades to this one, and the cluster keeps its secrets and members",
      async () => {
        await release.helm("install", {}, chartOf(lastRelease.commit));
        await release.rolledOut();
        await release.startWriter();
        const [pods, before] = [await release.podIds(), await secrets()];
        // With this flag, the values that the released chart lacks get no defaults.
        const upgrade = ["upgrade", "keyhold", chart, "--namespace", "prod", "--reuse-values"];
        await cluster.helm([...upgrade, "--set", "image.tag=next"]);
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

    step("an update that skips the chart's checks waits while a voter is down", async () => {
      await release.kubelet.powerOff("keyhold-1");
      await release.helm("upgrade", { podLabels: { team: "platform" }, skipQuorumCheck: true });
      // Such a controller deletes this pod only if it still takes the other for ready.
      if (await startsWithUnavailable())
        await cluster.api("DELETE", `${release.base}/pods/keyhold-2`);
      await release.untilLogged(
        /keyhold-2 must not stop yet: the cluster would lose its quorum.*: keyhold-1/,
      );
      await release.moreWrites();
      release.kubelet.powerOn();
      await release.rolledOut();
    });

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
        await release.helm("install", { skipQuorumCheck: false });
        await release.rolledOut();
        expect(await release.stored()).toEqual(release.acknowledged());
      },
    );

    step(
      "a bad setting reaches only one pod, although the others lose their leader for a while",
      async () => {
        await release.startWriter();
        const quorum = (await release.podIds()).slice(0, 2);
        const interrupt = new AbortController();
        const stalled = cluster
          .helm([...badSetting, "--namespace", "prod"], undefined, interrupt.signal)
          .catch(String);
        onTestFinished(() => interrupt.abort());
        await release.untilLogged(/keyhold-2 .*KEYHOLD_LOG_LEVEL/);
        await release.kubelet.powerOff("keyhold-0");
        await untilAwaited("keyhold", "1 updated, 0 available");
        await deleteUnavailablePods(cluster, "prod", "keyhold");
        release.kubelet.powerOn();
        await untilAwaited("keyhold", "1 updated, 2 available");
        await release.moreWrites();
        expect((await release.podIds()).slice(0, 2)).toEqual(quorum);

        interrupt.abort();
        await stalled;
        await release.helm("upgrade", {});
        expectOnlyBadSetting(release);
        await release.rolledOut();
        await release.stopWriter();
      },
    );

    step("Helm starts the cluster again after kubectl has scaled it to zero", async () => {
      await release.follow("scale-to-zero");
      await until("the pods are gone", waitMs, async () => (await release.podIds()).length === 0);
      await release.helm("upgrade", {});
      await release.rolledOut();
      expect(await release.stored()).toEqual(release.acknowledged());
    });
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
        await cluster.helm([...badSetting, "-n", "keyhold", "--set", "skipQuorumCheck=true"]);
        await release.untilLogged(/keyhold-2 .*KEYHOLD_LOG_LEVEL/);
        await release.moreWrites();
        const survived = await crash();
        await release.deletePods(["keyhold-0", "keyhold-1"]);
        await release.untilLogged(/keyhold-0 .*KEYHOLD_LOG_LEVEL/);
        await release.follow("repair-pods");
        expectOnlyBadSetting(release);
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
