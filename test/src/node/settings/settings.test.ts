import { expect, test } from "vitest";
import { type OptionName, options } from "../../../../src/node/settings/options.ts";
import { loadSettings, type SettingsSources } from "../../../../src/node/settings/settings.ts";

const nothing: SettingsSources = {
  flags: {},
  env: {},
  configFile: undefined,
  readText: () => {
    throw new Error("no file expected");
  },
};

function load(sources: Partial<SettingsSources>) {
  return loadSettings({ ...nothing, ...sources });
}

test("without any setting a node is a cluster of one on loopback", () => {
  const result = load({});
  expect(
    result.ok && {
      api: result.value.apiHost,
      peer: result.value.peerHost,
      members: result.value.members,
    },
  ).toEqual({
    api: "127.0.0.1",
    peer: "127.0.0.1",
    members: [{ id: "n1", peerUrl: "http://127.0.0.1:7101", apiUrl: "http://127.0.0.1:7001" }],
  });
});

test("a flag beats the environment, which beats the file, which beats the default", () => {
  const readText = () => "requestTimeoutMs: 300\nlongPollMsMax: 300\nshutdownGraceMs: 300\n";
  const env = { KEYHOLD_REQUEST_TIMEOUT_MS: "200", KEYHOLD_LONG_POLL_MS_MAX: "200" };
  const result = load({ flags: { requestTimeoutMs: "100" }, env, configFile: "k.yaml", readText });
  if (!result.ok) throw new Error(result.error.message);
  const { requestTimeoutMs, longPollMsMax, shutdownGraceMs, valueBytesMax, optionSources } =
    result.value;
  expect([requestTimeoutMs, longPollMsMax, shutdownGraceMs, valueBytesMax]).toEqual([
    100, 200, 300, 1_048_576,
  ]);
  const names: OptionName[] = [
    "requestTimeoutMs",
    "longPollMsMax",
    "shutdownGraceMs",
    "valueBytesMax",
  ];
  expect(names.map((name) => optionSources[name])).toEqual([
    "flag",
    "environment",
    "file",
    "default",
  ]);
});

test("read leases are off by default", () => {
  const asked = load({ env: { KEYHOLD_READ_LEASES: "true" } });
  const silent = load({});
  expect([silent.ok && silent.value.readLeases, asked.ok && asked.value.readLeases]).toEqual([
    false,
    true,
  ]);
});

test("the configuration is frozen", () => {
  const result = load({});
  expect(result.ok && Object.isFrozen(result.value)).toBe(true);
});

const secret = "0123456789abcdef0123456789abcdef";
const secretAdvice = "peerSecret: a cluster of several nodes needs peer authentication";
const cluster =
  "n2=http://10.0.0.2:7101|http://10.0.0.2:7001,n1=http://10.0.0.1:7101|http://10.0.0.1:7001,n3=http://10.0.0.3:7101|http://10.0.0.3:7001";

test("the order of the initial members does not matter", () => {
  const membersOf = (env: Record<string, string>) => {
    const result = load({ env: { ...env, KEYHOLD_PEER_SECRET: secret } });
    if (!result.ok) throw new Error(result.error.message);
    return result.value.members;
  };
  const members = membersOf({ KEYHOLD_INITIAL_CLUSTER: cluster });
  expect(members.map(({ id }) => id)).toEqual(["n1", "n2", "n3"]);
  expect(
    membersOf({
      KEYHOLD_INITIAL_CLUSTER: cluster.split(",").reverse().join(","),
      KEYHOLD_NODE_ID: "n3",
    }),
  ).toEqual(members);
});

const certified = {
  KEYHOLD_PEER_CERT_FILE: "n1.crt",
  KEYHOLD_PEER_KEY_FILE: "n1.key",
  KEYHOLD_CLUSTER_CA_FILE: "ca.crt",
};

