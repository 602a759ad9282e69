import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { freePorts } from "../kit/ports.ts";
import { TestNode } from "../kit/test-node.ts";

/**
 * The nodes a, b and c, which find each other through KEYHOLD_PEERS. They are not started yet, and
 * end with the test. `environmentOf` gives any other name the ports of a.
 */
export async function discoveringNodes(settings: Readonly<Record<string, string>> = {}) {
  const directory = mkdtempSync(join(tmpdir(), "keyhold-test-"));
  const names = ["a", "b", "c"];
  const ports = await freePorts(6);
  const environmentOf = (id: string) => {
    const index = Math.max(0, names.indexOf(id));
    return {
      KEYHOLD_PEERS: names.map((_, other) => `127.0.0.1:${ports[other]}`).join(),
      KEYHOLD_PEER_SECRET: "0123456789abcdef#0123456789abcdef",
      KEYHOLD_ELECTION_TICKS: "150",
      KEYHOLD_NODE_ID: id,
      KEYHOLD_DATA_DIR: join(directory, id),
      KEYHOLD_PEER_PORT: String(ports[index]),
      KEYHOLD_API_PORT: String(ports[3 + index]),
      ...settings,
    };
  };
  const nodes = names.map((id) => {
    const environment = environmentOf(id);
    const apiUrl = `http://127.0.0.1:${environment.KEYHOLD_API_PORT}`;
    return new TestNode({ id, apiUrl, dataDir: environment.KEYHOLD_DATA_DIR, environment });
  });
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.kill()));
    rmSync(directory, { recursive: true });
  });
  return { directory, nodes, environmentOf };
}
