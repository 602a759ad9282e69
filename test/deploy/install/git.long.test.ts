import { join } from "node:path";
import { afterAll, test } from "vitest";
import {
  cleanUp,
  emptyProject,
  expectCliToWork,
  expectSdkToWork,
  freshClone,
  installTimeoutMs,
  npm,
  startCluster,
} from "./project.ts";

afterAll(cleanUp);

test("a project that installs the git URL gets a working CLI and SDK", {
  timeout: installTimeoutMs,
}, async () => {
  const project = emptyProject();
  await npm(project, "install", "--allow-git=root", (await freshClone()).url);
  const cli = join(project, "node_modules/.bin/keyhold");
  const endpoints = await startCluster(cli);
  await expectCliToWork(cli, endpoints);
  await expectSdkToWork(project, "keyhold/client", endpoints);
});
