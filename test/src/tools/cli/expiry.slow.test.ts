import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { createClient, unwrap } from "../../../../openapi/client/index.ts";
import { createAuthority } from "../../../../src/node/security/ca/issuer.ts";
import { adminTokenFindings } from "../../../../src/tools/shared/doctor/admin-tokens.ts";
import { startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { startApi } from "../../../kit/api/harness.ts";
import { isFullSize } from "../../../kit/size.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import {
  certificateOf,
  credentialsFrom,
  expired,
  lab,
  valid,
} from "../../node/security/tls/lab.ts";
import { runInProcess } from "./in-process.ts";

const dayMs = 86_400_000;

test("doctor warns in the last 14 days of the last administrator token", async () => {
  const { on, admin, principal } = await startGuardedApi();
  onTestFinished(() => on.stop());
  const clientOf = (token: string) => {
    const client = createClient({ endpoints: [on.url], token });
    onTestFinished(() => client.close());
    return client;
  };
  const { identity } = clientOf(admin);
  const reader = clientOf(await principal([{ kind: "identity", verbs: ["read"], prefix: "" }]));
  await unwrap(identity.createToken({ principal: "admin", expiresInMs: dayMs }));
  const last = await unwrap(identity.createToken({ principal: "admin", expiresInMs: 2 * dayMs }));
  const before = (ms: number) => adminTokenFindings(reader, Date.parse(last.expiresAt) - ms);
  expect(await before(1)).toEqual([]);

  await unwrap(identity.revokeToken("first"));
  expect(await before(14 * dayMs)).toEqual([]);
  expect(await before(14 * dayMs - 1)).toMatchObject([{ level: "warning" }]);
  expect(await before(0)).toMatchObject([{ level: "ok", isNote: true }]);
  expect(await adminTokenFindings(clientOf(await principal([])), Date.now())).toEqual([
    { level: "ok", what: expect.stringContaining("read:identity"), help: "" },
  ]);
  const { stdout } = await runInProcess([on.url], "doctor", ["--token", last.token, "-o", "raw"]);
  expect(stdout).toContain(`(${last.id} of admin) expires at ${last.expiresAt}`);
});

test.runIf(isFullSize).each([
  ["renew the node's certificate", expired, valid],
  ["renew your client certificate", valid, expired],
])("after an expiry, the CLI advises: %s", async (advice, ofNode, ofClient) => {
  const credentials = credentialsFrom(await certificateOf("n1", { validity: ofNode }));
  const api = await startApi({ tls: { credentials, certificates: "required" } });
  onTestFinished(() => api.stop());
  const { cert, key } = await certificateOf("client", { validity: ofClient });
  const directory = temporaryDirectory();
  for (const [command, ...args] of [["get", "a"], ["doctor"]]) {
    for (const [name, text] of Object.entries({ CA: lab.cert, CERT: cert, KEY: key })) {
      writeFileSync(join(directory, name), text);
      vi.stubEnv(`KEYHOLD_${name}_FILE`, join(directory, name));
    }
    const { stderr } = await runInProcess([api.url], command, args);
    expect(stderr).toContain(advice);
    expect(stderr).not.toContain("--ca");
  }
});

test.each(["node", "client"])("certs %s fails only if its CA has expired", async (kind) => {
  for (const validity of [valid, expired]) {
    const directory = temporaryDirectory();
    const { cert, key } = await createAuthority("old", validity);
    writeFileSync(join(directory, "ca.crt"), cert);
    writeFileSync(join(directory, "ca.key"), key);
    const { stderr } = await runInProcess([], "certs", [kind, "a", "--dir", directory]);
    expect(existsSync(join(directory, `${kind}-a.crt`))).toBe(validity === valid);
    expect(stderr).toMatch(validity === valid ? /^$/ : /ca\.crt expired on/);
  }
});
