/** Starts three nodes on one core, with default timeouts and limits, and TLS for clients only. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withSemiSpaceLimit } from "../../../src/tools/cli/dev/node-options.ts";
import { testPeerSecret } from "../../kit/test-cluster.ts";
import { keyholdMain } from "../../kit/test-node.ts";
import { get } from "../../kit/tls-files.ts";
import { until } from "../../kit/until.ts";
import { certificateOf } from "../../src/node/security/tls/lab.ts";
import { NativeNode } from "../compare/native-node.ts";
import {
  etcdArguments,
  freeMembers,
  type Member,
  type System,
  startNative,
} from "../compare/systems.ts";

type Layout = {
  readonly members: readonly Member[];
  readonly directory: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly semiSpaceLimit: boolean;
  readonly main: string;
};

const kinds = {
  keyhold: {
    commandOf: keyholdCommand,
    readyPath: "/readyz",
    leads: /^keyhold_raft_is_leader 1$/m,
  },
  etcd: { commandOf: etcdCommand, readyPath: "/health", leads: /^etcd_server_is_leader 1$/m },
};
export type ClusterName = keyof typeof kinds;

/** Without `semiSpaceLimit`, Keyhold's nodes run like one that is started by a bare command. */
export async function startCluster(
  name: ClusterName,
  core: number,
  { semiSpaceLimit = true, main = keyholdMain } = {},
): Promise<System> {
  const { commandOf, readyPath, leads } = kinds[name];
  const members = await freeMembers(3, "https");
  const directory = mkdtempSync(join(tmpdir(), "keyhold-recovery-"));
  const [certFile, keyFile] = [join(directory, "api.crt"), join(directory, "api.key")];
  const { cert, key } = await certificateOf("api");
  writeFileSync(certFile, cert);
  writeFileSync(keyFile, key, { mode: 0o600 });

  const layout = { members, directory, certFile, keyFile, semiSpaceLimit, main };
  const nodes = members.map(
    (member) =>
      new NativeNode({
        url: member.url,
        program: "taskset",
        args: ["-c", String(core), ...commandOf(member, layout)],
        output: join(directory, `${member.name}.log`),
        serves: async () => (await get(member.url + readyPath))?.status === 200,
      }),
  );
  const leader = () =>
    until("a node leads", 20_000, async () => {
      for (const node of nodes)
        if (leads.test((await get(`${node.url}/metrics`))?.text ?? "")) return node;
      return undefined;
    });
  return startNative({ name, nodes, directory, leader });
}

function keyholdCommand({ name, url, peer }: Member, layout: Layout): readonly string[] {
  const members = layout.members.map((each) => `${each.name}=${each.peer}|${each.url}`);
  const { NODE_OPTIONS = "" } = process.env;
  return [
    "env",
    `NODE_OPTIONS=${layout.semiSpaceLimit ? withSemiSpaceLimit(NODE_OPTIONS) : NODE_OPTIONS}`,
    `KEYHOLD_NODE_ID=${name}`,
    `KEYHOLD_DATA_DIR=${join(layout.directory, name)}`,
    `KEYHOLD_API_PORT=${new URL(url).port}`,
    `KEYHOLD_API_CERT_FILE=${layout.certFile}`,
    `KEYHOLD_API_KEY_FILE=${layout.keyFile}`,
    `KEYHOLD_PEER_PORT=${new URL(peer).port}`,
    `KEYHOLD_PEER_SECRET=${testPeerSecret}`,
    `KEYHOLD_INITIAL_CLUSTER=${members.join()}`,
    ...[process.execPath, layout.main, "server"],
  ];
}

function etcdCommand(member: Member, layout: Layout): readonly string[] {
  const tls = ["--cert-file", layout.certFile, "--key-file", layout.keyFile];
  return ["etcd", ...etcdArguments(member, layout.members, layout.directory), ...tls];
}
