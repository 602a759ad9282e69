import { type ChildProcess, spawn } from "node:child_process";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { openSync, readFileSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { certify } from "../../src/node/security/ca/directory.ts";
import { freePorts } from "../kit/ports.ts";
import { until } from "../kit/until.ts";
import { program } from "../programs.ts";
import { helmFor, writeKubeconfig } from "./helm.ts";

export const controlPlanePrograms = [
  "helm",
  "kubectl",
  "etcd",
  "kube-apiserver",
  "kube-controller-manager",
];

export type ControlPlane = Awaited<ReturnType<typeof startControlPlane>>;

/** A real etcd, API server and controller manager on loopback. Their files go to `directory`. */
export async function startControlPlane(directory: string) {
  const [etcdPort, etcdPeerPort, port] = await freePorts(3);
  const [etcdUrl, etcdPeerUrl] = [etcdPort, etcdPeerPort].map((each) => `http://127.0.0.1:${each}`);
  const server = `https://127.0.0.1:${port}`;
  const tls = await certify(
    join(directory, "tls"),
    { name: "apiserver", uris: [], hosts: ["127.0.0.1"] },
    1,
  );
  const token = randomUUID();
  const [tokens, signingKey] = [join(directory, "tokens.csv"), join(directory, "signing.key")];
  writeFileSync(tokens, `${token},admin,admin,system:masters\n`);
  writeFileSync(
    signingKey,
    generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey.export({
      type: "sec1",
      format: "pem",
    }),
  );
  const kubeconfig = writeKubeconfig(directory, { server, "certificate-authority": tls.ca }, token);
  // The API server closes a connection that is idle for 90 s, which would fail a request that
  // reuses it at that moment.
  const agent = new Agent({ keepAlive: true, timeout: 20_000, ca: readFileSync(tls.ca) });

  const children: ChildProcess[] = [];
  function start(name: string, flags: Record<string, unknown>) {
    const log = openSync(join(directory, `${name}.log`), "w");
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    children.push(spawn(program(name), args, { env: {}, stdio: ["ignore", log, log] }));
  }

  async function stop() {
    agent.destroy();
    const running = children.filter((child) => child.kill("SIGKILL"));
    await Promise.all(running.map((child) => once(child, "exit")));
  }

  /** Resolves with undefined for 404, and rejects for any other error. */
  async function api(method: string, path: string, body?: object) {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const payload = body === undefined ? "" : JSON.stringify(body);
    const headers = {
      authorization: `Bearer ${token}`,
      "content-type": type,
      "content-length": Buffer.byteLength(payload),
    };
    const [response] = await once(
      request(server + path, { method, agent, headers }).end(payload),
      "response",
    );
    const content = await text(response);
    if (response.statusCode === 404) return undefined;
    if (response.statusCode >= 300)
      throw new Error(`${method} ${path}: ${response.statusCode} ${content}`);
    return response.headers["content-type"]?.includes("json") ? JSON.parse(content) : content;
  }

  start("etcd", {
    "data-dir": join(directory, "etcd"),
    "listen-client-urls": etcdUrl,
    "advertise-client-urls": etcdUrl,
    "listen-peer-urls": etcdPeerUrl,
    "initial-advertise-peer-urls": etcdPeerUrl,
    "initial-cluster": `default=${etcdPeerUrl}`,
  });
  start("kube-apiserver", {
    "etcd-servers": etcdUrl,
    "bind-address": "127.0.0.1",
    "advertise-address": "127.0.0.1",
    "secure-port": port,
    "endpoint-reconciler-type": "none",
    "tls-cert-file": tls.cert,
    "tls-private-key-file": tls.key,
    "token-auth-file": tokens,
    "authorization-mode": "RBAC",
    "service-account-issuer": server,
    "service-account-key-file": signingKey,
    "service-account-signing-key-file": signingKey,
    "service-cluster-ip-range": "10.96.0.0/24",
  });
  try {
    await until("the API server is ready", 120_000, () =>
      api("GET", "/readyz").catch(() => undefined),
    );
  } catch (cause) {
    await stop();
    throw new Error(readFileSync(join(directory, "kube-apiserver.log"), "utf8").slice(-2000), {
      cause,
    });
  }
  start("kube-controller-manager", {
    kubeconfig,
    controllers: "statefulset,job,serviceaccount,garbagecollector,pvc-protection,disruption",
    "leader-elect": false,
    "secure-port": 0,
    "flex-volume-plugin-dir": join(directory, "plugins"),
  });
  return { api, server, kubeconfig, caFile: tls.ca, helm: helmFor(directory, kubeconfig), stop };
}

/**
 * Takes the step that the StatefulSet controller has from Kubernetes 1.37 on, because conda-forge
 * has only an earlier one: it deletes every outdated pod from the partition up that is unavailable.
 * See "Phase 1" in pkg/controller/statefulset/stateful_set_control.go. The feature gate
 * MaxUnavailableStatefulSet does not add that step to an earlier controller.
 */
export async function deleteUnavailablePods(
  { api }: ControlPlane,
  namespace: string,
  name: string,
) {
  const { spec, status } = await until("the controller has seen the StatefulSet", async () => {
    const set = await api("GET", `/apis/apps/v1/namespaces/${namespace}/statefulsets/${name}`);
    return set.status.observedGeneration === set.metadata.generation && set;
  });
  const { partition } = spec.updateStrategy.rollingUpdate;
  for (let ordinal = spec.replicas - 1; ordinal >= partition; ordinal--) {
    const path = `/api/v1/namespaces/${namespace}/pods/${name}-${ordinal}`;
    const pod = await api("GET", path);
    if (pod === undefined || pod.metadata.deletionTimestamp) continue;
    const ready = pod.status.conditions?.find((c) => c.type === "Ready" && c.status === "True");
    const readyMs = ready && Date.now() - Date.parse(ready.lastTransitionTime);
    const isAvailable = readyMs >= 1000 * (spec.minReadySeconds ?? 0);
    if (!isAvailable && pod.metadata.labels["controller-revision-hash"] !== status.updateRevision)
      await api("DELETE", path);
  }
}
