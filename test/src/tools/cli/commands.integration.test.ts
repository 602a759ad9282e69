import { spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { keyholdMain } from "../../../kit/test-node.ts";
import { until } from "../../../kit/until.ts";
import { putAt, startFakeWatchNode } from "../../../openapi/client/fake-watch-node.ts";
import { type Ended, endAll, Running, keyhold as run, startDev } from "./command.ts";
import { lockSuite } from "./lock-suite.ts";
import { Terminal } from "./pty.ts";

const readyMsMax = 60_000;
let directory = "";
let env: Record<string, string> = {};
let cluster: Running | undefined;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "keyhold-verbs-"));
  const args = ["--data-dir", join(directory, "data"), "--log-level", "warn"];
  // A link that a test disconnects has its own port.
  const dev = await startDev(3, args, { env: { KEYHOLD_ALLOWED_HOSTS: "127.0.0.1" } });
  cluster = dev;
  env = {
    KEYHOLD_ENDPOINTS: dev.endpoints,
    XDG_CONFIG_HOME: join(directory, "settings"),
    NO_COLOR: "1",
  };
}, 2 * readyMsMax);

afterAll(async () => {
  await endAll();
  expect(cluster?.hasEnded).toBe(true);
  rmSync(directory, { recursive: true, force: true });
});

const keyhold = (...args: readonly string[]): Promise<Ended> => run(args, { env, cwd: directory });
const start = (...args: readonly string[]) => new Running(args, { env, cwd: directory });
/** Returns the standard output, and fails if the subcommand does. */
async function outputOf(...args: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await keyhold(...args);
  expect([status, stderr], args.join(" ")).toEqual([0, expect.any(String)]);
  return stdout;
}
const printed = (running: Running, text: string) =>
  until(`it prints ${text}`, 20_000, () => {
    if (running.stdout.includes(text)) return true;
    if (running.hasEnded) throw new Error(`it ended: ${running.stdout}${running.stderr}`);
    return undefined;
  });