test("with certificates nodes need no secret, also beyond loopback", () => {
  const members =
    "n1=https://10.0.0.1:7101|http://127.0.0.1:7001,n2=https://10.0.0.2:7101|http://127.0.0.1:7002";
  const loaded = load({
    env: { ...certified, KEYHOLD_PEER_HOST: "10.0.0.1", KEYHOLD_INITIAL_CLUSTER: members },
  });
  expect(loaded.ok && loaded.value.members.map(({ peerUrl }) => peerUrl)).toEqual([
    "https://10.0.0.1:7101",
    "https://10.0.0.2:7101",
  ]);
  const alone = load({ env: certified });
  expect(alone.ok && alone.value.members[0]).toMatchObject({
    peerUrl: "https://127.0.0.1:7101",
    apiUrl: "http://127.0.0.1:7001",
  });
});

test.each([
  [{ KEYHOLD_TURN_OFF: "authentication, encryption" }, undefined],
  [{ KEYHOLD_TURN_OFF: "encryption", KEYHOLD_AUTH: "required" }, undefined],
  [{ KEYHOLD_TURN_OFF: "auth" }, "encryption, authentication, or both"],
  [
    { KEYHOLD_TURN_OFF: "encryption, authentication", KEYHOLD_AUTH: "required" },
    "KEYHOLD_AUTH=required is set",
  ],
  [
    { KEYHOLD_TURN_OFF: "encryption", KEYHOLD_ENCRYPTION_KEY_FILE: "key" },
    "KEYHOLD_ENCRYPTION_KEY_FILE is set",
  ],
])("only a protection that the node lacks can be turned off: %j", (env, error) => {
  expect(load({ env }).error?.message).toEqual(error && expect.stringContaining(error));
});

test("an API with TLS and authentication may listen beyond loopback", () => {
  const api = {
    KEYHOLD_API_HOST: "0.0.0.0",
    KEYHOLD_API_CERT_FILE: "n1.crt",
    KEYHOLD_API_KEY_FILE: "n1.key",
  };
  expect(load({ env: { ...api, KEYHOLD_AUTH: "required" } }).ok).toBe(true);
  expect(
    load({ env: { ...api, ...certified, KEYHOLD_API_CLIENT_CA_FILE: "clients.crt" } }).ok,
  ).toBe(true);
});

