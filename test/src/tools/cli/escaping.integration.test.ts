/**
 * Checks that stored names and values stay text in real shells and on a terminal, and stay exact in
 * a pipe.
 */
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../../src/server/test-cluster.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { keyhold } from "./command.ts";
import { need, Terminal } from "./pty.ts";

let cluster: TestCluster;
let client: KeyholdClient;
let cwd = "";
let env: Record<string, string> = {};

beforeAll(async () => {
  cluster = await createTestCluster();
  client = createClient({ endpoints: cluster.endpoints });
  cwd = mkdtempSync(join(tmpdir(), "keyhold-text-"));
  writeFileSync(
    join(cwd, "keyhold"),
    `#!/bin/sh\nexec "${process.execPath}" "${keyholdMain}" "$@"\n`,
    { mode: 0o755 },
  );
  env = {
    KEYHOLD_ENDPOINTS: cluster.endpoints.join(),
    NO_COLOR: "1",
    LC_ALL: "C.UTF-8",
    PATH: `${cwd}:${process.env["PATH"]}`,
  };
});
afterAll(async () => {
  client.close();
  await cluster.stop();
  rmSync(cwd, { recursive: true });
});

const output = async (...args: string[]) => (await keyhold(args, { env })).stdout;

const completions = [
  ["c/a", "c/a;touch ran $(touch ran) `touch ran` 'q' \"q\" \\ * !! ~ {a,b} größe"],
  ["c/b\\ c:d", "c/b c:d=e&touch ran"],
  ["'c/d", "c/d; touch ran $HOME"],
  ['"c/e', "c/e' ; touch ran"],
] as const;

test.for([
  ["bash", "bash --norc -i", ""],
  ["zsh", "zsh -f -i", "autoload -Uz compinit; compinit -u -D; "],
] as const)(
  "%s completes any key as one literal word",
  { timeout: 120_000 },
  async ([shell, command, setup], context) => {
    need(context, `command -v ${shell}`);
    const terminal = new Terminal(context, command, { env, cwd });
    terminal.type(
      `${setup}source <(keyhold completion ${shell}); PS1='ready$?> '; [ -z "$ZSH_NAME" ] || PS1='ready%?> '\n`,
    );
    for (const [index, [typed, key]] of completions.entries()) {
      await client.config.put(key, `value ${index}`);
      await terminal.shows("ready0> ");
      terminal.screen = "";
      terminal.type(`keyhold get ${typed}\t\n`);
      await terminal.shows(`value ${index}\r\n`);
      terminal.screen = terminal.screen.slice(terminal.screen.indexOf(`value ${index}`));
    }
    expect(existsSync(join(cwd, "ran"))).toBe(false);
  },
);

test("completion offers no name that reads as a flag", async () => {
  for (const key of ["--context=prod", "a;touch ran"]) await client.config.put(key, 1);
  const names = await output("completion", "words", "--shell", "zsh", "--", "get", "");
  expect([names.includes("a;touch ran\n"), names.includes("--context")]).toEqual([true, false]);
});

test("the xargs example in the help deletes exactly the listed keys", async () => {
  for (const key of ["payments/'a' other", "payments/b\\ --help", "other"])
    await client.config.put(key, 1);
  const [example = ""] = /.*xargs.*/.exec(await output("ls", "--help")) ?? [];
  await promisify(execFile)("sh", ["-c", example], { env: { ...process.env, ...env } });
  expect([await output("ls", "payments/", "-o", "raw"), await output("get", "other")]).toEqual([
    "",
    "1\n",
  ]);
});

test("a value is exact in a pipe, and escaped on a terminal in every format", async (context) => {
  const value = "\u001b[2Ja\u009b\u202e\rb\n";
  await client.config.put("motd", value);
  expect(await output("get", "motd")).toBe(value);
  expect(await output("get", "motd", "-o", "jsonl")).toContain(JSON.stringify(value));
  writeFileSync(join(cwd, "in"), "{{ motd }}");
  const all =
    "for o in raw json yaml table; do keyhold get motd -o $o; done; keyhold export motd; keyhold render in";
  const terminal = new Terminal(context, `sh -c '${all}'`, { env, cwd });
  await terminal.closed;
  expect(terminal.screen.match(/\[2Ja/g)).toHaveLength(6);
  expect(terminal.screen.replaceAll("\r\n", "")).not.toMatch(/[\p{Cc}\u202e]/u);
});

test("an owner cannot forge a line of output or of an error", async () => {
  await client.locks.acquire("forged", { ttlMs: 60_000, owner: "me\nforged is free" });
  expect(await output("elect", "leader", "forged")).toMatch(
    /^the leader of forged is me\\nforged is free \(fence \d+\)\n$/,
  );
  expect((await keyhold(["lock", "run", "forged", "--", "true"], { env })).stderr).toMatch(
    /^keyhold: .*me\\nforged.*\n$/,
  );
});

test.for([
  ["status", "--endpoints", "http://user:secret@127.0.0.1:99999"],
  ["status", "--endpoints", "user:secret@127.0.0.1:1"],
  ["status", "--endpoints", "http://user:secret 'a' secret@127.0.0.1:99999"],
  ["status", "--endpoints", "http://user:secret,secret@127.0.0.1:1"],
  ["status", "--endpoints", "user:secret@127.0.0.1"],
  ["status", "--endpoints", "secret@127.0.0.1:1"],
  ["status", "--no-such-flag=http://user:secret@127.0.0.1:1", "--json"],
  ["bridge", "redis", "--to=redis://:secret/1@127.0.0.1:1"],
])("a usage error does not repeat the password of a URL: %s %s %s", async (args) => {
  const { status, stderr } = await keyhold(args);
  expect(status).toBe(2);
  expect(stderr).toContain("***@127.0.0.1");
  expect(stderr).not.toContain("secret");
});