describe("values", () => {
  test("are shown with their references resolved", async () => {
    await outputOf("put", "values/host", "db-1");
    await outputOf("put", "values/app", '{"host":{"$ref":"keyhold:values/host"}}');
    expect(await outputOf("get", "values/app", "--resolve")).toBe('{"host":"db-1"}\n');
    await outputOf("del", "values/host");
    const lost = await keyhold("get", "values/app", "--resolve");
    expect(lost).toMatchObject({
      status: 4,
      stderr: expect.stringContaining("which does not exist"),
    });
    await outputOf("del", "values/app");
  });

  test("are written, read in every format, listed and deleted", async () => {
    expect(await outputOf("put", "listed/theme", "dark")).toMatch(
      /^listed\/theme created at revision \d+\n$/,
    );
    const revision = (
      await outputOf("put", "listed/pool", '{"size":20}', "-o", "raw", "-m", "größer")
    ).trim();
    const [raw, json, yaml, table] = await Promise.all(
      [
        ["listed/theme"],
        ["listed/pool", "-o", "json"],
        ["listed/pool", "-o", "yaml"],
        ["listed/pool", "-o", "table"],
      ].map((args) => outputOf("get", ...args)),
    );
    expect(raw).toBe("dark\n");
    expect(JSON.parse(json ?? "")).toMatchObject({
      value: { size: 20 },
      modRevision: Number(revision),
      comment: "größer",
    });
    expect(yaml).toContain("value:\n  size: 20\n");
    expect(table).toMatch(/^KEY +VALUE .*\nlisted\/pool +\{"size":20\} /);
    expect(await outputOf("ls", "listed/", "-o", "raw")).toBe("listed/pool\nlisted/theme\n");
    expect(
      (await outputOf("ls", "listed/", "-o", "jsonl"))
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line).value),
    ).toEqual([{ size: 20 }, "dark"]);
    await outputOf("del", "listed/pool", "listed/theme");
    expect(await keyhold("get", "listed/theme")).toMatchObject({
      status: 3,
      stdout: "",
      stderr: expect.stringContaining("key_not_found"),
    });
    expect((await keyhold("del", "listed/theme", "--ignore-missing")).status).toBe(0);
  });

  test("are written atomically in a transaction, and patched", async () => {
    const writes = ["--put", 'both/a={"id":12345678901234567890,"old":1}', "--put", "both/b=x=y"];
    const first = (await outputOf("txn", "--if-absent", "both/a", ...writes, "-o", "raw")).trim();
    await outputOf("patch", "both/a", '{"old":null,"new":2}', "-m", "früh");
    expect((await keyhold("patch", "both/a", "new:3")).status).toBe(2);
    expect((await keyhold("patch", "both/a", '{"new":3}', "--if-revision", first)).status).toBe(4);
    expect((await outputOf("get", "both/a")).replaceAll(/\s/g, "")).toBe(
      '{"id":12345678901234567890,"new":2}',
    );
    const deletes = ["txn", "--del", "both/a", "--del", "both/b", "--if-value", "both/b=x=y"];
    expect(await keyhold(...deletes, "--if-revision", `both/a=${first}`)).toMatchObject({
      status: 4,
      stderr: expect.stringContaining("both/a"),
    });
    expect(await keyhold(...deletes, "--if-held", "none@1")).toMatchObject({
      status: 4,
      stderr: expect.stringContaining("none"),
    });
    await outputOf(...deletes);
    expect((await keyhold("patch", "both/a", "{}")).status).toBe(3);
  });

  test("are incremented, and a sum out of range is reported", async () => {
    expect(await outputOf("add", "values/left")).toBe("1\n");
    expect(await outputOf("add", "values/left", "--by", "-1", "--min", "0")).toBe("0\n");
    const refused = await keyhold("add", "values/left", "--by", "-1", "--min", "0");
    expect(refused).toMatchObject({ status: 4, stderr: expect.stringContaining("out_of_range") });
    await outputOf("del", "values/left");
  });

  test("have a history, and an old version can be restored", async () => {
    const before = (await outputOf("put", "values/other", "1", "-o", "raw")).trim();
    const first = (await outputOf("put", "values/past", "old", "-o", "raw")).trim();
    await outputOf("put", "values/past", "new", "-m", "worse");
    expect(await outputOf("history", "values/past")).toMatch(
      /^REVISION .*\n +\d+ +"new" .* worse .*\n +\d+ +"old" /,
    );
    expect(await outputOf("history", "values/past", "--restore", first)).toContain(
      `its value at revision ${first}`,
    );
    expect(await outputOf("get", "values/past")).toBe("old\n");
    for (const never of [before, "9999999"]) {
      expect((await keyhold("history", "values/past", "--restore", never)).status).toBe(3);
    }
    await outputOf("del", "values/past", "values/other");
  });

  test("bytes round-trip, and a file's extension sets its content type", async () => {
    const bytes = Buffer.from([0, 255, 10, 13]);
    writeFileSync(join(directory, "blob"), bytes);
    await outputOf("put", "values/blob", "--file", "blob");
    const got = spawnSync(process.execPath, [keyholdMain, "get", "values/blob"], {
      env: { ...process.env, ...env },
    });
    expect([...got.stdout]).toEqual([...bytes]);
    const piped = await run(["put", "values/piped", "--file", "-", "--type", "text/plain"], {
      env,
      input: "20\n",
    });
    expect([piped.status, await outputOf("get", "values/piped")]).toEqual([0, "20\n"]);
  });

  test("a failed precondition exits with 4 and changes nothing", async () => {
    await outputOf("put", "values/once", "1", "--create");
    expect((await keyhold("put", "values/once", "2", "--create")).status).toBe(4);
    expect((await keyhold("put", "values/once", "2", "--if-revision", "123456")).status).toBe(4);
    expect(await outputOf("get", "values/once")).toBe("1\n");
  });
});