const refusals = [
  {
    name: "a number out of bounds",
    env: { KEYHOLD_API_PORT: "70000" },
    exitCode: 2,
    message: 'apiPort: "70000" (from KEYHOLD_API_PORT) is not an integer from 0 to 65535 (port)',
  },
  {
    name: "text where a number belongs",
    env: { KEYHOLD_TICK_MS: "20ms" },
    exitCode: 2,
    message: 'tickMs: "20ms" (from KEYHOLD_TICK_MS) is not an integer from 5 to 125 (ms)',
  },
  {
    name: "a misspelt variable",
    env: { KEYHOLD_API_PROT: "1" },
    exitCode: 2,
    message: "KEYHOLD_API_PROT: unknown setting; did you mean KEYHOLD_API_PORT?",
  },
  {
    name: "an unknown choice",
    env: { KEYHOLD_LOG_LEVEL: "loud" },
    exitCode: 2,
    message:
      'logLevel: "loud" (from KEYHOLD_LOG_LEVEL) is not one of trace, debug, info, warn, error, fatal, silent',
  },
  {
    name: "a member without an API URL",
    env: { KEYHOLD_INITIAL_CLUSTER: "n1=http://10.0.0.1:7101" },
    exitCode: 2,
    message: 'initialCluster: "n1=http://10.0.0.1:7101" is not id=peerUrl|apiUrl',
  },
  ...[1, 2, 3].flatMap((n) => [
    {
      name: `a further member with the id of n${n}`,
      env: {
        KEYHOLD_INITIAL_CLUSTER: `${cluster},n${n}=http://10.0.0.4:7101|http://10.0.0.4:7001`,
      },
      exitCode: 2,
      message: `initialCluster: the id n${n} appears twice`,
    },
    {
      name: `a further member with the peer URL of n${n}`,
      env: {
        KEYHOLD_INITIAL_CLUSTER: `${cluster},n4=http://10.0.0.${n}:7101|http://10.0.0.4:7001`,
      },
      exitCode: 2,
      message: `initialCluster: the peer URL http://10.0.0.${n}:7101 appears twice`,
    },
  ]),
  {
    name: "one port for API and peers",
    env: { KEYHOLD_API_PORT: "7101" },
    exitCode: 2,
    message: "peerPort: 7101 is also the apiPort",
  },
  {
    name: "one port for API and peers, on overlapping addresses",
    env: { KEYHOLD_API_PORT: "7101", KEYHOLD_PEER_HOST: "0.0.0.0" },
    exitCode: 2,
    message: "peerPort: 7101 is also the apiPort",
  },
  {
    name: "a node that is not among the members",
    env: { KEYHOLD_INITIAL_CLUSTER: cluster, KEYHOLD_NODE_ID: "n9" },
    exitCode: 2,
    message: "initialCluster: has no member named n9, which is this node's id",
  },
  {
    name: "an election timeout too close to the heartbeat",
    env: { KEYHOLD_HEARTBEAT_TICKS: "20" },
    exitCode: 2,
    message: "electionTicks: 50 is less than three times heartbeatTicks (20)",
  },
  {
    name: "a member to join that is no URL",
    env: { KEYHOLD_JOIN: "10.0.0.1:7101" },
    exitCode: 2,
    message: 'join: "10.0.0.1:7101" is not a URL',
  },
  {
    name: "a member to join by TLS, without a certificate",
    env: { KEYHOLD_JOIN: "https://10.0.0.1:7101" },
    exitCode: 2,
    message: "join: https://10.0.0.1:7101 needs a peer certificate",
  },
  {
    name: "a member with a peer URL by TLS, without a certificate",
    env: { KEYHOLD_INITIAL_CLUSTER: "n1=https://10.0.0.1:7101|http://10.0.0.1:7001" },
    exitCode: 2,
    message: "initialCluster: https://10.0.0.1:7101 needs a peer certificate",
  },
  {
    name: "a certificate without its key",
    env: { KEYHOLD_API_CERT_FILE: "n1.crt" },
    exitCode: 2,
    message: "apiKeyFile: is required because apiCertFile is set",
  },
  {
    name: "a certificate for peers without the CA of the others",
    env: { KEYHOLD_PEER_CERT_FILE: "n1.crt", KEYHOLD_PEER_KEY_FILE: "n1.key" },
    exitCode: 2,
    message: "clusterCaFile: is required because peerCertFile is set",
  },
  {
    name: "members without TLS where only certificates count",
    env: { ...certified, KEYHOLD_INITIAL_CLUSTER: cluster },
    exitCode: 2,
    message: "initialCluster: http://10.0.0.1:7101 does not use TLS",
  },
  {
    name: "an API without TLS that has a certificate",
    env: {
      ...certified,
      KEYHOLD_API_CERT_FILE: "n1.crt",
      KEYHOLD_API_KEY_FILE: "n1.key",
      KEYHOLD_INITIAL_CLUSTER: "n1=https://10.0.0.1:7101|http://10.0.0.1:7001",
    },
    exitCode: 2,
    message: "initialCluster: n1 serves its API over TLS only",
  },
  {
    name: "peers beside an initial cluster",
    env: {
      KEYHOLD_NODE_ID: "n1",
      KEYHOLD_PEERS: "10.0.0.1",
      KEYHOLD_INITIAL_CLUSTER: "n1=http://10.0.0.1:7101|http://10.0.0.1:7001",
    },
    exitCode: 2,
    message: "peers: replaces initialCluster and join",
  },
  {
    name: "an API beyond loopback",
    env: { KEYHOLD_API_HOST: "0.0.0.0" },
    exitCode: 78,
    message:
      "apiHost: 0.0.0.0 is not loopback and the API is not encrypted. Set KEYHOLD_API_CERT_FILE",
  },
  {
    name: "an API beyond loopback with a certificate, for everybody",
    env: {
      KEYHOLD_API_HOST: "0.0.0.0",
      KEYHOLD_API_CERT_FILE: "n1.crt",
      KEYHOLD_API_KEY_FILE: "n1.key",
    },
    exitCode: 78,
    message:
      "apiHost: 0.0.0.0 is not loopback and the API has no authentication. Set KEYHOLD_AUTH=required or KEYHOLD_API_CLIENT_CA_FILE",
  },
  {
    name: "a member among others without a secret, on loopback as well",
    env: { KEYHOLD_INITIAL_CLUSTER: cluster },
    exitCode: 78,
    message: secretAdvice,
  },
  {
    name: "a node that joins without a secret",
    env: { KEYHOLD_NODE_ID: "n4", KEYHOLD_JOIN: "http://127.0.0.1:7101" },
    exitCode: 78,
    message: secretAdvice,
  },
  {
    name: "a secret given twice",
    env: { KEYHOLD_PEER_SECRET: secret, KEYHOLD_PEER_SECRET_FILE: "/run/secrets/peer" },
    exitCode: 2,
    message: "peerSecretFile: cannot be combined with peerSecret",
  },
  {
    name: "peers beyond loopback without a certificate or a secret",
    env: { KEYHOLD_PEER_HOST: "10.0.0.1" },
    exitCode: 78,
    message: "peerHost: 10.0.0.1 is not loopback and peers are not authenticated",
  },
];
for (const { name, env, exitCode, message } of refusals) {
  test(`${name} is rejected with the option, the value and the limit`, () => {
    expect(load({ env })).toEqual({
      ok: false,
      error: { option: expect.any(String), exitCode, message: expect.stringContaining(message) },
    });
  });
}

