import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { loadSettings } from "../../../src/node/settings/settings.ts";
import { withLocalSecret } from "../../../src/server/local-secret.ts";

const joining = { KEYHOLD_JOIN: "http://127.0.0.1:7102" };

function newHome() {
  const homeDirectory = mkdtempSync(join(tmpdir(), "keyhold-home-"));
  onTestFinished(() => rmSync(homeDirectory, { recursive: true }));
  const secretFor = (env: Record<string, string>) => {
    const config = loadSettings({
      flags: {},
      env,
      configFile: undefined,
      readText: () => "",
      homeDirectory,
    });
    if (!config.ok) throw new Error(config.error.message);
    return withLocalSecret(config.value, { info: () => undefined }).peerSecret;
  };
  return {
    homeDirectory,
    file: join(homeDirectory, ".local/state/keyhold/peer-secret"),
    secretFor,
  };
}

test("one user's nodes share a generated secret in a private file, and another user gets a different one", () => {
  const { file, secretFor } = newHome();
  const secret = secretFor({});
  expect(secret).toMatch(/^[0-9a-f]{64}$/);
  expect(secretFor(joining)).toBe(secret);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(newHome().secretFor(joining)).not.toBe(secret);
});

test("a secret file that is empty or readable by others is rejected", () => {
  const { file, secretFor } = newHome();
  secretFor(joining);
  chmodSync(file, 0o644);
  expect(() => secretFor(joining)).toThrow("other users");
  chmodSync(file, 0o600);
  writeFileSync(file, "");
  expect(() => secretFor(joining)).toThrow("valid secret");
});

test("if the file cannot be created, only a node with peers fails to start", () => {
  const { homeDirectory, secretFor } = newHome();
  writeFileSync(join(homeDirectory, ".local"), "");
  expect(secretFor({})).toBe("");
  expect(() => secretFor(joining)).toThrow("KEYHOLD_PEER_SECRET");
});