test("watch prints the current state, then each change, and exits cleanly on a signal", async () => {
  await outputOf("put", "watched/a", "1");
  const watch = start("watch", "watched/");
  await printed(watch, "watched/a = 1");
  await outputOf("put", "watched/a", "2");
  await outputOf("del", "watched/a");
  await printed(watch, "watched/a deleted");
  watch.child.kill("SIGTERM");
  const { status, stdout } = await watch.ended();
  expect([status, stdout.replaceAll(/^\d+ /gm, "")]).toEqual([
    0,
    "watched/a = 1\nwatched/a = 2\nwatched/a deleted\n",
  ]);
});

describe("config as a file", () => {
  test("is compared and applied, and a conflict is shown without writing anything", async () => {
    await outputOf("put", "file/pool", '{"size":20,"idle":1}');
    await outputOf("put", "file/theme", "dark");
    const text = await outputOf("export", "file/");
    const save = (content: string) => writeFileSync(join(directory, "file.yaml"), content);
    save(text);
    expect(await keyhold("diff", "file.yaml")).toMatchObject({
      status: 0,
      stdout: "nothing differs\n",
    });
    save(text.replace("size: 20", "size: 30").replace("theme: dark", "theme: light"));
    expect(await keyhold("diff", "file.yaml", "-o", "raw")).toMatchObject({
      status: 10,
      stdout: "file/pool\nfile/theme\n",
    });

    await outputOf("put", "file/pool", '{"size":24,"idle":1}');
    const refused = await keyhold("apply", "file.yaml");
    expect([refused.status, refused.stdout]).toEqual([4, ""]);
    expect(refused.stderr).toMatch(/^\.size +20 +24 +30 +conflict$/m);
    expect(await outputOf("get", "file/theme")).toBe("dark\n");

    expect(await outputOf("apply", "file.yaml", "--force", "--dry-run", "-o", "raw")).toBe(
      "file/pool\nfile/theme\n",
    );
    expect(await outputOf("get", "file/theme")).toBe("dark\n");
    await outputOf("apply", "file.yaml", "--force");
    expect([await outputOf("get", "file/theme"), await outputOf("get", "file/pool")]).toEqual([
      "light\n",
      '{"size":30,"idle":1}\n',
    ]);
    const items = (await outputOf("ls", "file/", "-o", "jsonl")).trim().split("\n");
    expect(
      new Set(items.map((line) => JSON.parse(line).modRevision)).size,
      "written at one revision",
    ).toBe(1);
  });

  test("an interrupted apply reports its progress, and the same command resumes it", async () => {
    const lines = Array.from({ length: 20_000 }, (_, number) => `many/${number}: ${number}`);
    writeFileSync(join(directory, "many.yaml"), lines.join("\n"));
    const apply = start("apply", "many.yaml");
    while (!apply.stderr.includes("Writing 20000 changes")) await once(apply.child.stderr, "data");
    apply.child.kill("SIGINT");
    const { status, stderr } = await apply.ended();
    const [, written] =
      /^(\d+) of 20000 changes were written\. Run the same command again/m.exec(stderr) ?? [];
    const keys = (await outputOf("ls", "many/", "-o", "raw")).trim().split("\n");
    expect([status, Number(written)]).toEqual([130, keys.length]);
  });

  test("an export may gain keys outside its prefix", async () => {
    await outputOf("put", "inside/a", "1");
    await outputOf("put", "outside/a", "1");
    writeFileSync(
      join(directory, "more.yaml"),
      `${await outputOf("export", "inside/")}  outside/a: 2\n`,
    );
    await outputOf("apply", "more.yaml", "--prune");
    expect([await outputOf("get", "inside/a"), await outputOf("get", "outside/a")]).toEqual([
      "1\n",
      "2\n",
    ]);
  });

  test("an import creates, and never overwrites", async () => {
    writeFileSync(join(directory, ".env"), "PORT=80\nHOST=a\n");
    await outputOf("put", "imported/PORT", "--string", "8080");
    const { status, stderr } = await keyhold("import", ".env", "--prefix", "imported/");
    expect([status, stderr]).toEqual([4, expect.stringContaining("imported/PORT")]);
    expect([
      await outputOf("get", "imported/PORT"),
      await outputOf("get", "imported/HOST"),
    ]).toEqual(["8080\n", "a\n"]);
  });
});

