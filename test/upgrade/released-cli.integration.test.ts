/** The last two releases. `released-cli.long.test.ts` has the earlier ones. */
import { beforeAll, describe, test } from "vitest";
import { hasRedisServer } from "../kit/redis-server.ts";
import { runEveryCommand } from "./released-cli.ts";
import { builtRelease, releases } from "./releases.ts";

describe.skipIf(!hasRedisServer).each(releases.slice(-2))("the CLI of %s", (commit) => {
  beforeAll(() => void builtRelease(commit), 900_000);

  test("runs every command beside the newest cluster", () => runEveryCommand(commit), 600_000);
});
