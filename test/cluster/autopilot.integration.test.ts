import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { memberName } from "../../src/core/base/member-name.ts";
import { freePorts } from "../kit/ports.ts";
import { TestNode } from "../kit/test-node.ts";
import { tlsSettings } from "../kit/tls-files.ts";
import { until } from "../kit/until.ts";
import { lab } from "../src/node/security/tls/lab.ts";
import { keyhold } from "../src/tools/cli/command.ts";

const withinMs = 60_000;

test("nodes with one configuration form a cluster, replace a lost disk, scale 3, 5, 3, 5, and keep an operator's removals", {
  timeout: 300_000,
}, async () => {
  const directory = mkdtempSync(join(tmpdir(), "keyhold-test-"));
  const sizeFile = join(directory, "size");
  const ports = await freePorts(10);
  const nodes = await Promise.all(
    ["a", "b", "c", "d", "e"].map(async (id, index) => {
      const dataDir = join(directory, id);
      const environment = {
        ...(await tlsSettings(join(directory, "certs"), id)),
        KEYHOLD_PEERS: ports
          .slice(0, 3)
          .map((port) => `localhost:${port}`)
          .join(),
        KEYHOLD_CLUSTER_SIZE_FILE: sizeFile,
        KEYHOLD_AUTOPILOT_DEAD_MS: "3000",
        KEYHOLD_AUTH: "required",
        KEYHOLD_NODE_ID: id,
        KEYHOLD_DATA_DIR: dataDir,
        KEYHOLD_PEER_PORT: String(ports[index]),
        KEYHOLD_API_PORT: String(ports[5 + index]),
      };
      return new TestNode({
        id,
        apiUrl: `https://127.0.0.1:${ports[5 + index]}`,
        dataDir,
        environment,
      });
    }),
  );
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.kill()));
    rmSync(directory, { recursive: true });
  });
  const scaleTo = async (size: number) => {
    writeFileSync(sizeFile, `${size}\n`);
    await Promise.all(nodes.slice(size).map((node) => node.stop()));
    for (const node of nodes.slice(0, size)) if (!node.isRunning) node.start();
    await Promise.all(nodes.slice(0, size).map((node) => node.untilReady()));
  };

  await scaleTo(3);
  const tokenFiles = nodes.map(({ dataDir }) => join(dataDir, "admin-token"));
  const token = readFileSync(
    await until("the first token", withinMs, () => tokenFiles.find(existsSync)),
    "utf8",
  ).trim();
  const client = createClient({
    endpoints: nodes.slice(0, 2).map(({ apiUrl }) => apiUrl),
    ca: lab.cert,
    token,
  });
  onTestFinished(() => client.close());
  /**
   * Resolves with the member IDs once exactly these names are members, all of them vote, and none
   * has one of the IDs `gone`.
   */
  const voters = (names: string, gone: readonly string[] = []) =>
    until(`the voters are ${names}`, withinMs, async () => {
      const status = await client.cluster.status();
      if (
        !status.ok ||
        status.value.members.some(({ id, kind }) => kind !== "voter" || gone.includes(id))
      )
        return undefined;
      const ids = status.value.members.map(({ id }) => id).sort();
      return ids.map(memberName).join("") === names ? ids : undefined;
    });
  expect(await voters("abc")).toEqual(["a", "b", "c"]);
  expect(await client.config.put("kept", 1)).toMatchObject({ ok: true });

  await nodes[2].kill();
  rmSync(nodes[2].dataDir, { recursive: true });
  await scaleTo(3);
  const replaced = await voters("abc", ["c"]);
  expect(replaced).toEqual(["a", "b", expect.stringMatching(/^c\.i[0-9a-f]{8}$/)]);
  writeFileSync(join(directory, "ca.crt"), lab.cert);
  const env = {
    KEYHOLD_ENDPOINTS: nodes[2].apiUrl,
    KEYHOLD_CA_FILE: join(directory, "ca.crt"),
    KEYHOLD_TOKEN: token,
  };
  expect(await keyhold(["member", "remove", "c"], { env })).toMatchObject({
    status: 2,
    stderr: `keyhold: c is a node's name. Use its member ID: ${replaced[2]}\n`,
  });

  await scaleTo(5);
  const [d, e] = (await voters("abcde")).slice(3);
  await scaleTo(3);
  await voters("abc");
  await scaleTo(5);
  await voters("abcde", [d, e]);
  expect(existsSync(join(nodes[3].dataDir, `removed-${d}`, "state-00000001"))).toBe(true);

  const last = createClient({ endpoints: [nodes[4].apiUrl], ca: lab.cert, token });
  onTestFinished(() => last.close());
  expect(await last.config.get("kept")).toMatchObject({ ok: true, value: { value: 1 } });

  // One node runs during its removal, and the other learns of it from its peers.
  const [running, stopped] = (await voters("abcde")).slice(3);
  await unwrap(client.cluster.remove(running));
  expect(await nodes[3].untilEnded(withinMs)).toBe(78);
  await nodes[4].stop();
  await unwrap(client.cluster.remove(stopped));
  for (const node of nodes.slice(3)) {
    node.start();
    expect(await node.untilEnded(withinMs)).toBe(78);
    expect(node.output).toContain("To add this node again, first empty its data directory");
  }
  await voters("abc");

  for (const { dataDir } of nodes.slice(3)) rmSync(dataDir, { recursive: true });
  await scaleTo(5);
  await voters("abcde", [running, stopped]);
});