test("edit writes the value, or on a conflict shows both changes and keeps the file", async () => {
  const editor = join(directory, "editor.sh");
  const edit = (script: string) => {
    writeFileSync(editor, `#!/bin/sh\n${script}\n`);
    chmodSync(editor, 0o755);
    return run(["edit", "edited"], { env: { ...env, EDITOR: editor } });
  };
  await outputOf("put", "edited", '{"size":20}');
  expect((await edit('sed -i s/20/21/ "$1"')).status).toBe(0);
  expect(await outputOf("get", "edited")).toBe('{"size":21}\n');
  const other = `${process.execPath} ${keyholdMain} put edited '{"size":22}'`;
  const { status, stderr } = await edit(`sed -i s/21/23/ "$1"; ${other}`);
  expect([status, stderr]).toEqual([4, expect.stringMatching(/^\.size +21 +22 +23 +conflict$/m)]);
  const [, kept = ""] = /Your edit is saved in (\S+)\. /.exec(stderr) ?? [];
  expect(JSON.parse(readFileSync(kept, "utf8"))).toEqual({ size: 23 });
  rmSync(join(kept, ".."), { recursive: true });
  // Like Ctrl-C on a terminal: the whole foreground group gets the signal, and the editor keeps
  // running.
  writeFileSync(editor, '#!/bin/sh\ntrap "" INT\nkill -INT 0\nsed -i s/22/24/ "$1"\n');
  expect(
    (await run(["edit", "edited"], { env: { ...env, EDITOR: editor }, isGroup: true })).status,
  ).toBe(0);
  expect(await outputOf("get", "edited")).toBe('{"size":24}\n');
  const nowhere = await run(["edit", "edited"], { env: { ...env, EDITOR: "", VISUAL: "" } });
  expect([nowhere.status, nowhere.stderr]).toEqual([
    2,
    expect.stringContaining("no editor is available"),
  ]);
});

test("env passes config as variables, and restarts the program when it changes", async () => {
  await outputOf("put", "env/pool-size", "20");
  const app = start(
    "env",
    "env/",
    "--settle",
    "10ms",
    "--",
    "sh",
    "-c",
    "echo size $POOL_SIZE; exec sleep 60",
  );
  await printed(app, "size 20");
  await outputOf("put", "env/pool-size", "30");
  await printed(app, "size 30");
  app.child.kill("SIGTERM");
  expect((await app.ended()).status).toBe(143);
});

test("render rewrites its file and runs the reload command after each change", async () => {
  await outputOf("put", "rendered/port", "80");
  writeFileSync(join(directory, "a.tmpl"), "listen {{ rendered/port }};\n");
  const render = start("render", "a.tmpl", "-o", "a.conf", "--", "cat", "a.conf");
  await printed(render, "listen 80;");
  await outputOf("put", "rendered/port", "81");
  await printed(render, "listen 81;");
  render.child.kill("SIGTERM");
  expect((await render.ended()).status).toBe(0);
  writeFileSync(join(directory, "b.tmpl"), "{{ rendered/gone }}");
  expect((await keyhold("render", "b.tmpl")).status).toBe(3);
});

test("leases are granted, renewed, listed and revoked, and their keys are deleted with them", async () => {
  const lease = (await outputOf("lease", "grant", "--ttl", "1m", "--owner", "me")).trim();
  await outputOf("put", "leased", "1", "--lease", lease);
  expect(await outputOf("lease", "renew", lease, "-o", "raw")).toBe("60000\n");
  expect(await outputOf("lease", "ls", "-o", "raw")).toContain(lease);
  await outputOf("lease", "revoke", lease);
  expect((await keyhold("get", "leased")).status).toBe(3);
  expect((await keyhold("lease", "renew", lease)).status).toBe(3);
});

