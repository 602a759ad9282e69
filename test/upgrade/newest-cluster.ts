import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { clusterVersionSupported } from "../../src/core/machine/versions.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import type { TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { send } from "./fixture.ts";

const token = `khk_${"0123456789abcdef"}_${"A".repeat(43)}`;

/** Three nodes of this checkout with authentication, at the newest cluster version, for one test. */
export async function startNewestCluster(settings: Record<string, string> = {}) {
  const directory = temporaryDirectory();
  const tokenFile = join(directory, "admin");
  writeFileSync(tokenFile, token, { mode: 0o600 });
  const environment = {
    KEYHOLD_AUTH: "required",
    KEYHOLD_ADMIN_TOKEN_FILE: tokenFile,
    // A busy machine must not cause an election.
    KEYHOLD_ELECTION_TICKS: "75",
    ...settings,
  };
  const cluster = await TestCluster.start({ environment });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const asAdmin = async (request: string, json?: unknown, url = cluster.urls[0]) =>
    (await send(url, request, json, { authorization: `Bearer ${token}` })).body;
  for (const url of cluster.urls) {
    await until("the cluster version has risen", 60_000, async () => {
      const { clusterVersion } = await asAdmin("GET /v1/cluster", undefined, url);
      return clusterVersion === clusterVersionSupported;
    });
  }

  /** Starts a node that was added as a learner, and waits until it can be promoted. */
  const catchUp = async (node: TestNode) => {
    node.start(undefined, environment);
    await node.untilReady();
    await until(`${node.id} has caught up`, 60_000, async () => {
      const statuses = await Promise.all(
        cluster.urls.map((url) => asAdmin("GET /v1/cluster", undefined, url)),
      );
      const leader = statuses.find(({ role }) => role === "leader");
      const member = leader?.members.find(({ id }) => id === node.id);
      return member?.lagEntries === 0 && member.version !== null;
    });
  };
  return { cluster, directory, environment, token, asAdmin, catchUp };
}
