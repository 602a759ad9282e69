/**
 * Stands in for the scheduler, the kubelet, a volume provisioner and cluster DNS: it runs the pods
 * of one namespace, except for those of Jobs.
 */
import { type ChildProcess, execFileSync } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { urlHost } from "../../src/node/settings/discovery.ts";
import { type Containers, entrypoint, type Sandbox } from "./containers.ts";
import type { ControlPlane } from "./control-plane.ts";

const pollMs = 400;
const pollsPerVolumeSync = 4;
const restartBackoffMs = 10_000;

/** The container's variables, with `$(NAME)` expanded from the earlier ones. */
export function environmentOf({ metadata, spec }) {
  const env: Record<string, string> = {};
  for (const { name, value = "", valueFrom } of spec.containers[0].env) {
    env[name] = valueFrom
      ? metadata[valueFrom.fieldRef.fieldPath.replace("metadata.", "")]
      : value.replace(/\$\((\w+)\)/g, (reference, other) => env[other] ?? reference);
  }
  return env;
}

type Running = {
  readonly sandbox: Sandbox;
  readonly prefix: readonly string[];
  child?: ChildProcess;
};

const isAlive = (child: ChildProcess) => child.exitCode === null && child.signalCode === null;

/**
 * For `kubectl exec` and `kubectl logs`, it keeps a script `POD.exec` and a file `POD.log` in its
 * directory.
 */
export class Kubelet {
  /** Containers that exited by themselves or failed a probe, and errors of this kubelet. */
  readonly incidents: string[] = [];
  /** The output of all containers, each line prefixed with its pod's name. */
  log = "";
  /** For each pod name, how far its latest termination has come, and its hook's last line. */
  readonly terminations = new Map<string, { stage: string; line: string }>();
  private readonly base: string;
  private readonly running = new Map<string, Running>();
  private readonly tasks = new Map<string, Promise<unknown>>();
  private readonly projected = new Map<string, string>();
  private readonly poweredOff = new Set<string>();
  private pods = [];
  private isStopped = false;
  private readonly api: ControlPlane["api"];
  private readonly containers: Containers;
  private readonly options: { readonly namespace: string; readonly directory: string };

  constructor(
    api: ControlPlane["api"],
    containers: Containers,
    options: { readonly namespace: string; readonly directory: string },
  ) {
    this.api = api;
    this.containers = containers;
    this.options = options;
    this.base = `/api/v1/namespaces/${options.namespace}`;
    this.track("watch", () => this.watch());
  }

  async stop() {
    this.isStopped = true;
    await Promise.all(this.tasks.values());
  }

  sandboxOf(pod: string) {
    return this.running.get(pod).sandbox;
  }

  /** Kills the containers with SIGKILL, and starts none under these names until `powerOn`. */
  async powerOff(...pods: string[]) {
    for (const pod of pods) this.poweredOff.add(pod);
    const killed = pods
      .map((pod) => this.running.get(pod).child)
      .filter((child) => child?.kill("SIGKILL"));
    await Promise.all(killed.map((child) => once(child, "exit")));
  }

  powerOn() {
    this.poweredOff.clear();
  }