describe("the cluster", () => {
  test("shows its status, passes doctor, and transfers leadership", async () => {
    const { status, stdout, stderr } = await keyhold("status", "-o", "json");
    expect([status, stderr]).toEqual([
      0,
      "3 of 3 voters are reachable: the cluster can tolerate 1 failure\n",
    ]);
    const { leaderId, members } = JSON.parse(stdout) as {
      leaderId: string;
      members: { id: string; answers: boolean }[];
    };
    expect(members.map(({ id, answers }) => [id, answers])).toEqual(
      ["n1", "n2", "n3"].map((id) => [id, true]),
    );
    const other = leaderId === "n1" ? "n2" : "n1";
    expect(await outputOf("transfer", other, "-o", "raw")).toBe(`${other}\n`);
    await until("the doctor finds nothing", 20_000, async () =>
      (await keyhold("doctor")).status === 0 ? true : undefined,
    );
  });

  test("adds and removes a learner, which cannot be promoted while it is down", async () => {
    const urls = ["--peer-url", "http://127.0.0.1:9", "--api-url", "http://127.0.0.1:10"];
    expect(await outputOf("member", "add", "n4", ...urls, "-o", "raw")).toContain("n4");
    expect(await keyhold("member", "update", "n4")).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("--peer-url"),
    });
    const early = await keyhold("member", "promote", "n4");
    expect([early.status, early.stderr]).toEqual([4, expect.stringContaining("keyhold status")]);
    expect(await keyhold("doctor")).toMatchObject({
      status: 10,
      stdout: expect.stringContaining("n4 is unreachable"),
    });
    expect(await outputOf("member", "remove", "n4", "-o", "raw")).toBe("n1\nn2\nn3\n");
    expect((await keyhold("member", "replace", "n1", "--by", "n9")).status).toBe(4);
  });

  test("can be saved as a context", async () => {
    const inContext = { env: { ...env, KEYHOLD_ENDPOINTS: "" }, cwd: directory };
    expect(
      (await run(["context", "set", "here", env["KEYHOLD_ENDPOINTS"] ?? ""], inContext)).status,
    ).toBe(0);
    expect(await run(["member", "ls", "-o", "raw"], inContext)).toMatchObject({
      status: 0,
      stdout: "n1\nn2\nn3\n",
    });
    expect((await run(["context", "rm", "here"], inContext)).status).toBe(0);
    expect((await run(["context", "use", "here"], inContext)).status).toBe(3);
  });

  test("shell completion offers subcommands, flags, choices and keys", async () => {
    const revision = (await outputOf("put", "words/one", "1", "-o", "raw")).trim();
    const words = async (...args: readonly string[]) =>
      (await outputOf("completion", "words", "--shell", "zsh", "--", ...args)).trim().split("\n");
    const found = [
      words("stat"),
      words("put", "k", "--if-r"),
      words("get", "-o", "js"),
      words("lock", "r"),
    ];
    expect(await Promise.all(found)).toEqual([
      ["status"],
      ["--if-revision"],
      ["json", "jsonl"],
      ["run"],
    ]);
    // Completion does a stale read with a short timeout, so every node must have this key, and
    // nothing else may start meanwhile.
    for (const url of (env["KEYHOLD_ENDPOINTS"] ?? "").split(","))
      await (
        await fetch(`${url}/v1/config/words/one?consistency=stale&minRevision=${revision}`)
      ).text();
    expect(await words("get", "wo")).toEqual(["words/"]);
  });
});

lockSuite(() => ({ env, cwd: directory }));

