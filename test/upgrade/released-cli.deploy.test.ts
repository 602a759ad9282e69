import { beforeAll, describe, test } from "vitest";
import { hasRedisServer } from "../kit/redis-server.ts";
import { runEveryCommand } from "./released-cli.ts";
import { builtRelease, testedReleases } from "./releases.ts";

// The first release had no commands for clients.
describe.skipIf(!hasRedisServer).each(testedReleases.slice(1))("the CLI of %s", (commit) => {
  beforeAll(() => void builtRelease(commit), 900_000);

  test("runs every command beside the newest cluster", () => runEveryCommand(commit), 600_000);
});
