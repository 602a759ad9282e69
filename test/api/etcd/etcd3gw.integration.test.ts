// Runs the test suite of etcd3gw, OpenStack's etcd client, against `/v3`.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { startEtcdApi } from "./etcd-calls.ts";

/** The system Python, for which Debian's package installs the client. */
const python = "/usr/bin/python3";
const run = promisify(execFile);

/** It can be missing only outside CI, where `.ci/packages` installs it. */
const hasClient =
  process.env["CI"] === "true" ||
  (await run(python, ["-c", "import etcd3gw"]).then(
    () => true,
    () => false,
  ));

/**
 * Runs the tests against our port and path. The watch tests are skipped, because they sleep for
 * seconds. Their other imports serve only as base classes.
 */
const program = `
import functools, sys, types, unittest, urllib3
from etcd3gw.client import Etcd3Client

Etcd3Client.__init__ = functools.partialmethod(Etcd3Client.__init__, host="127.0.0.1", port=int(sys.argv[1]), api_path="/v3/")
for name, members in {"testtools": {}, "testtools.testcase": {"unittest": unittest}, "etcd3gw.tests.base": {"TestCase": unittest.TestCase}}.items():
    sys.modules[name] = types.ModuleType(name)
    sys.modules[name].__dict__.update(members)
# They ask whether etcd is there, on its usual port.
request, urllib3.PoolManager.request = urllib3.PoolManager.request, lambda *_: None
from etcd3gw.tests import test_etcd3gw
urllib3.PoolManager.request = request

loader = unittest.TestLoader()
names = [name for name in loader.getTestCaseNames(test_etcd3gw.TestEtcd3Gateway) if "watch" not in name]
result = unittest.TextTestRunner(verbosity=2).run(unittest.TestSuite(map(test_etcd3gw.TestEtcd3Gateway, names)))
sys.exit(0 if result.wasSuccessful() and not result.skipped else 1)
`;

test.skipIf(!hasClient)("the etcd3gw test suite passes", async () => {
  const api = await startEtcdApi();
  const ended = await run(python, ["-c", program, String(api.api.port)]).then(
    ({ stderr }) => stderr,
    (error: unknown) => `failed: ${String(error)}`,
  );
  await api.stop();
  const ran = Number(/^Ran (\d+) tests/m.exec(ended)?.[1]);
  expect(ended).not.toContain("failed");
  expect(ran).toBeGreaterThan(15);
});
