/** A release named keyhold whose pods run, with an application that writes to it. */
import { type ChildProcessWithoutNullStreams, execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { expect } from "vitest";
import { root, runbooksOf } from "../docs/pages.ts";
import { until } from "../kit/until.ts";
import { program } from "../programs.ts";
import { Containers } from "./containers.ts";
import type { ControlPlane } from "./control-plane.ts";
import { chart, image } from "./helm.ts";
import { Kubelet } from "./kubelet.ts";

export const waitMs = 180_000;

type Options = {
  readonly namespace: string;
  readonly directory: string;
  readonly family: "IPv4" | "IPv6";
};

/** `exec` and `logs` need a real kubelet, so the stand-in's files serve them. */
const shellPrelude = `
helm() { "$HELM" "$@"; }
kubectl() {
  case $3 in
    exec) sh "$4.exec" "\${@:6}" ;;
    logs) cat "$4.log" ;;
    *) "$KUBECTL" "$@" ;;
  esac
}
`;

export class Release {
  readonly base: string;
  readonly kubelet: Kubelet;
  readonly writes: { key: string; value: number; revision?: number; error?: unknown }[] = [];
  /** The fence of the latest writer's lock. */
  fence = 0;
  private readonly values = {
    image,
    minReadySeconds: 0,
    encryption: { existingSecret: "master-keys" },
    // The election timeout also limits handshakes between peers, and five nodes share their CPUs
    // with a control plane here.
    settings: { KEYHOLD_ELECTION_TICKS: 200, KEYHOLD_AUTOPILOT_DEAD_MS: 6000 },
  };
  private writer: ChildProcessWithoutNullStreams;
  /** How much of the kubelet's log `untilLogged` has passed. */
  private logOffset = 0;
  private readonly cluster: ControlPlane;
  private readonly containers: Containers;
  private readonly options: Options;

  private constructor(cluster: ControlPlane, containers: Containers, options: Options) {
    this.cluster = cluster;
    this.containers = containers;
    this.options = options;
    this.base = `/api/v1/namespaces/${options.namespace}`;
    this.kubelet = new Kubelet(cluster.api, containers, options);
  }

  /** Prepares the namespace, and installs nothing. */
  static async create(cluster: ControlPlane, options: Options) {
    const directory = join(options.directory, options.namespace);
    mkdirSync(directory);
    symlinkSync(join(root, "deploy"), join(directory, "deploy"));
    const release = new Release(cluster, await Containers.create(directory, options.family), {
      ...options,
      directory,
    });
    const stringData = { keys: randomBytes(32).toString("hex") };
    await cluster.api("POST", `${release.base}/secrets`, {
      metadata: { name: "master-keys" },
      stringData,
    });
    await cluster.api("POST", `${release.base}/persistentvolumeclaims`, {
      metadata: { name: "backups" },
      spec: { accessModes: ["ReadWriteMany"], resources: { requests: { storage: "1Gi" } } },
    });
    return release;
  }

  async stop() {
    await this.kubelet.stop();
    await this.containers.stop();
  }

  /** The changes stay in effect for later calls. */
  helm(command: "install" | "upgrade", changes: object, source = chart) {
    return this.cluster.helm(
      [command, "keyhold", source, "--namespace", this.options.namespace],
      Object.assign(this.values, changes),
    );
  }

  /**
   * Runs runbook blocks of the Kubernetes page in one shell, beside a values.yaml with this
   * release's values.
   */
  async follow(...names: string[]) {
    const { directory, namespace } = this.options;
    const blocks = names.map((name) => runbooksOf("docs/operations/kubernetes.md").get(name));
    expect(blocks).not.toContain(undefined);
    writeFileSync(
      join(directory, "values.yaml"),
      JSON.stringify({ ...this.values, skipQuorumCheck: false }),
    );
    const programs = { HELM: program("helm"), KUBECTL: program("kubectl") };
    const env = {
      PATH: process.env["PATH"],
      HOME: directory,
      KUBECONFIG: this.cluster.kubeconfig,
      ...programs,
    };
    // `-e` ignores a failure inside a chain of `&&`.
    const commands = blocks.join("[ $? = 0 ]\n").replaceAll("-n keyhold ", `-n ${namespace} `);
    const script = shellPrelude + commands;
    await promisify(execFile)("bash", ["-eu", "-c", script], {
      cwd: directory,
      env,
      timeout: waitMs,
    }).catch((error) => {
      throw new Error(
        `the commands of ${names.join(", ")} ended with ${error.code ?? error.signal}:\n${error.stdout}${error.stderr}`,
      );
    });
  }

  private statefulSet() {
    const path = `/apis/apps/v1/namespaces/${this.options.namespace}/statefulsets/keyhold`;
    return this.cluster.api("GET", path);
  }

  /** Until then, `rolledOut`, kubectl and the chart's checks take killed pods for ready. */
  noneReady() {
    return until(
      "no pod is ready",
      waitMs,
      async () => !(await this.statefulSet()).status.readyReplicas,
    );
  }

  rolledOut() {
    return until("the StatefulSet is rolled out", waitMs, async () => {
      expect(this.kubelet.incidents).toEqual([]);
      const { metadata, spec, status } = await this.statefulSet();
      const counts = [status.replicas, status.updatedReplicas, status.availableReplicas];
      return (
        (status.observedGeneration === metadata.generation &&
          counts.every((count) => count === spec.replicas)) ||
        undefined
      );
    });
  }

  /** Waits for a line that follows the one that the last call found. */
  async untilLogged(pattern: RegExp) {
    const found = await until(
      `a pod logs ${pattern}`,
      waitMs,
      () => pattern.exec(this.kubelet.log.slice(this.logOffset)) ?? undefined,
    );
    this.logOffset += found.index + found[0].length;
  }

  skipLog() {
    this.logOffset = this.kubelet.log.length;
  }

  async podIds(): Promise<string[]> {
    const pods = await this.cluster.api("GET", `${this.base}/pods?labelSelector=!job-name`);
    return pods.items.map(({ metadata }) => metadata.uid);
  }

  /** Resolves once they are gone. */
  async deletePods(names: readonly string[]) {
    const deleted = await Promise.all(
      names.map((name) =>
        this.cluster.api("DELETE", `${this.base}/pods/${name}`, { gracePeriodSeconds: 1 }),
      ),
    );
    const ids = deleted.map((pod) => pod?.metadata.uid);
    await until(
      "the pods are gone",
      waitMs,
      async () => !(await this.podIds()).some((id) => ids.includes(id)) || undefined,
    );
  }

  async secret(name: string) {
    return (await this.cluster.api("GET", `${this.base}/secrets/keyhold-${name}`)).data;
  }

  private async credentials() {
    const ca = join(this.options.directory, "ca.crt");
    writeFileSync(ca, Buffer.from((await this.secret("tls"))["ca.crt"], "base64"));
    return {
      ca,
      token: Buffer.from((await this.secret("admin-token")).token, "base64").toString(),
    };
  }

  /**
   * Requests `path` from `host` at `address`, with a verified certificate, from inside the first
   * pod's network.
   */
  async get(
    path: string,
    { host = "localhost", address = "127.0.0.1", headers = [] as string[] } = {},
  ) {
    const { ca, token } = await this.credentials();
    return this.kubelet
      .sandboxOf("keyhold-0")
      .run(
        ...["curl", "--fail-with-body", "--cacert", ca, "--resolve", `${host}:7001:${address}`],
        ...[`Authorization: Bearer ${token}`, ...headers].flatMap((header) => ["--header", header]),
        `https://${host}:7001${path}`,
      );
  }

  /**
   * Waits until the members are exactly the first `count` pods, all voting, and the writer has
   * written since. Returns their ids.
   */
  async settled(count: number): Promise<string[]> {
    const expected = Array.from(
      { length: count },
      (_, ordinal) => `keyhold-${ordinal} voter`,
    ).join();
    const ids = await until(`${count} voters`, waitMs, async () => {
      expect(this.kubelet.incidents).toEqual([]);
      const { members, joint } = JSON.parse(await this.get("/v1/cluster"));
      const found = members.map(({ id, kind }) => `${id.split(".")[0]} ${kind}`);
      return !joint && found.sort().join() === expected
        ? members.map(({ id }) => id).sort()
        : undefined;
    });
    await this.moreWrites();
    return ids;
  }

  /** Resolves once the writer holds its lock and has written. */
  async startWriter() {
    const { ca, token } = await this.credentials();
    const env = {
      KEYHOLD_ENDPOINTS: `https://keyhold.${this.options.namespace}.svc:7001`,
      KEYHOLD_CA_FILE: "/ca.crt",
      KEYHOLD_TOKEN: token,
    };
    const mounts = [
      { source: ca, target: "/ca.crt" },
      { source: join(root, "test/deploy/writer.mjs"), target: "/keyhold/writer.mjs" },
    ];
    const user = { runAsUser: 2000, runAsGroup: 2000, fsGroup: 2000 };
    const container = this.containers.prepare(await this.containers.addSandbox(), {
      env,
      mounts,
      user,
    });
    this.writer = this.containers.start(container, [
      "node",
      "writer.mjs",
      `after-${this.writes.length}`,
    ]);
    this.writer.stderr.pipe(process.stderr);
    createInterface(this.writer.stdout).on("line", (line) => {
      const printed = JSON.parse(line);
      if (printed.fence === undefined) this.writes.push(printed);
      else this.fence = printed.fence;
    });
    await this.moreWrites();
  }

  async stopWriter(signal?: "SIGKILL") {
    if (signal === undefined) this.writer.stdin.end();
    else this.writer.kill(signal);
    expect(await once(this.writer, "close")).toEqual(
      signal === undefined ? [0, null] : [null, signal],
    );
  }

  async moreWrites() {
    const count = () => Object.keys(this.acknowledged()).length;
    const before = count();
    await until("more writes", waitMs, () => count() > before + 2 || undefined);
  }

  acknowledged(revisionMax = Infinity) {
    return Object.fromEntries(
      this.writes
        .filter(({ revision }) => revision <= revisionMax)
        .map(({ key, value }) => [key, value]),
    );
  }

  async stored() {
    return JSON.parse(
      await this.kubelet.exec("keyhold-0", ["keyhold", "export", "--flat", "--format", "json"]),
    );
  }
}
