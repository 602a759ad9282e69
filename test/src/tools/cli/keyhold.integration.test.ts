import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { options } from "../../../../src/node/settings/options.ts";
import { call } from "../../../cluster/rest.ts";
import { freeBasePort, freePorts } from "../../../kit/ports.ts";
import { projectRoot } from "../../../kit/project-root.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { until } from "../../../kit/until.ts";

let directory = "";
const started: ChildProcess[] = [];
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "keyhold-cli-"));
});
afterEach(async () => {
  for (const child of started.splice(0)) {
    if (child.exitCode !== null || child.signalCode !== null) continue;
    const ended = once(child, "exit");
    child.kill("SIGTERM");
    await ended;
  }
  rmSync(directory, { recursive: true, force: true });
});

function keyhold(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [keyholdMain, ...args], {
    encoding: "utf8",
    env: { ...process.env, ...env },
    timeout: 30_000,
  });
  return { status, stdout, stderr };
}

/** A background process and its output so far. */
function start(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const child = spawn(process.execPath, [keyholdMain, ...args], {
    cwd: directory,
    env: { ...process.env, ...env },
    stdio: ["ignore", "pipe", "pipe"],
  });
  started.push(child);
  // The `exit` event can arrive before the last output.
  const run = { child, output: "", closed: once(child, "close") };
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk: Buffer) => {
      run.output += chunk.toString();
    });
  }
  return run;
}

/** Resolves when the process has exited and all its output has arrived. */
async function exitCodeOf({ child, closed }: ReturnType<typeof start>): Promise<number | null> {
  await closed;
  return child.exitCode;
}

