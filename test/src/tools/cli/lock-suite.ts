import { readFileSync, writeFileSync } from "node:fs";
import { connect as connectTo, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { until } from "../../../kit/until.ts";
import { Running, keyhold as run } from "./command.ts";

/** Functions, because the cluster and the directory are created after the tests are declared. */
export type Workspace = { readonly env: Readonly<Record<string, string>>; readonly cwd: string };

export function lockSuite(workspaceOf: () => Workspace): void {
  const keyhold = (...args: readonly string[]) => run(args, workspaceOf());
  const start = (...args: readonly string[]) => new Running(args, workspaceOf());
  const read = (name: string) => readFileSync(join(workspaceOf().cwd, name), "utf8");
  const hasPid = (name: string) =>
    until(`${name} is written`, 60_000, () => {
      try {
        return Number(read(name)) || undefined;
      } catch {
        return undefined;
      }
    });

  describe("a program under a lock", () => {
    test("receives its fencing token, sets the CLI's exit code, and frees the lock", async () => {
      const { status, stdout } = await keyhold(
        "lock",
        "run",
        "jobs/a",
        "--",
        "sh",
        "-c",
        "echo $KEYHOLD_LOCK $KEYHOLD_FENCE; exit 7",
      );
      expect([status, stdout]).toEqual([7, expect.stringMatching(/^jobs\/a [1-9]\d*\n$/)]);
      expect((await keyhold("lock", "show", "jobs/a")).stdout).toBe("jobs/a is free\n");
      expect((await keyhold("lock", "run", "jobs/a", "--", "no-such-program")).status).toBe(127);
    });

    test("excludes other callers, who fail or wait, and all its processes get a signal", async () => {
      const first = start(
        "lock",
        "run",
        "jobs/b",
        "--",
        "sh",
        "-c",
        "sleep 60 & echo $! > b.pid; wait",
      );
      const pid = await hasPid("b.pid");
      const refused = await keyhold("lock", "run", "jobs/b", "--", "true");
      expect([refused.status, refused.stderr]).toEqual([
        4,
        expect.stringMatching(/held by \S+ process \d+ with fence \d+, which expires/),
      ]);
      expect((await keyhold("lock", "ls", "jobs/b", "-o", "raw")).stdout).toBe("jobs/b\n");
      expect((await keyhold("lock", "show", "jobs/b", "-o", "raw")).stdout).not.toBe("");
      const second = start("lock", "run", "jobs/b", "--wait", "1m", "--", "echo", "my turn");
      await until("it is said for whom is waited", 60_000, () =>
        /^Waiting for jobs\/b: held by \S+ process \d+ \(fence \d+\)\.$/m.test(second.stderr)
          ? true
          : undefined,
      );
      first.child.kill("SIGTERM");
      expect((await second.ended()).stdout).toBe("my turn\n");
      expect([(await first.ended()).status, isAlive(pid)]).toEqual([143, false]);
    });

    test("keeps running when a release is requested, and the CLI reports the request", async () => {
      const script = "echo $$ > asked.pid; exec sleep 30";
      const running = start("lock", "run", "jobs/asked", "--ttl", "6s", "--", "sh", "-c", script);
      await hasPid("asked.pid");
      const asked = await keyhold(
        "lock",
        "ask",
        "jobs/asked",
        "--by",
        "ann",
        "--reason",
        "a release",
      );
      expect(asked.stdout).toContain("notified by its next renewal");
      await until(
        "it is told",
        20_000,
        () =>
          running.stderr.includes("ann requests the release of the lock jobs/asked: a release") ||
          undefined,
      );
      expect((await keyhold("lock", "show", "jobs/asked")).stdout, running.stderr).toContain(
        "release requested by ann",
      );
      await keyhold("lock", "break", "jobs/asked");
      expect((await keyhold("lock", "ask", "jobs/free")).status).toBe(4);
    });

    test("keeps its shared hold when another one is broken, and the CLI reports that", async () => {
      const share = ["lock", "run", "jobs/shared", "--limit", "2", "--", "sh", "-c"];
      start(...share, "echo $$ > first-share.pid; sleep 60");
      await hasPid("first-share.pid");
      start(...share, "echo $$ > second-share.pid; sleep 60");
      await hasPid("second-share.pid");
      const stale = await keyhold("lock", "break", "jobs/shared", "--fence", "999999");
      expect(stale).toMatchObject({ status: 4, stderr: expect.stringContaining("now held") });
      const first = await keyhold("lock", "break", "jobs/shared");
      expect(first).toMatchObject({
        status: 0,
        stderr: expect.stringMatching(/still held with fence \d+\. Each break/),
      });
      expect(await keyhold("lock", "break", "jobs/shared")).toMatchObject({
        status: 0,
        stderr: "",
      });
    });

    test("does not succeed if its lock is broken after the last renewal", async () => {
      const program = "echo $$ > late.pid; until [ -e late.done ]; do sleep 0.05; done";
      // On a WebSocket, the node would report the break at once.
      const { port } = new URL(workspaceOf().env.KEYHOLD_ENDPOINTS.split(",")[0]);
      const link = await openLink(Number(port), { blocksWebSockets: true });
      onTestFinished(link.cut);
      const flags = ["--ttl", "1h", "--endpoints", link.url];
      const late = start("lock", "run", "jobs/late", ...flags, "--", "sh", "-c", program);
      await hasPid("late.pid");
      await keyhold("lock", "break", "jobs/late", "-r", "too slow");
      writeFileSync(join(workspaceOf().cwd, "late.done"), "");
      expect(await late.ended()).toMatchObject({
        status: 75,
        stderr: expect.stringMatching(/ended with code 0, but .* broken by .+: too slow/),
      });
    });

    test("is killed when the lock is broken, and the CLI exits with 75", async () => {
      const broken = start(
        "lock",
        "run",
        "jobs/c",
        "--ttl",
        "3s",
        "--",
        "sh",
        "-c",
        "trap '' TERM; echo $$ > c.pid; while :; do sleep 0.1; done",
      );
      const pid = await hasPid("c.pid");
      expect((await keyhold("lock", "break", "jobs/c", "-r", "it hangs")).status).toBe(0);
      const { status, stderr } = await broken.ended();
      expect([status, stderr]).toEqual([75, expect.stringContaining("the lock jobs/c was lost")]);
      expect(stderr).toMatch(/was broken by .+: it hangs/);
      expect(isAlive(pid)).toBe(false);
    });

    test("is stopped when the cluster is unreachable, before the next holder starts", {
      timeout: 60_000,
    }, async () => {
      const [endpoint = ""] = (workspaceOf().env["KEYHOLD_ENDPOINTS"] ?? "").split(",");
      const link = await openLink(Number(new URL(endpoint).port));
      writeFileSync(join(workspaceOf().cwd, "turns"), "");
      const stubborn = "trap 'echo told' TERM; while :; do echo a >> turns; sleep 0.02; done";
      const flags = ["--ttl", "3s", "--endpoints", link.url];
      const cut = start("lock", "run", "jobs/d", ...flags, "--", "sh", "-c", stubborn);
      // The cluster shows the hold before the CLI receives it, and the program sets its trap later
      // still.
      await until("the program works", 60_000, () => read("turns") !== "" || undefined);
      const next = start(
        "lock",
        "run",
        "jobs/d",
        "--wait",
        "1m",
        "--",
        "sh",
        "-c",
        "echo b >> turns; sleep 0.5",
      );
      link.cut();
      const { status, stdout } = await cut.ended();
      expect([status, stdout]).toEqual([75, "told\n"]);
      expect((await next.ended()).status).toBe(0);
      expect(read("turns").replaceAll("\n", "")).toMatch(/^a+b$/);
    });

    test("does not outlive a CLI that was killed", async () => {
      const killed = start(
        "lock",
        "run",
        "jobs/e",
        "--",
        "sh",
        "-c",
        "echo $$ > e.pid; exec sleep 60",
      );
      const pid = await hasPid("e.pid");
      killed.child.kill("SIGKILL");
      await until("the program has ended", 10_000, () => (isAlive(pid) ? undefined : true));
      await killed.ended();
      await keyhold("lock", "break", "jobs/e");
    });
  });
}

/** A connection to a node that the test can close. */
async function openLink(
  port: number,
  { blocksWebSockets = false } = {},
): Promise<{ readonly url: string; readonly cut: () => void }> {
  const sockets = new Set<Socket>();
  const server = createServer((near) => {
    const far = connectTo(port, "127.0.0.1");
    for (const socket of [near, far]) {
      sockets.add(socket);
      socket.on("error", () => {}).on("close", () => [near, far].map((one) => one.destroy()));
    }
    if (blocksWebSockets)
      near.on("data", (bytes) => bytes.includes("/socket.io/") && near.destroy());
    near.pipe(far).pipe(near);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  const cut = () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  return {
    url: `http://127.0.0.1:${typeof address === "object" && address !== null ? address.port : 0}`,
    cut,
  };
}

/** Whether a process is running. A zombie is not. */
export function isAlive(pid: number): boolean {
  try {
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));
  } catch {
    return false;
  }
}
