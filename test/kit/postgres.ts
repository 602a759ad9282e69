import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, cpSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { Client } from "pg";
import { program, unpackedPostgres } from "../programs.ts";
import { freePorts } from "./ports.ts";
import { until } from "./until.ts";

/** The ports of a PostgreSQL, and of a PgBouncer with transaction pooling in front of it. */
export type Postgres = AsyncDisposable & { readonly direct: number; readonly pgbouncer: number };

/** The options of `pg` for a port of such a server. Every local user may connect to it. */
export const addressOf = (port: number, database = "postgres") => ({
  host: "127.0.0.1",
  port,
  user: "postgres",
  database,
});

/** Both programs refuse to run as root. */
const nobody = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

/** Starts both on 127.0.0.1, with a temporary directory. Only a benchmark needs `fsync`. */
export async function startPostgres({ fsync = false } = {}): Promise<Postgres> {
  const [direct = 0, pgbouncer = 0] = await freePorts(2);
  const directory = mkdtempSync(join(tmpdir(), "keyhold-postgres-"));
  if (nobody) chownSync(directory, nobody.uid, nobody.gid);
  const options = { ...nobody, cwd: directory, env: { LC_ALL: "C" } };
  const stops: (() => Promise<unknown>)[] = [];
  const stop = async () => {
    for (const each of stops.toReversed()) await each();
    rmSync(directory, { recursive: true, force: true });
  };

  const serve = async (path: string, args: string[], port: number, signal: NodeJS.Signals) => {
    const child = spawn(path, args, { ...options, stdio: ["ignore", "ignore", "pipe"] });
    let log = "";
    child.stderr.on("data", (chunk) => {
      log = (log + chunk).slice(-4_000);
    });
    await once(child, "spawn");
    const closed = once(child, "close");
    stops.push(() => (child.kill(signal) ? closed : Promise.resolve()));
    await until(`${path} accepts queries`, async () => {
      if (child.exitCode !== null) throw new Error(`${path} exited: ${log}`);
      const client = new Client(addressOf(port));
      return client.connect().then(
        () => client.end().then(() => true),
        () => false,
      );
    });
  };

  try {
    const [postgres = "", bouncer = ""] = runnable(["postgres", "pgbouncer"], directory);
    const initdb = "--pgdata=data --username=postgres --auth=trust --encoding=UTF8 --no-sync";
    await promisify(execFile)(join(dirname(postgres), "initdb"), initdb.split(" "), options);
    const settings = `-D data -h 127.0.0.1 -p ${direct} --unix_socket_directories= --jit=off --fsync=${fsync}`;
    await serve(postgres, settings.split(" "), direct, "SIGINT");
    writeFileSync(
      join(directory, "pgbouncer.ini"),
      `[databases]
* = host=127.0.0.1 port=${direct} user=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${pgbouncer}
unix_socket_dir =
auth_type = any
pool_mode = transaction
`,
    );
    if (nobody) chownSync(join(directory, "pgbouncer.ini"), nobody.uid, nobody.gid);
    await serve(bouncer, ["pgbouncer.ini"], pgbouncer, "SIGKILL");
  } catch (error) {
    await stop();
    throw error;
  }
  return { direct, pgbouncer, [Symbol.asyncDispose]: stop };
}

/** `make packages` unpacks into root's home, which `nobody` cannot enter, so those get a copy. */
function runnable(names: readonly string[], directory: string): string[] {
  const paths = names.map(program);
  if (!nobody || !paths.some((path) => path.startsWith(unpackedPostgres)))
    return paths.map((path) => realpathSync(path));
  const copy = join(directory, "programs");
  const filter = (path: string) => !/\/(bitcode|doc|gconv|locale|man)$/.test(path);
  cpSync(unpackedPostgres, copy, { recursive: true, verbatimSymlinks: true, filter });
  return paths.map((path) => realpathSync(path.replace(unpackedPostgres, copy)));
}