  /** As `kubectl exec`. Resolves with the output, and rejects if the command fails. */
  async exec(pod: string, command: readonly string[]) {
    const child = this.containers.start(this.running.get(pod).prefix, command);
    const [stdout, stderr, [code]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, "exit"),
    ]);
    if (code !== 0) throw new Error(`${command.join(" ")} exited with ${code}: ${stdout}${stderr}`);
    return stdout;
  }

  private track(id: string, task: () => Promise<void>) {
    if (this.tasks.has(id)) return;
    this.tasks.set(
      id,
      task().catch((error) => this.incidents.push(String(error.stack))),
    );
  }

  private async watch() {
    for (; !this.isStopped; await delay(pollMs)) {
      this.pods = (await this.api("GET", `${this.base}/pods?labelSelector=!job-name`)).items;
      const services = (await this.api("GET", `${this.base}/services`)).items;
      this.containers.setHosts(services.flatMap((service) => this.recordsOf(service)));
      for (const pod of this.pods) this.track(pod.metadata.uid, () => this.runPod(pod));
    }
  }

  /**
   * Without kube-proxy, the name of a Service with a cluster IP resolves to its ready pods instead.
   * Like kube-proxy, it uses the terminating ones among them only if there are no others.
   */
  private recordsOf({ metadata: { name, namespace }, spec: service }) {
    const domain = `${name}.${namespace}.svc.cluster.local`;
    const selected = this.pods.filter(
      ({ metadata, status }) =>
        status.podIP &&
        Object.entries(service.selector).every(
          ([label, value]) => metadata.labels[label] === value,
        ),
    );
    const serving = selected.filter(({ status }) =>
      status.conditions?.some((c) => c.type === "Ready" && c.status === "True"),
    );
    const staying = serving.filter(({ metadata }) => !metadata.deletionTimestamp);
    const ready = staying.length > 0 ? staying : serving;
    return (service.publishNotReadyAddresses ? selected : ready).flatMap(({ spec, status }) => {
      const own =
        service.clusterIP === "None" && spec.subdomain === name
          ? [`${spec.hostname}.${domain}`]
          : [];
      return [domain, `${name}.${namespace}.svc`, ...own].map((host) => `${status.podIP} ${host}`);
    });
  }

  private async runPod(pod) {
    const { name, uid } = pod.metadata;
    const path = `${this.base}/pods/${name}`;
    const [container] = pod.spec.containers;
    const isWanted = () =>
      !this.isStopped &&
      this.pods.some(({ metadata }) => metadata.uid === uid && !metadata.deletionTimestamp);
    let mounts = await this.syncVolumes(pod);
    for (; mounts === undefined; mounts = await this.syncVolumes(pod)) {
      if (!isWanted()) return;
      await delay(pollMs);
    }
    // The pod may have been deleted or replaced since the last poll. The scheduler then drops it.
    const binding = await this.api("POST", `${path}/binding`, {
      metadata: { name, uid },
      target: { kind: "Node", name: "machine" },
    }).catch((error) => {
      if (!/is being deleted|UID in precondition/.test(error.message)) throw error;
    });
    if (binding === undefined) return;
    const user = pod.spec.securityContext;
    for (const { source, isWritable } of mounts) if (isWritable) applyFsGroup(source, user.fsGroup);
    const sandbox = await this.containers.addSandbox();
    const prefix = this.containers.prepare(sandbox, { env: environmentOf(pod), mounts, user });
    const running: Running = { sandbox, prefix };
    this.running.set(name, running);
    const words = prefix.map((word) => `'${word.replaceAll("'", "'\\''")}'`);
    writeFileSync(join(this.options.directory, `${name}.exec`), `exec ${words.join(" ")} "$@"\n`);
    writeFileSync(join(this.options.directory, `${name}.log`), "");

    for (let startAtMs = 0; isWanted(); await delay(pollMs)) {
      if (this.poweredOff.has(name) || performance.now() < startAtMs) continue;
      await this.syncVolumes(pod);
      const child = this.start(name, [...(container.command ?? entrypoint), ...container.args]);
      running.child = child;
      await this.supervise(pod, child, isWanted);
      if (isAlive(child) || child.killed) continue;
      this.incidents.push(`${name} exited by itself with ${child.exitCode ?? child.signalCode}`);
      startAtMs = performance.now() + restartBackoffMs;
    }
    if (running.child !== undefined && isAlive(running.child))
      await this.terminate(pod, running.child);
    if (this.isStopped) return;
    sandbox.close();
    // If the pod was deleted by force, the StatefulSet may have replaced it by now.
    await this.api("DELETE", path, { gracePeriodSeconds: 0, preconditions: { uid } }).catch(
      (error) => {
        if (!error.message.includes("the UID in the precondition")) throw error;
      },
    );
  }

  private start(pod: string, command: readonly string[]) {
    const child = this.containers.start(this.running.get(pod).prefix, command);
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk) => {
        this.log += String(chunk).replace(/^(?=.)/gm, `${pod} `);
        appendFileSync(join(this.options.directory, `${pod}.log`), chunk);
      });
    return child;
  }

  /** Probes the container and reports its readiness, until it exits or the pod is deleted. */
  private async supervise(pod, child: ChildProcess, isWanted: () => boolean) {
    const { name } = pod.metadata;
    const [container] = pod.spec.containers;
    const { ip } = this.sandboxOf(name);
    const report = (isReady: boolean) => {
      const conditions = [
        {
          type: "Ready",
          status: isReady ? "True" : "False",
          lastTransitionTime: new Date().toISOString(),
        },
      ];
      return this.api("PATCH", `${this.base}/pods/${name}/status`, {
        status: { phase: "Running", podIP: ip, conditions },
      });
    };
    await report(false);
    const [startup, liveness, readiness] = ["startupProbe", "livenessProbe", "readinessProbe"].map(
      (kind) => new Probe(container[kind], container.ports, ip, this.containers.machine),
    );
    for (let wasReady = false, polls = 1; isWanted(); polls += 1) {
      await delay(pollMs);
      if (!isAlive(child)) return report(false);
      if (polls % pollsPerVolumeSync === 0) await this.syncVolumes(pod);
      if (!startup.isPassing && !(await startup.check())) continue;
      const [wasLive, isLive, isReady] = [
        liveness.isPassing,
        await liveness.check(),
        await readiness.check(),
      ];
      if (wasLive && !isLive) throw new Error(`${name} failed its liveness probe`);
      if (isReady !== wasReady) await report(isReady);
      wasReady = isReady;
    }
  }

  /**
   * Runs the preStop hook, and sends SIGTERM however it ends. The grace period is that of the first
   * deletion: the real kubelet does not interrupt a running hook when a second one shortens it. Nor
   * does it update the volumes of a terminating pod.
   */
  private async terminate({ metadata: { name, uid }, spec }, child: ChildProcess) {
    if (this.isStopped) return;
    const sinceMs = performance.now();
    const graceMs =
      1000 *
      (this.pods.find(({ metadata }) => metadata.uid === uid)?.metadata
        .deletionGracePeriodSeconds ?? 0);
    const isInGrace = () => !this.isStopped && performance.now() < sinceMs + graceMs;
    const hook = this.start(name, spec.containers[0].lifecycle.preStop.exec.command);
    const termination = { stage: "runs its hook", line: "" };
    this.terminations.set(name, termination);
    createInterface(hook.stderr).on("line", (line) => {
      termination.line = line;
    });
    while (isAlive(hook) && isAlive(child) && isInGrace()) await delay(pollMs);
    termination.stage = "got SIGTERM";
    hook.kill("SIGKILL");
    child.kill("SIGTERM");
    // The kubelet allows two more seconds after a hook that used up the grace period.
    const lastMs = performance.now() + 2000;
    while (isAlive(child) && (isInGrace() || performance.now() < lastMs)) await delay(pollMs);
    if (child.kill("SIGKILL")) await once(child, "exit");
    termination.stage = `ended with ${child.exitCode ?? child.signalCode}`;
    if (child.exitCode !== 0 && isInGrace() && graceMs > 1000 && !this.poweredOff.has(name))
      this.incidents.push(`${name} ended with ${child.exitCode ?? child.signalCode} after SIGTERM`);
  }

  /** Creates or updates the pod's volumes. Returns undefined while the source of one is missing. */
  private async syncVolumes(pod) {
    const mounts = await Promise.all(
      pod.spec.containers[0].volumeMounts.map(async ({ name, mountPath, readOnly }) => ({
        source: await this.syncVolume(
          pod,
          pod.spec.volumes.find((volume) => volume.name === name),
        ),
        target: mountPath,
        isWritable: !readOnly,
      })),
    );
    return mounts.every(({ source }) => source !== undefined) ? mounts : undefined;
  }

  private async syncVolume(pod, { name, persistentVolumeClaim, secret, configMap }) {
    if (persistentVolumeClaim) {
      const claim = await this.api(
        "GET",
        `${this.base}/persistentvolumeclaims/${persistentVolumeClaim.claimName}`,
      );
      if (claim === undefined || claim.metadata.deletionTimestamp) return undefined;
      const volume = join(this.options.directory, claim.metadata.uid);
      mkdirSync(join(volume, "lost+found"), { recursive: true });
      return volume;
    }
    const volume = join(this.options.directory, `${pod.metadata.uid}-${name}`);
    mkdirSync(volume, { recursive: true });
    if (!secret && !configMap) return volume;
    const object = await this.api(
      "GET",
      `${this.base}/${secret ? `secrets/${secret.secretName}` : `configmaps/${configMap.name}`}`,
    );
    if (object === undefined) return undefined;
    if (this.projected.get(volume) === object.metadata.resourceVersion) return volume;
    this.projected.set(volume, object.metadata.resourceVersion);
    const { items = Object.keys(object.data).map((key) => ({ key, path: key })), defaultMode } =
      secret ?? configMap;
    // The kubelet's layout: each file is a link through `..data`, which one rename points at a new
    // version.
    const version = mkdtempSync(join(volume, "..version-"));
    chmodSync(version, 0o755);
    for (const { key, path } of items) {
      writeFileSync(
        join(version, path),
        Buffer.from(object.data[key], secret ? "base64" : "utf8"),
        { mode: defaultMode },
      );
      chownSync(join(version, path), 0, pod.spec.securityContext.fsGroup);
    }
    symlinkSync(basename(version), join(volume, "..next"));
    renameSync(join(volume, "..next"), join(volume, "..data"));
    for (const { path } of items)
      if (!existsSync(join(volume, path))) symlinkSync(`..data/${path}`, join(volume, path));
    return volume;
  }
}