test("a joining node has join URLs and no initial members", () => {
  const join = {
    KEYHOLD_JOIN: "http://10.0.0.1:7101, http://10.0.0.2:7101",
    KEYHOLD_PEER_SECRET: secret,
  };
  const result = load({ env: { KEYHOLD_NODE_ID: "n4", ...join } });
  expect(result.ok && [result.value.joinUrls, result.value.members]).toEqual([
    ["http://10.0.0.1:7101", "http://10.0.0.2:7101"],
    [],
  ]);
});

test("a secret that is too short is rejected without being shown", () => {
  const result = load({ env: { KEYHOLD_PEER_SECRET: "hunter2" } });
  expect(result.ok ? "" : result.error.message).toBe(
    "peerSecret: the value (from KEYHOLD_PEER_SECRET) is not empty, or 32 to 1024 printable characters without spaces, or two such secrets",
  );
});

test("a peer port beyond loopback is allowed with a secret", () => {
  expect(
    load({
      env: { KEYHOLD_PEER_HOST: "10.0.0.1", KEYHOLD_PEER_SECRET: secret, KEYHOLD_INSECURE: "true" },
    }).ok,
  ).toBe(true);
});

test.each([
  ["https://id.example.org/keys", true],
  ["http://127.0.0.1:9000/keys", true],
  ["/etc/keyhold/jwks.json", true],
  ["http://id.example.org/keys", false],
  ["http://localhost.example.org/keys", false],
  ["http://localhost:1@example.org/keys", false],
  ["", false],
])("with an issuer of JWTs, keys from %j are allowed: %s", (keys, isAllowed) => {
  expect(
    load({
      env: {
        KEYHOLD_AUTH: "required",
        KEYHOLD_JWT_ISSUER: "i",
        KEYHOLD_JWT_AUDIENCE: "a",
        KEYHOLD_JWT_KEYS: keys,
      },
    }).ok,
  ).toBe(isAllowed);
});

