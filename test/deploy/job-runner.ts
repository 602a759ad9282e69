/**
 * Stands in for the kubelet of the pods that Jobs create, in all namespaces. They share this
 * machine's network, because the API server listens on its loopback.
 */
import { once } from "node:events";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Containers } from "./containers.ts";
import type { ControlPlane } from "./control-plane.ts";
import { environmentOf } from "./kubelet.ts";

const pollMs = 200;

export class JobRunner {
  /** Containers that failed, and errors of this runner. */
  readonly incidents: string[] = [];
  /** The output of all containers, each line prefixed with its Job's name. */
  log = "";
  private readonly tasks = new Map<string, Promise<unknown>>();
  private wanted = new Set<string>();
  private isStopped = false;
  private readonly cluster: ControlPlane;
  private readonly containers: Containers;
  private readonly directory: string;

  private constructor(cluster: ControlPlane, containers: Containers, directory: string) {
    this.cluster = cluster;
    this.containers = containers;
    this.directory = directory;
    this.track("watch", () => this.watch());
  }

  static async start(cluster: ControlPlane, directory: string) {
    mkdirSync(directory);
    return new JobRunner(cluster, await Containers.create(directory, "IPv4"), directory);
  }

  async stop() {
    this.isStopped = true;
    await Promise.all(this.tasks.values());
    await this.containers.stop();
  }

  private track(id: string, task: () => Promise<void>) {
    this.tasks.getOrInsertComputed(id, () =>
      task().catch((error) => this.incidents.push(String(error.stack))),
    );
  }

  private async watch() {
    for (; !this.isStopped; await delay(pollMs)) {
      const { items } = await this.cluster.api("GET", "/api/v1/pods?labelSelector=job-name");
      const pods = items.filter(({ metadata }) => !metadata.deletionTimestamp);
      this.wanted = new Set(pods.map(({ metadata }) => metadata.uid));
      for (const pod of pods) this.track(pod.metadata.uid, () => this.run(pod));
    }
  }

  /** The pod is bound to no machine, so a deletion removes it without this runner. */
  private async run(pod) {
    const { namespace, name, uid, labels } = pod.metadata;
    const [{ command, args, volumeMounts }] = pod.spec.containers;
    const isWanted = () => !this.isStopped && this.wanted.has(uid);
    let account = await this.mountAccount(pod);
    for (; account === undefined; account = await this.mountAccount(pod)) {
      if (!isWanted()) return;
      await delay(pollMs);
    }

    const { hostname, port } = new URL(this.cluster.server);
    const prefix = this.containers.prepare(
      { pid: String(process.pid) },
      {
        env: {
          KUBERNETES_SERVICE_HOST: hostname,
          KUBERNETES_SERVICE_PORT: port,
          ...environmentOf(pod),
        },
        // The API server adds the only mount.
        mounts: [{ source: account, target: volumeMounts[0].mountPath }],
        user: pod.spec.securityContext,
      },
    );
    const child = this.containers.start(prefix, [...command, ...args]);
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk) => {
        output += chunk;
        this.log += String(chunk).replace(/^(?=.)/gm, `${labels["job-name"]} `);
      });
    const closed = once(child, "close");
    while (child.exitCode === null && child.signalCode === null && isWanted()) await delay(pollMs);
    child.kill("SIGKILL");
    const [code] = await closed;
    if (!isWanted()) return;

    // An upgrade replaces the account and the role of a Job that the last upgrade left running.
    if (code !== 0 && !/failed with 40[13]/.test(output))
      this.incidents.push(`${name} exited with ${code}: ${output}`);
    await this.cluster.api("PATCH", `/api/v1/namespaces/${namespace}/pods/${name}/status`, {
      status: { phase: code === 0 ? "Succeeded" : "Failed" },
    });
  }

  /** Returns the directory with the pod's credentials, or undefined while it has no account. */
  private async mountAccount({ metadata: { namespace }, spec }) {
    const issued = await this.cluster.api(
      "POST",
      `/api/v1/namespaces/${namespace}/serviceaccounts/${spec.serviceAccountName}/token`,
      { spec: {} },
    );
    if (issued === undefined) return undefined;
    const volume = mkdtempSync(join(this.directory, "account-"));
    chmodSync(volume, 0o755);
    const files = {
      namespace,
      token: issued.status.token,
      "ca.crt": readFileSync(this.cluster.caFile),
    };
    for (const [file, content] of Object.entries(files)) writeFileSync(join(volume, file), content);
    return volume;
  }
}
