import { mkdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { issue } from "../../../../../src/node/security/ca/issuer.ts";
import { openCertificates } from "../../../../../src/server/certificates.ts";
import { temporaryDirectory } from "../../../../kit/temporary-directory.ts";
import { lab, valid } from "./lab.ts";

/**
 * Writes a version of a Secret as the kubelet does: into a new directory, to which it then swaps
 * the link `..data`.
 */
async function publish(mount: string, version: string): Promise<string> {
  const { cert, key } = await issue(
    lab,
    { name: "keyhold", uris: [], hosts: ["*.keyhold.prod.svc"] },
    valid,
  );
  mkdirSync(join(mount, version));
  for (const [name, text] of Object.entries({
    "tls.crt": cert,
    "tls.key": key,
    "ca.crt": lab.cert,
  }))
    writeFileSync(join(mount, version, name), text);
  symlinkSync(version, join(mount, "..data_tmp"));
  renameSync(join(mount, "..data_tmp"), join(mount, "..data"));
  return cert;
}

test("a node notices the renewal of a mounted Kubernetes Secret without a signal", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const mount = temporaryDirectory();
  const first = await publish(mount, "..first");
  const [cert = "", key = "", ca = ""] = ["tls.crt", "tls.key", "ca.crt"].map((name) => {
    symlinkSync(join("..data", name), join(mount, name));
    return join(mount, name);
  });
  const peer = { peerCertFile: cert, peerKeyFile: key, clusterCaFile: ca };
  const logger = { info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const config = {
    nodeId: "keyhold-0",
    ...peer,
    apiCertFile: cert,
    apiKeyFile: key,
    apiClientCaFile: "",
  };
  const { peers, api, close } = await openCertificates(config, logger);
  onTestFinished(close);
  expect(peers?.current.cert).toBe(first);

  const second = await publish(mount, "..second");
  renameSync(join(mount, "..first"), join(mount, "..saved"));
  const reloaded = [peers, api].map(
    (files) => new Promise((resolve) => files?.onChange((next) => resolve(next.cert))),
  );
  vi.advanceTimersByTime(5000);
  expect(await Promise.all(reloaded)).toEqual([second, second]);

  symlinkSync("..saved", join(mount, "..data_tmp"));
  renameSync(join(mount, "..data_tmp"), join(mount, "..data"));
  await peers.reload();
  expect(peers.current.cert, "after a rollback").toBe(first);
  expect(logger.error).not.toHaveBeenCalled();
});
