import { execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { link, mkdir, open, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { createClient, type KeyholdClient } from "../../openapi/client/client.ts";
import { messageOf } from "../../src/core/base/assert.ts";
import { withSemiSpaceLimit } from "../../src/tools/cli/dev/node-options.ts";
import { keyholdMain } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { stuckMs } from "./cluster.ts";
import { now, type Recorder } from "./history.ts";
import { apiPort, peerPort } from "./network.ts";
import { contentsOf } from "./workloads.ts";

/** The restored node listens on the loopback interface of the harness's namespace. */
const apiUrl = `http://127.0.0.1:${apiPort}`;

/**
 * Verifies each scheduled backup, restores it as a cluster of one node, and records what that node
 * serves.
 */
export class Backups {
  /** The settings that make the nodes take backups. */
  readonly settings: Readonly<Record<string, string>>;
  readonly #directory: string;
  readonly #recorder: Recorder;
  readonly #seen = new Set<string>();
  #following: Promise<void> | undefined;
  #isStopping = false;

  constructor(directory: string, recorder: Recorder, intervalMs: number) {
    this.#directory = directory;
    this.#recorder = recorder;
    mkdirSync(join(directory, "backups"), { recursive: true });
    this.settings = {
      KEYHOLD_BACKUP_TO: join(directory, "backups"),
      KEYHOLD_BACKUP_INTERVAL_MS: String(intervalMs),
      KEYHOLD_BACKUP_KEEP: "4",
    };
  }

  /** `token` is an administrator's token, which must still be valid after a restore. */
  start(admin: KeyholdClient, token: string): void {
    const follow = async () => {
      while (!this.#isStopping || this.#seen.size === 0) {
        const listed = await admin.cluster.backups();
        for (const { name, createdAtMs, revision } of listed.ok
          ? listed.value.backups.toReversed()
          : []) {
          if (this.#seen.has(name)) continue;
          this.#seen.add(name);
          const createdAt = now() - (Date.now() - createdAtMs);
          await this.#restore(name, token).then(
            (entries) =>
              this.#recorder.record({ kind: "backup", name, createdAt, revision, entries }),
            (error) => this.#recorder.fail(`the backup ${name} is unusable: ${messageOf(error)}`),
          );
        }
        await delay(3000);
      }
    };
    this.#following = follow();
  }

  async finish(): Promise<void> {
    this.#isStopping = true;
    await Promise.race([this.#following, delay(stuckMs)]);
  }

  async #restore(name: string, token: string): Promise<[string, string][]> {
    const scratch = join(this.#directory, "restored");
    await rm(scratch, { recursive: true, force: true });
    await mkdir(scratch);
    // Retention may delete the original in the meantime.
    const file = join(scratch, name);
    await link(join(this.#directory, "backups", name), file);
    const env = { PATH: process.env["PATH"], TMPDIR: scratch };
    // At low priority, so that the nodes do not wait for the CPU.
    const keyhold = [process.execPath, keyholdMain];
    const run = (...args: string[]) =>
      promisify(execFile)("nice", [...keyhold, "snapshot", ...args], { env });
    await run("verify", file);
    await run(
      "restore",
      file,
      "--to",
      join(scratch, "data"),
      "--members",
      `r=http://127.0.0.1:${peerPort}|${apiUrl}`,
    );

    const log = await open(join(this.#directory, "restored.log"), "a");
    const flags = ["--node-id", "r", "--data-dir", join(scratch, "data/r"), "--auth", "required"];
    const node = spawn("nice", [...keyhold, "server", ...flags], {
      env: {
        ...env,
        NODE_OPTIONS: withSemiSpaceLimit(),
        KEYHOLD_PEER_SECRET: randomBytes(32).toString("hex"),
      },
      stdio: ["ignore", log.fd, log.fd],
    });
    const exited = once(node, "exit");
    const client = createClient({ endpoints: [apiUrl], token });
    try {
      await until("the restored node is ready", stuckMs, async () => {
        if (node.exitCode !== null)
          throw new Error(`the restored node exited with ${node.exitCode}; see restored.log`);
        return (await fetch(`${apiUrl}/readyz`).catch(() => undefined))?.ok || undefined;
      });
      return (await contentsOf(client, 1)).entries;
    } finally {
      client.close();
      node.kill("SIGKILL");
      await Promise.all([exited, log.close()]);
    }
  }
}
