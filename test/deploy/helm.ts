import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { program } from "../programs.ts";

export const chart = fileURLToPath(new URL("../../deploy/helm/keyhold", import.meta.url));

export type Helm = (
  args: readonly string[],
  values?: object,
  signal?: AbortSignal,
) => Promise<string>;

/** Returns the path of a new kubeconfig in `directory` that knows only `server`. */
export function writeKubeconfig(
  directory: string,
  cluster: { server: string; "certificate-authority"?: string },
  token = "",
) {
  const path = join(directory, "kubeconfig");
  const kubeconfig = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "test", cluster }],
    users: [{ name: "test", user: { token } }],
    contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
    "current-context": "test",
  };
  writeFileSync(path, JSON.stringify(kubeconfig), { mode: 0o600 });
  return path;
}

/**
 * Helm inherits no environment, so it cannot find the user's cluster. A call resolves with Helm's
 * output, and rejects with its error message. The signal interrupts Helm, as Ctrl-C does.
 */
export function helmFor(home: string, kubeconfig: string): Helm {
  return (args, values, signal) =>
    new Promise((resolve, reject) => {
      const child = execFile(
        program("helm"),
        values === undefined ? args : [...args, "--values", "-"],
        { env: { HOME: home, KUBECONFIG: kubeconfig } },
        (error, stdout, stderr) =>
          error === null ? resolve(stdout) : reject(new Error(stdout + stderr)),
      );
      signal?.addEventListener("abort", () => child.kill("SIGINT"));
      child.stdin?.end(values === undefined ? undefined : JSON.stringify(values));
    });
}

export const image = { repository: "registry.test/keyhold" };

/** Values that turn on every optional part of the chart. */
export const allFeatures = {
  image,
  imagePullSecrets: [{ name: "registry" }],
  replicaCount: 5,
  adminToken: { existingSecret: "own-token" },
  tls: { source: "certManager", extraDnsNames: ["keyhold.example.org"] },
  serviceAccount: {
    create: true,
    annotations: { "eks.amazonaws.com/role-arn": "arn:aws:iam::111122223333:role/keyhold" },
  },
  encryption: { existingSecret: "master-keys" },
  signOn: { existingSecret: "sign-on" },
  jwt: {
    kubernetes: { issuer: "https://kubernetes.test" },
    extraIssuers: [
      { issuer: "ci", audience: "locks", keys: "https://ci.test/keys", principalPrefix: "ci:" },
    ],
  },
  persistence: { size: "50Gi", storageClass: "fast" },
  resources: { limits: { memory: "3Gi" } },
  backup: {
    s3: { url: "s3://backups/keyhold", endpoint: "https://s3.test", existingSecret: "s3" },
    intervalMinutes: 1440,
  },
  restoreFrom: "s3://backups/earlier",
  monitoring: {
    serviceMonitor: { enabled: true, labels: { release: "prometheus" } },
    prometheusRule: { enabled: true, labels: { release: "prometheus" } },
    dashboard: { enabled: true },
  },
  notifiers: {
    chat: {
      prefixes: ["prod/", "$(HOME)/"],
      existingSecret: "chat",
      slack: true,
      consoleUrl: "https://keyhold.example.org/ui",
    },
    hook: { prefixes: [""], existingSecret: "hook", values: true, replicaCount: 1 },
  },
  outgoing: { proxy: "http://proxy.test:3128", noProxy: ["10.0.0.0/8"], caConfigMap: "own-ca" },
  service: {
    type: "LoadBalancer",
    trafficDistribution: "PreferSameZone",
    annotations: { "example.org/internal": "true" },
  },
  networkPolicy: { clients: [{ namespaceSelector: { matchLabels: { team: "payments" } } }] },
  antiAffinity: "preferred",
  nodeAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: {
      nodeSelectorTerms: [{ matchExpressions: [{ key: "disk", operator: "Exists" }] }],
    },
  },
  nodeSelector: { pool: "storage" },
  tolerations: [{ key: "storage", operator: "Exists" }],
  podAnnotations: { "example.org/owner": "platform" },
  podLabels: { team: "platform" },
  settings: {
    KEYHOLD_JWT_ISSUER: "https://id.test",
    KEYHOLD_JWT_AUDIENCE: "keyhold",
    KEYHOLD_JWT_KEYS: "https://id.test/keys",
    KEYHOLD_OIDC_SCOPES: "openid",
    KEYHOLD_LOG_BYTES_MAX: 1_073_741_824,
    KEYHOLD_ETCD_API: true,
    KEYHOLD_API_HOST: "0.0.0.0",
  },
  extraEnv: [{ name: "TZ", value: "UTC" }],
  extraVolumes: [{ name: "jwks", configMap: { name: "jwks" } }],
  extraVolumeMounts: [{ name: "jwks", mountPath: "/etc/jwks" }],
};