test("the secret may be in a file, with surrounding whitespace, and is not shown when it is invalid", () => {
  const env = { KEYHOLD_INITIAL_CLUSTER: cluster, KEYHOLD_PEER_SECRET_FILE: "/run/secrets/peer" };
  const result = load({ env, readText: () => `  ${secret}\n` });
  expect(result.ok && [result.value.peerSecret, result.value.optionSources.peerSecret]).toEqual([
    secret,
    "peerSecretFile",
  ]);
  for (const text of ["hunter2\n", "", "\n"]) {
    expect(load({ env, readText: () => text })).toEqual({
      ok: false,
      error: {
        option: "peerSecretFile",
        exitCode: 2,
        message:
          "peerSecretFile: /run/secrets/peer must contain 32 to 1024 printable characters without spaces, or two such secrets",
      },
    });
  }
  const missing = load({
    env,
    readText: () => {
      throw new Error("no such file");
    },
  });
  expect(missing.ok ? "" : missing.error.message).toBe(
    "peerSecretFile: /run/secrets/peer cannot be read: no such file",
  );
});

test("a single node needs no secret, and insecure allows several nodes without one", () => {
  expect(load({ env: {} }).ok).toBe(true);
  expect(load({ env: { KEYHOLD_INITIAL_CLUSTER: cluster, KEYHOLD_INSECURE: "true" } }).ok).toBe(
    true,
  );
});

test("the variables that Kubernetes sets for a service named keyhold are ignored", () => {
  const env = {
    KEYHOLD_SERVICE_HOST: "10.96.0.7",
    KEYHOLD_PORT: "tcp://10.96.0.7:7001",
    KEYHOLD_PORT_7001_TCP_ADDR: "10.96.0.7",
  };
  expect(load({ env }).ok).toBe(true);
});

test("a node that a job's program starts ignores the variables of that job", () => {
  const env = { KEYHOLD_LOCK: "drill", KEYHOLD_TICK: "1767225600000", KEYHOLD_ATTEMPT: "1" };
  expect(load({ env })).toEqual(load({}));
});

test("a misspelled setting in the file is rejected by name", () => {
  expect(load({ configFile: "k.yaml", readText: () => "apiProt: 7001\n" })).toEqual({
    ok: false,
    error: {
      option: "config",
      exitCode: 2,
      message: "config file k.yaml: unknown setting apiProt; did you mean apiPort?",
    },
  });
});

test("every default is within its limits, and no two options share a variable", () => {
  expect(load({}).ok).toBe(true);
  const variables = Object.values(options).map(({ env }) => env);
  expect(new Set(variables).size).toBe(variables.length);
});

test("the placeholder secret is rejected beyond loopback", () => {
  const loaded = load({
    env: {
      KEYHOLD_PEER_HOST: "0.0.0.0",
      KEYHOLD_PEER_SECRET: "replace-me-with-the-output-of-openssl-rand",
    },
  });
  expect(loaded).toMatchObject({
    ok: false,
    error: { exitCode: 78, message: expect.stringContaining("placeholder") },
  });
});

function accepted(sources: Partial<SettingsSources>) {
  const result = load(sources);
  if (!result.ok) throw new Error(result.error.message);
  return result.value;
}

test("the heartbeat is 5 ticks, or 3 if only the other timings are set", () => {
  const flags = [{}, { electionTicks: 9 }, { tickMs: 50 }, { tickMs: 50, heartbeatTicks: 5 }];
  expect(flags.map((each) => accepted({ flags: each }).heartbeatTicks)).toEqual([5, 3, 3, 5]);
});

test("a peer port beyond loopback with only a secret starts with a warning", () => {
  const env = {
    KEYHOLD_PEER_HOST: "10.0.0.1",
    KEYHOLD_PEER_SECRET: secret,
    KEYHOLD_INITIAL_CLUSTER: cluster,
  };
  expect(accepted({ env }).warnings).toEqual([expect.stringContaining("NOT ENCRYPTED")]);
  expect(accepted({}).warnings).toEqual([]);
});

