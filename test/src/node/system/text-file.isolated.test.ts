import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { hostEnvironment } from "../../../../openapi/client/environment.ts";
import { readText } from "../../../../src/node/system/files.ts";
import { resolveConnection, tlsOf } from "../../../../src/tools/cli/cluster/connection.ts";
import { settingsOf } from "../../../../src/tools/cli/server/settings.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";

const secret = "s".repeat(32);

function saved(content: Uint8Array): string {
  const path = join(temporaryDirectory(), "file");
  writeFileSync(path, content, { mode: 0o600 });
  return path;
}

test("files that Windows PowerShell wrote give the same text as UTF-8", async () => {
  const path = saved(Buffer.from(`\uFEFF${secret}\r\n`, "utf16le"));
  expect(await readText(path)).toBe(`${secret}\r\n`);
  expect(tlsOf({ endpoints: [], from: "a test", ca: path }).value).toEqual({ ca: `${secret}\r\n` });
  expect(hostEnvironment.readFile(path)).toBe(`${secret}\r\n`);
  const env = { XDG_CONFIG_HOME: temporaryDirectory() };
  expect(resolveConnection({ token: `@${path}` }, env).value.token).toBe(secret);
  const settings = settingsOf({ dataDir: temporaryDirectory(), peerSecretFile: path });
  expect(settings.value.peerSecret).toBe(secret);
});

test("a file in an encoding that would have to be guessed is rejected by its name", async () => {
  const path = saved(Buffer.from("Köln", "latin1"));
  const message = `${path} is neither UTF-8 nor UTF-16 with a byte order mark. Save it as UTF-8`;
  await expect(readText(path)).rejects.toThrow(message);
  expect(tlsOf({ endpoints: [], from: "a test", ca: path }).error).toContain(message);
});
