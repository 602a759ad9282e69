import { X509Certificate } from "node:crypto";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { loadSettings } from "../../src/node/settings/settings.ts";
import { freePorts } from "../kit/ports.ts";
import { lacks } from "../programs.ts";
import { artifacts } from "./artifacts.ts";
import { allFeatures, chart, type Helm, helmFor, image, writeKubeconfig } from "./helm.ts";
import { environmentOf } from "./kubelet.ts";
import { lastCallOf } from "./last-call.ts";

const testedChart = artifacts?.chart ?? chart;
const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

describe.skipIf(lacks("helm"))("the Helm chart", () => {
  let home: string;
  let helm: Helm;

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), "keyhold-chart-"));
    const [port] = await freePorts(1);
    helm = helmFor(home, writeKubeconfig(home, { server: `https://127.0.0.1:${port}` }));
  });
  afterAll(() => rmSync(home, { recursive: true }));

  async function render(values: object, source = testedChart) {
    const text = await helm(["template", "keyhold", source, "--namespace", "prod"], {
      image,
      ...values,
    });
    const objects = parseAllDocuments(text).map((document) => document.toJS());
    return Object.fromEntries(
      objects.map((object) => [`${object.kind}/${object.metadata.name}`, object]),
    );
  }

  test("passes strict linting, and has the package's version", async () => {
    for (const values of [{ image }, allFeatures])
      expect(await helm(["lint", "--strict", testedChart], values)).toContain("0 chart(s) failed");
    const { version } = JSON.parse(read("package.json"));
    expect(parse(await helm(["show", "chart", testedChart]))).toMatchObject({
      version,
      appVersion: version,
    });
  });

  test("generates a certificate for the Services, any pod and port forwarding, and mounts no CA key", async () => {
    const objects = await render({ tls: { extraDnsNames: ["keyhold.example.org"] } });
    const { data } = objects["Secret/keyhold-tls"];
    expect(Object.keys(data)).toEqual(["ca.crt", "tls.crt", "tls.key"]);
    const certificate = new X509Certificate(Buffer.from(data["tls.crt"], "base64"));
    const names = [
      ...[
        "keyhold",
        "keyhold.prod",
        "keyhold.prod.svc",
        "keyhold.prod.svc.cluster.local",
        "localhost",
        "keyhold.example.org",
      ],
      "keyhold-6.keyhold-headless.prod.svc.cluster.local",
    ];
    expect(names.filter((name) => certificate.checkHost(name) === undefined)).toEqual([]);
    expect(certificate.checkIP("127.0.0.1")).toBe("127.0.0.1");
    expect(JSON.stringify(objects["StatefulSet/keyhold"])).not.toContain("keyhold-ca");
  });

  test("runs notifiers that may reach the API, but are not taken for nodes", async () => {
    const objects = await render(allFeatures);
    const [chat, hook] = ["chat", "hook"].map(
      (name) => objects[`Deployment/keyhold-notify-${name}`].spec,
    );
    expect([chat.replicas, hook.replicas]).toEqual([2, 1]);
    expect(chat.template.spec.containers[0].args.join(" ")).toBe(
      "notify --slack --console=https://keyhold.example.org/ui -- chat prod/ $$(HOME)/",
    );
    const { metadata, spec } = hook.template;
    expect(spec.containers[0].args).toEqual(["notify", "--values", "--", "hook", ""]);
    expect(spec.containers[0].env).toContainEqual({
      name: "KEYHOLD_WEBHOOK_SECRET",
      value: "@/etc/keyhold/notify/secret",
    });
    expect(spec.volumes[0].secret.items).toEqual([{ key: "ca.crt", path: "ca.crt" }]);
    expect(metadata.labels).not.toMatchObject(objects["Service/keyhold"].spec.selector);
    const [, clients] = objects["NetworkPolicy/keyhold"].spec.ingress;
    expect(metadata.labels).toMatchObject(clients.from[1].podSelector.matchLabels);
    await expect(render({ notifiers: { chat: { prefixes: ["a"] } } })).rejects.toThrow(
      "existingSecret",
    );
  });

  test("gives nodes and notifiers the proxy and the CA, and keeps the cluster direct", async () => {
    const podsOf = async (outgoing: object) => {
      const objects = await render({ ...allFeatures, outgoing });
      const names = ["StatefulSet/keyhold", "Deployment/keyhold-notify-chat"];
      return names.map((name) => objects[name].spec.template);
    };
    for (const pod of await podsOf(allFeatures.outgoing)) {
      expect(environmentOf(pod)).toMatchObject({
        NODE_USE_ENV_PROXY: "1",
        HTTP_PROXY: "http://proxy.test:3128",
        HTTPS_PROXY: "http://proxy.test:3128",
        NO_PROXY: ".svc,.cluster.local,$(KUBERNETES_SERVICE_HOST),10.0.0.0/8",
        NODE_EXTRA_CA_CERTS: "/etc/keyhold/outgoing/ca.crt",
      });
      const [name, mountPath] = ["outgoing-ca", "/etc/keyhold/outgoing"];
      const configMap = { name: "own-ca", items: [{ key: "ca.crt", path: "ca.crt" }] };
      expect(pod.spec.containers[0].volumeMounts).toContainEqual({
        name,
        mountPath,
        readOnly: true,
      });
      expect(pod.spec.volumes).toContainEqual({ name, configMap });
    }
    for (const { spec } of await podsOf({ proxySecret: "proxy" }))
      expect(spec.containers[0].env).toContainEqual({
        name: "HTTPS_PROXY",
        valueFrom: { secretKeyRef: { name: "proxy", key: "url" } },
      });
    expect(JSON.stringify(await podsOf({}))).not.toMatch(/PROXY|outgoing/);
    await expect(podsOf({ proxy: "http://ann:pw@proxy.test" })).rejects.toThrow("proxySecret");
  });

  test("gives pods one hour to stop", async () => {
    const { spec } = (await render({}))["StatefulSet/keyhold"].spec.template;
    expect(spec.terminationGracePeriodSeconds).toBe(3600);
  });

  test("mounts a Kubernetes token and a client secret only on request", async () => {
    const mountsOf = async (values: object) => {
      const { spec } = (await render(values))["StatefulSet/keyhold"].spec.template;
      const paths = spec.containers[0].volumeMounts.map(({ mountPath }) => mountPath);
      return paths.filter((path) => /kubernetes|sign-on/.test(path));
    };
    expect(await mountsOf({})).toEqual([]);
    expect(await mountsOf(allFeatures)).toEqual([
      "/etc/keyhold/sign-on",
      "/etc/keyhold/kubernetes",
    ]);
  });

  test("limits the young generation also while it recovers the administrator's token", async () => {
    const objects = await render({ adminToken: { recover: true } });
    const [{ command, args }] = objects["StatefulSet/keyhold"].spec.template.spec.containers;
    expect(lastCallOf("keyhold", [...command, ...args], { NODE_OPTIONS: "--trace-gc" })).toBe(
      "--max-semi-space-size=16 --trace-gc|server|",
    );
  });

  test("turns values into settings that a node accepts", async () => {
    const { spec } = (await render(allFeatures))["StatefulSet/keyhold"].spec.template;
    const env = environmentOf({ metadata: { name: "keyhold-4" }, spec });
    expect(env["NODE_OPTIONS"]).toBe("--max-semi-space-size=16 --max-old-space-size=1536");
    expect(spec.containers[0].envFrom).toEqual([{ secretRef: { name: "s3" } }]);
    const credentials = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret" };
    expect(
      loadSettings({
        flags: {},
        env: { ...env, ...credentials },
        configFile: undefined,
        readText: () => "5",
      }),
    ).toMatchObject({
      ok: true,
      value: {
        nodeId: "keyhold-4",
        auth: "required",
        insecure: false,
        apiHost: "0.0.0.0",
        peerHost: "::",
        etcdApi: true,
        logBytesMax: 1_073_741_824,
        mapBytesMax: 24 * 2 ** 30,
        backupTo: "s3://backups/keyhold",
        backupIntervalMs: 86_400_000,
        restoreFrom: "s3://backups/earlier",
        oidcClientSecretFile: "/etc/keyhold/sign-on/clientSecret",
        issuers: [
          { principalPrefix: "jwt:", isSignOn: true },
          { principalPrefix: "ci:" },
          { principalPrefix: "k8s:", keysTokenFile: "/etc/keyhold/kubernetes/token" },
        ],
        warnings: [],
      },
    });
  });

  test("sets a traffic distribution only on request, and only for the clients' Service", async () => {
    expect((await render({}))["Service/keyhold"].spec).not.toHaveProperty("trafficDistribution");
    const objects = await render({ service: { trafficDistribution: "PreferClose" } });
    expect(objects["Service/keyhold"].spec.trafficDistribution).toBe("PreferClose");
    expect(objects["Service/keyhold-headless"].spec).not.toHaveProperty("trafficDistribution");
  });

  test("reaches a bucket through a service account, without a Secret", async () => {
    const s3 = {
      url: "s3://backups/keyhold",
      region: "eu-west-1",
      addressing: "virtual",
      instanceRole: true,
    };
    const objects = await render({ serviceAccount: allFeatures.serviceAccount, backup: { s3 } });
    const { spec } = objects["StatefulSet/keyhold"].spec.template;
    expect(objects["ServiceAccount/keyhold"].metadata.annotations).toEqual(
      allFeatures.serviceAccount.annotations,
    );
    expect([spec.serviceAccountName, spec.containers[0].envFrom]).toEqual(["keyhold", undefined]);
    const env = environmentOf({ metadata: { name: "keyhold-0" }, spec });
    expect(
      loadSettings({ flags: {}, env, configFile: undefined, readText: () => "3" }),
    ).toMatchObject({
      value: {
        backupS3Region: "eu-west-1",
        backupS3Addressing: "virtual",
        backupS3InstanceRole: true,
      },
    });
  });

  test("renders the same objects every time if it generates no secret, as GitOps tools need", async () => {
    expect(await render(allFeatures)).toEqual(await render(allFeatures));
  });

  test("uses the issuer or the Secret that it is given instead of creating a CA", async () => {
    const adminToken = { existingSecret: "own-token" };
    const issuerRef = { kind: "ClusterIssuer", name: "vault" };
    const issued = await render({ adminToken, tls: { source: "certManager", issuerRef } });
    const supplied = await render({
      adminToken,
      tls: { source: "existingSecret", existingSecret: "own-tls" },
    });
    const credentials = (objects: object) =>
      Object.keys(objects).filter((name) => /^(Secret|Issuer|Certificate)\//.test(name));
    expect([credentials(issued), credentials(supplied)]).toEqual([["Certificate/keyhold-tls"], []]);
    expect(issued["Certificate/keyhold-tls"].spec).toMatchObject({
      issuerRef,
      secretName: "keyhold-tls",
    });
    expect(JSON.stringify(supplied["StatefulSet/keyhold"])).toContain('"secretName":"own-tls"');
  });

  test("carries the alert rules and the dashboard of deploy/monitoring when it is copied and packaged", async () => {
    cpSync(chart, join(home, "copy"), { recursive: true, verbatimSymlinks: true });
    const archive = /\S+\.tgz/.exec(
      await helm(["package", join(home, "copy"), "--destination", home]),
    )?.[0];
    const objects = await render(allFeatures, String(archive));
    expect(objects["PrometheusRule/keyhold"].spec).toEqual(
      parse(read("deploy/monitoring/alerts.yaml")),
    );
    expect(objects["ConfigMap/keyhold-dashboard"].data).toEqual({
      "keyhold.json": read("deploy/monitoring/dashboard.json"),
    });
  });

  test.each([
    [{ image: { repository: "" } }, /image.repository: .*docker build/],
    [
      { image: { repository: "registry.test:5000/keyhold:1" } },
      /image.repository: .*Move that to image.tag/,
    ],
    [{ replicaCount: 4 }, /replicaCount.*1, 3, 5, 7/],
    [{ jwt: null }, /missing property 'jwt'/],
    [{ replicas: 3 }, /replicas.* not allowed/],
    [{ fullnameOverride: "1.keyhold" }, /fullnameOverride: .*starting with a letter/],
    [{ resources: { limits: { memory: "256Mi" } } }, /resources.limits.memory: .*at least 512Mi/],
    [{ resources: { limits: null } }, /resources.limits.memory: .*such as 1536Mi/],
    [{ persistence: { size: "10GB" } }, /persistence.size: "10GB" .*Mi, Gi or Ti/],
    [{ persistence: { size: "1Gi" } }, /persistence.size: .*at least 4Gi/],
    [{ tls: { source: "none" } }, /tls.source.*generated.*certManager/],
    [{ tls: { existingSecret: "own" } }, /tls.existingSecret: .*tls.source=existingSecret/],
    [{ tls: { issuerRef: { name: "vault" } } }, /tls.issuerRef: .*tls.source=certManager/],
    [{ tls: { extraDnsNames: ["https://keyhold.test"] } }, /tls.extraDnsNames: .*without a scheme/],
    [{ backup: { s3: { url: "https://s3.test/b" } } }, /backup.s3.url: .*backup.s3.endpoint/],
    [{ backup: { s3: { endpoint: "s3.test" } } }, /backup.s3.endpoint: .*https:\/\/host/],
    [
      { serviceAccount: { annotations: { a: "b" } } },
      /serviceAccount.annotations: .*serviceAccount.create=true/,
    ],
    [{ recoverStore: "keyhold-0" }, /recoverStore.*does not match/],
    [
      { backup: { s3: { url: "s3://b" }, existingClaim: "c" } },
      /backup.existingClaim: .*Set only one/,
    ],
    [{ service: { trafficDistribution: "SameZone" } }, /trafficDistribution.*PreferSameZone/],
    [{ restoreFrom: "/home/me/backup" }, /restoreFrom: .*under \/backups/],
    [
      { monitoring: { serviceMonitor: { interval: "30" } } },
      /serviceMonitor.interval: .*such as 30s/,
    ],
    [{ settings: { logLevel: "debug" } }, /settings.logLevel: .*KEYHOLD_LOG_LEVEL/],
    [{ settings: { KEYHOLD_AUTH: "off" } }, /settings.KEYHOLD_AUTH: .*Remove it/],
  ])("rejects %j, naming the value and the fix", async (values, message) => {
    await expect(render(values)).rejects.toThrow(message);
  });
});