test("only a loopback node with no other peer authentication uses the generated secret", () => {
  const fileFor = (env: Record<string, string>) =>
    accepted({ env, homeDirectory: "/home/ann" }).localSecretFile;
  for (const env of [
    {},
    { KEYHOLD_INITIAL_CLUSTER: cluster },
    { KEYHOLD_JOIN: "http://127.0.0.1:7102" },
  ])
    expect(fileFor(env)).toBe("/home/ann/.local/state/keyhold/peer-secret");
  for (const env of [{ KEYHOLD_PEER_SECRET: secret }, { KEYHOLD_INSECURE: "true" }, certified])
    expect(fileFor(env)).toBeUndefined();
});

test("a peer certificate with http:// members warns that traffic is not encrypted", () => {
  const env = { ...certified, KEYHOLD_PEER_SECRET: secret };
  const named = expect.stringMatching(/NOT ENCRYPTED.*http:\/\/10.0.0.2:7101/);
  expect(accepted({ env: { ...env, KEYHOLD_INITIAL_CLUSTER: cluster } }).warnings).toEqual([named]);
  expect(accepted({ env: { ...env, KEYHOLD_JOIN: "http://10.0.0.2:7101" } }).warnings).toEqual([
    named,
  ]);
  // The members' URLs are in the data directory, which the settings do not show.
  expect(accepted({ env }).warnings).toEqual([expect.stringContaining("keyhold doctor")]);
  expect(accepted({ env: certified }).warnings).toEqual([]);
});

test.each([
  [{}, undefined],
  [{ KEYHOLD_OIDC_SCOPES: "email,openid,api://keyhold/use" }, undefined],
  [{ KEYHOLD_OIDC_SCOPES: "email groups" }, "oidcScopes"],
  [{ KEYHOLD_JWT_ISSUER: "http://id.example.org" }, "jwtIssuer"],
  [{ KEYHOLD_JWT_PRINCIPAL_CLAIM: "email" }, "jwtPrincipalClaim"],
  [{ KEYHOLD_JWT_PRINCIPAL_PREFIX: "ad" }, "jwtPrincipalPrefix"],
  [{ KEYHOLD_JWT_PRINCIPAL_PREFIX: "group:" }, "jwtPrincipalPrefix"],
])("single sign-on with %j has the invalid setting %s", (changed, option) => {
  const loaded = load({
    env: {
      KEYHOLD_AUTH: "required",
      KEYHOLD_JWT_ISSUER: "https://id.example.org",
      KEYHOLD_JWT_AUDIENCE: "keyhold",
      KEYHOLD_JWT_KEYS: "keys.json",
      KEYHOLD_OIDC_SCOPES: "openid email",
      ...changed,
    },
  });
  expect(loaded).toMatchObject(option ? { ok: false, error: { option } } : { ok: true });
});

test.each([
  ["KEYHOLD_PEERS", "a,http://ann:hunter,hunter@b:1"],
  ["KEYHOLD_JOIN", "http://ann:hunter,hunter@b:1"],
  ["KEYHOLD_INITIAL_CLUSTER", "http://ann:hunter@b:1"],
  ["KEYHOLD_INITIAL_CLUSTER", "n1=http://ann:hunter@b:1|http://b:2"],
  ["KEYHOLD_INITIAL_CLUSTER", "n1=http://b:1|http://ann:hunter@b:2"],
  ["KEYHOLD_BACKUP_TO", "s3://ann:hunter@bucket"],
  ["KEYHOLD_JWT_EXTRA_ISSUERS", '[{"issuer":["https://ann:hunter@b"]}]'],
])("the error for %s=%s hides the password", (name, value) => {
  const result = load({ env: { KEYHOLD_NODE_ID: "n1", [name]: value } });
  const message = result.ok ? "" : result.error.message;
  expect(message).toContain("***@b");
  expect(message).not.toContain("hunter");
});