describe("help", () => {
  test("keyhold --help lists the commands, and --version is the package's", () => {
    const { status, stdout } = keyhold(["--help"]);
    expect(status).toBe(0);
    expect(stdout).toMatch(/dev.*run a local cluster[\s\S]*server.*run one node[\s\S]*config/);
    expect(keyhold(["--version"]).stdout).toMatch(/^\d+\.\d+\.\d+\n$/);
  });

  test("server --help shows a matching flag for every setting that is not a secret", () => {
    const { stdout } = keyhold(["server", "--help"]);
    for (const [name, spec] of Object.entries(options)) {
      const shown = "preferred" in spec ? spec.preferred.name : name;
      const flag = `--${shown.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
      expect(stdout.includes(`${flag} `) || stdout.includes(`${flag}\n`)).toBe(
        spec.kind !== "secret",
      );
    }
  });

  test("a misspelled subcommand or flag gets a suggestion and exit code 2", () => {
    for (const [args, suggestion] of [
      [["kv", "get", "a"], "'kv'\n(use `keyhold get`"],
      [["--context", "a", "member", "list"], "'list'\n(use `keyhold member ls`)"],
      [["sever"], "Did you mean server?"],
      [["server", "--api-prt", "1"], "--api-prt"],
      [["config", "check", "--api-prt", "1"], "--api-prt"],
      [["dev", "--nodes", "many"], "many is not an integer"],
    ] as const) {
      const { status, stderr } = keyhold([...args]);
      expect(status, args.join(" ")).toBe(2);
      expect(stderr).toContain(suggestion);
    }
  });
});

describe("config", () => {
  test("an invalid setting exits with 2 and one sentence", () => {
    expect(keyhold(["server", "--api-port", "99999"])).toEqual({
      status: 2,
      stdout: "",
      stderr:
        'keyhold: apiPort: "99999" (from --api-port) is not an integer from 0 to 65535 (port)\n',
    });
  });

  test("an unsafe setting exits with 78", () => {
    const { status, stderr } = keyhold(["server", "--api-host", "0.0.0.0"]);
    expect(status).toBe(78);
    expect(stderr).toContain("--insecure");
  });

  test("config check fails for each file that a start would reject, unless it skips them", () => {
    const [absent, token] = [join(directory, "absent"), join(directory, "token")];
    writeFileSync(token, "changeme");
    const env = {
      KEYHOLD_AUTH: "required",
      KEYHOLD_API_CERT_FILE: absent,
      KEYHOLD_API_KEY_FILE: absent,
      KEYHOLD_ENCRYPTION_KEY_FILE: absent,
      KEYHOLD_ADMIN_TOKEN_FILE: token,
      KEYHOLD_JWT_ISSUER: "https://issuer.test",
      KEYHOLD_JWT_AUDIENCE: "keyhold",
      KEYHOLD_JWT_KEYS: absent,
    };
    const { status, stdout, stderr } = keyhold(["config", "check"], env);
    expect([status, stdout]).toEqual([2, ""]);
    expect(stderr.match(/(?<=keyhold: ).*?(?= cannot be used)/g)).toEqual([
      "the certificate for api",
      "KEYHOLD_ENCRYPTION_KEY_FILE",
      "KEYHOLD_ADMIN_TOKEN_FILE",
      "KEYHOLD_JWT_KEYS",
    ]);

    const elsewhere = {
      ...env,
      KEYHOLD_PEERS: "http://127.0.0.1:7101",
      KEYHOLD_PEER_SECRET_FILE: absent,
      KEYHOLD_CLUSTER_SIZE_FILE: join(directory, "size"),
    };
    expect(keyhold(["config", "check", "--settings-only"], elsewhere)).toMatchObject({ status: 0 });
  });

  test("the output of config print reads back as the same settings", () => {
    const [file, secretFile] = [join(directory, "printed.yaml"), join(directory, "peer-secret")];
    const valuesIn = (text: string) => text.replaceAll(/ +# .*/g, "");
    const secret = "s".repeat(32);
    writeFileSync(secretFile, secret);
    for (const env of [
      {},
      { KEYHOLD_TICK_MS: "20", KEYHOLD_PEER_SECRET_FILE: secretFile },
      {
        KEYHOLD_PEERS: "http://127.0.0.1:7101",
        KEYHOLD_CLUSTER_SIZE: "3",
        KEYHOLD_PEER_SECRET_FILE: secretFile,
      },
    ]) {
      const { stdout } = keyhold(["config", "print"], env);
      expect(stdout).toMatch(/^oidcClientSecret: "" /m);
      writeFileSync(file, stdout);
      const again = keyhold(["config", "print", "--config", file]);
      expect([again.stderr, valuesIn(again.stdout)]).toEqual(["", valuesIn(stdout)]);
    }

    const env = { KEYHOLD_PEER_SECRET: secret };
    writeFileSync(file, keyhold(["config", "print"], env).stdout);
    expect(keyhold(["config", "check", "--config", file], env).status).toBe(0);
    expect(keyhold(["config", "check", "--config", file])).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("peerSecret"),
    });
  });

  test("config check and config print read the environment file of the systemd unit", () => {
    const example = join(projectRoot(), "deploy/systemd/keyhold.env.example");
    const env = { KEYHOLD_NODE_ID: "n2", KEYHOLD_AUTH: "off" };
    expect(keyhold(["config", "check", "--settings-only", "--config", example], env)).toMatchObject(
      {
        status: 0,
        stdout: expect.stringContaining("node n2 at https://n2.example.org:7101"),
      },
    );
    const { stdout } = keyhold(["config", "print", "--config", example, "--api-port", "8001"], env);
    expect(stdout).toMatch(/^auth: "required" +# environment$/m);
    expect(stdout).toMatch(/^apiPort: 8001 +# flag$/m);

    const file = join(directory, "keyhold.env");
    writeFileSync(file, "KEYHOLD_API_PORT=many\n");
    expect(keyhold(["config", "check", "--config", file])).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("KEYHOLD_API_PORT"),
    });
  });

  test("a mistyped S3 URL is not taken for a directory", () => {
    const { status, stderr } = keyhold(["config", "check"], {
      KEYHOLD_BACKUP_TO: "s3:/backups/keyhold",
    });
    expect([status, stderr]).toEqual([2, expect.stringContaining("s3://bucket/prefix")]);
  });

  test("config print shows each value's source, and only whether a secret is set", () => {
    const secret = "a-secret-that-nobody-may-ever-see-in-print";
    const { status, stdout } = keyhold(["config", "print", "--api-port", "8001"], {
      KEYHOLD_PEER_SECRET: secret,
    });
    expect(status).toBe(0);
    expect(stdout).toMatch(/^apiPort: 8001 +# flag$/m);
    expect(stdout).toMatch(/^peerSecret: null +# environment \(set, and hidden\)$/m);
    expect(stdout).not.toContain(secret);
  });
});

describe("server", () => {
  test("a port conflict names the process that uses the port", async () => {
    const [peerPort = 0] = await freePorts(1);
    const squatter = createServer();
    await new Promise<void>((resolve) => squatter.listen({ host: "127.0.0.1", port: 0 }, resolve));
    const address = squatter.address();
    const port = typeof address === "object" && address !== null ? address.port : 0;
    const { child, output } = await ended(
      start(["server", "--api-port", String(port), "--peer-port", String(peerPort)]),
    );
    squatter.close();
    expect(child.exitCode).toBe(1);
    expect(output).toContain(`port ${port} is already in use by process ${process.pid}`);
    expect(
      output
        .trim()
        .split("\n")
        .filter((line) => line.includes("    at ")),
    ).toEqual([]);
    expect(output).not.toContain("stack");
  });

  async function ended(run: ReturnType<typeof start>) {
    await exitCodeOf(run);
    return run;
  }
});

describe("dev", () => {
  test("three nodes serve, stop cleanly on SIGINT, and keep their data across a restart", async () => {
    const basePort = await freeBasePort(3);
    const url = `http://127.0.0.1:${basePort + 1}`;
    const args = ["dev", "--data-dir", "data", "--base-port", String(basePort)];
    const first = start(args);
    await until("the cluster is ready", 30_000, () =>
      first.output.includes("Keyhold is ready: 3 nodes") ? true : undefined,
    );
    expect((await call(url, { method: "PUT", path: "/v1/config/kept", json: "yes" }))?.status).toBe(
      201,
    );
    first.child.kill("SIGINT");
    expect(await exitCodeOf(first)).toBe(0);
    expect(first.output).toContain("All nodes have stopped.");
    expect(await call(url, { path: "/livez" })).toBe(undefined);
    const secretFile = join(directory, "data", "peer-secret");
    const secret = readFileSync(secretFile, "utf8");
    expect([statSync(secretFile).mode & 0o777, secret.trim().length]).toEqual([0o600, 64]);
    expect(first.output).not.toContain(secret.trim());

    const second = start(args);
    await until("the cluster is ready again", 30_000, () =>
      second.output.includes("Keyhold is ready") ? true : undefined,
    );
    expect((await call(url, { path: "/v1/config/kept" }))?.body["value"]).toBe("yes");
    expect(readFileSync(secretFile, "utf8")).toBe(secret);
    second.child.kill("SIGINT");
    await exitCodeOf(second);

    const elsewhere = keyhold([
      "dev",
      "--data-dir",
      join(directory, "data"),
      "--base-port",
      String(basePort + 200),
    ]);
    expect([elsewhere.status, elsewhere.stdout]).toEqual([2, ""]);
    expect(elsewhere.stderr).toContain(
      `To use it, pass --nodes 3 --base-port ${basePort} (make run NODES=3 BASE_PORT=${basePort})`,
    );
    const fewer = keyhold([
      "dev",
      "--data-dir",
      join(directory, "data"),
      "--base-port",
      String(basePort),
      "--nodes",
      "2",
    ]);
    expect([fewer.status, fewer.stderr.includes("a cluster of 3 nodes")]).toEqual([2, true]);
  });

  test("a port conflict is reported before anything is started or written", async () => {
    const basePort = await freeBasePort(3);
    const data = join(directory, "refused");
    const squatter = createServer();
    await new Promise<void>((resolve) =>
      squatter.listen({ host: "127.0.0.1", port: basePort + 102 }, resolve),
    );
    const run = start(["dev", "--base-port", String(basePort), "--data-dir", data]);
    expect(await exitCodeOf(run)).toBe(1);
    squatter.close();
    expect(existsSync(data)).toBe(false);
    expect(run.output).toContain(
      `port ${basePort + 102} is already in use by process ${process.pid}`,
    );
    expect(run.output).toContain("--base-port");
  });

  test("a node gets the limit on its young generation, and then the caller's NODE_OPTIONS", async () => {
    const args = ["dev", "--nodes", "1", "--base-port", String(await freeBasePort(1))];
    writeFileSync(join(directory, "print.cjs"), "console.log(process.env.NODE_OPTIONS);");
    const run = start(args, { NODE_OPTIONS: "--require ./print.cjs" });
    expect(await until(() => /^n1 \| (--.*)\n/m.exec(run.output)?.[1])).toBe(
      "--max-semi-space-size=16 --require ./print.cjs",
    );
  });

  test("nodes do not outlive a supervisor that was killed", async () => {
    const basePort = await freeBasePort(3);
    const run = start([
      "dev",
      "--nodes",
      "1",
      "--data-dir",
      "data",
      "--base-port",
      String(basePort),
    ]);
    const pid = Number(await until(() => /\(process (\d+)\)/.exec(run.output)?.[1]));
    expect(isAlive(pid)).toBe(true);
    run.child.kill("SIGKILL");
    await until("the node has ended", 10_000, () => (isAlive(pid) ? undefined : true));
  });
});

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

test("an error about too many arguments repeats none of them", () => {
  expect(keyhold(["put", "db/password", "correct", "horse\nbattery"])).toEqual({
    status: 2,
    stdout: "",
    stderr:
      "error: too many arguments for 'put'. Expected 2 arguments but got 3.\n(run with --help for usage)\n",
  });
});