/**
 * At every mount, as with `fsGroupChangePolicy: Always` and with CSI drivers that ignore the
 * policy.
 */
function applyFsGroup(volume: string, group: number) {
  execFileSync("chown", ["-R", `:${group}`, volume]);
  execFileSync("find", [
    volume,
    "-type",
    "d",
    "-exec",
    "chmod",
    "g+rwxs",
    "{}",
    "+",
    "-o",
    "-exec",
    "chmod",
    "g+rw",
    "{}",
    "+",
  ]);
}

/**
 * An HTTP probe from the machine to the pod's IP. Until it passes, it runs at every check, which
 * shortens the test.
 */
class Probe {
  isPassing = false;
  private failures = 0;
  private dueMs = 0;
  private readonly spec;
  private readonly ports;
  private readonly ip: string;
  private readonly machine: Sandbox;

  constructor(spec, ports, ip: string, machine: Sandbox) {
    this.spec = spec;
    this.ports = ports;
    this.ip = ip;
    this.machine = machine;
  }

  async check() {
    const { httpGet, timeoutSeconds, periodSeconds, failureThreshold } = this.spec;
    if (this.isPassing && performance.now() < this.dueMs) return true;
    this.dueMs = performance.now() + periodSeconds * 1000;
    const { containerPort } = this.ports.find(({ name }) => name === httpGet.port);
    const url = `${httpGet.scheme.toLowerCase()}://${urlHost(this.ip)}:${containerPort}${httpGet.path}`;
    this.failures = await this.machine
      .run("curl", "--fail", "--insecure", "--max-time", String(timeoutSeconds), url)
      .then(
        () => 0,
        () => this.failures + 1,
      );
    this.isPassing = this.failures === 0 || (this.isPassing && this.failures < failureThreshold);
    return this.isPassing;
  }
}
