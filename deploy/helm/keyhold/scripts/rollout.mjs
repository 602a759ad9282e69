/**
 * Moves the StatefulSet's partition, so that an update reaches one pod at a time. The controller
 * never replaces a pod below the partition, and recreates a deleted one from the old template.
 *
 * Without a partition, Kubernetes 1.37 replaces every outdated pod that is unavailable. If a bad
 * template has stopped an update at one pod, a few seconds without a leader would give it to all.
 *
 * `hold NAME CHECKSUM PARTITION` runs before Helm applies the template with that checksum, and
 * `advance NAME` runs afterwards. Both can start over, so the Job's retries handle errors.
 */
import { readFileSync } from "node:fs";
import { isIPv6 } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

const [command, name, ...args] = process.argv.slice(1);
const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
const account = (file) =>
  readFileSync(`/var/run/secrets/kubernetes.io/serviceaccount/${file}`, "utf8");
const server = `https://${isIPv6(host) ? `[${host}]` : host}:${port}`;
const url = `${server}/apis/apps/v1/namespaces/${account("namespace")}/statefulsets/${name}`;
const nextChecksum = "keyhold/next-checksum";

/** Returns the StatefulSet, or undefined if it does not exist or a patch finds it changed. */
async function request(method, patch) {
  const response = await fetch(url, {
    method,
    headers: {
      // The kubelet rotates the token.
      authorization: `Bearer ${account("token")}`,
      "content-type": "application/merge-patch+json",
      "user-agent": "keyhold-rollout",
    },
    body: JSON.stringify(patch),
    signal: AbortSignal.timeout(30_000),
  });
  const body = await response.text();
  if (response.status === 404 || response.status === 409) return undefined;
  if (!response.ok) throw new Error(`${method} ${url} failed with ${response.status}: ${body}`);
  return JSON.parse(body);
}

const checksumOf = (set) => set.spec.template.metadata.annotations["keyhold/checksum"];
const withPartition = (partition) => ({ updateStrategy: { rollingUpdate: { partition } } });

async function hold(checksum, partition) {
  const set = await request("GET");
  if (set === undefined) return;

  // An upgrade that keeps the template must not take back the progress of an update.
  const isUnchanged = checksumOf(set) === checksum && partition > 0;
  await request("PATCH", {
    metadata: { annotations: { [nextChecksum]: checksum } },
    spec: isUnchanged ? {} : withPartition(partition),
  });
}

/** Lowers the partition if that is safe. Returns what to wait for, or undefined at the end. */
async function advanceOnce(set) {
  const { metadata, spec, status } = set;
  // This Job outlives a Helm that has timed out, and must not undo the next upgrade's `hold`.
  if ((metadata.annotations?.[nextChecksum] ?? checksumOf(set)) !== checksumOf(set))
    return "a later upgrade to apply its template";
  if (status.observedGeneration !== metadata.generation) return "the StatefulSet controller";

  const { partition } = spec.updateStrategy.rollingUpdate;
  if (partition === 0 && status.currentRevision === status.updateRevision) return undefined;

  // The controller omits counts of zero.
  const { replicas, updatedReplicas = 0, availableReplicas = 0 } = status;
  const outdated = replicas - updatedReplicas;
  const isSafe = replicas === spec.replicas && (outdated === 0 || availableReplicas === replicas);
  const next = Math.max(0, outdated - 1);
  if (isSafe && next < partition) {
    const { resourceVersion } = metadata;
    await request("PATCH", { metadata: { resourceVersion }, spec: withPartition(next) });
  }
  return `${spec.replicas} pods: ${updatedReplicas} updated, ${availableReplicas} available`;
}

async function advance() {
  for (let reported; ; await delay(1000)) {
    const set = await request("GET");
    const awaited = set && (await advanceOnce(set));
    if (awaited === undefined) return;
    if (awaited !== reported) process.stdout.write(`waiting for ${awaited}\n`);
    reported = awaited;
  }
}

await (command === "hold" ? hold(args[0], Number(args[1])) : advance());