describe("a failure prints one line and sets the exit code", () => {
  const line = /^keyhold: .+\n$/;

  test("a dead cluster, a wrong endpoint, an unknown context", async () => {
    const dead = await keyhold(
      "get",
      "k",
      "--endpoints",
      "http://127.0.0.1:9",
      "--timeout",
      "200ms",
    );
    expect([dead.status, dead.stderr]).toEqual([5, expect.stringMatching(line)]);
    expect(dead.stderr).toContain("keyhold dev");
    expect((await keyhold("get", "k", "--endpoints", "here")).status).toBe(2);
    // The cluster may be named before the subcommand. Flags after it take precedence.
    const before = ["--endpoints", "http://127.0.0.1:9", "get", "k", "--timeout", "200ms"];
    expect((await keyhold(...before)).status).toBe(5);
    expect((await keyhold(...before, "--endpoints", "here")).status).toBe(2);
    const context = await keyhold("get", "k", "--context", "nowhere");
    expect([context.status, context.stderr]).toEqual([2, expect.stringMatching(line)]);
  });

  test("standard output on a full disk", async () => {
    if (!existsSync("/dev/full")) return;
    await outputOf("put", "full", "1");
    const args = [keyholdMain, "get", "full"];
    const stdio = ["ignore", openSync("/dev/full", "w"), "pipe"] as const;
    const { status, stderr } = spawnSync(process.execPath, args, {
      env: { ...process.env, ...env },
      stdio: [...stdio],
      encoding: "utf8",
    });
    expect([status, stderr]).toEqual([73, expect.stringMatching(line)]);
  });

  test("a closed pipe is not a failure", async () => {
    writeFileSync(join(directory, "large"), "x".repeat(500_000));
    await outputOf("put", "large", "--file", "large");
    const script = `set -o pipefail; ${process.execPath} ${keyholdMain} get large | head -c 3`;
    const { status, stdout, stderr } = spawnSync("bash", ["-c", script], {
      env: { ...process.env, ...env },
      encoding: "utf8",
    });
    expect([status, stdout, stderr]).toEqual([0, "xxx", ""]);
  });
});

test("watch prints an unknown event kind with all its fields, and continues", async () => {
  const node = await startFakeWatchNode((session) => {
    session.accept(41);
    session.events([
      {
        revision: 41,
        wallTimeMs: 0,
        events: [{ kind: "configRenamed", key: "a", to: "b" } as never],
      },
      putAt(42),
    ]);
  });
  // This node has no REST API, so the policies for masking cannot be read.
  const watch = new Running(["watch", "--changes", "--reveal"], {
    env: { ...env, KEYHOLD_ENDPOINTS: node.url },
  });
  try {
    await printed(watch, "42 a = 42");
    expect(watch.stdout).toBe('41 configRenamed {"key":"a","to":"b"}\n42 a = 42\n');
  } finally {
    await node.close();
  }
  await watch.end();
});

test("del --prefix deletes only with --yes, or what was confirmed on a terminal", async (context) => {
  const left = async () =>
    (await outputOf("del", "--prefix", "doomed/", "--dry-run", "-o", "raw")).trim();
  const answer = async (text: string, meanwhile = async () => {}) => {
    const terminal = new Terminal(
      context,
      `${process.execPath} ${keyholdMain} del --prefix doomed/`,
      { env, cwd: directory },
    );
    await terminal.shows("[y/N]");
    await meanwhile();
    terminal.type(text);
    await terminal.closed;
    return terminal.screen;
  };
  await outputOf("put", "doomed/a", "1");
  expect(await keyhold("del", "--prefix", "doomed/")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("--yes"),
  });
  expect((await keyhold("del", "doomed/a", "--dry-run")).status).toBe(2);
  expect(await answer("\n")).toContain("nothing was deleted");
  expect(await answer("y\n", async () => void (await outputOf("put", "doomed/b", "2")))).toContain(
    "revision_mismatch",
  );
  expect(await left()).toBe("doomed/a\ndoomed/b");
  expect(await answer("y\n")).toMatch(
    /doomed\/b\s+Delete 2 keys\?.*2 keys under doomed\/ deleted/s,
  );
  await outputOf("put", "doomed/c", "3");
  expect(
    JSON.parse(await outputOf("del", "--prefix", "doomed/", "--yes", "-o", "json")),
  ).toMatchObject({ deleted: 1 });
  expect(await left()).toBe("");
});
