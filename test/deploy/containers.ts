/**
 * Stands in for a container engine, with Linux namespaces. A container has its own network, a
 * read-only root with the built checkout in place of the image, an unprivileged user, and no route
 * out. It has no cgroup and no seccomp profile. Needs root.
 */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { program } from "../programs.ts";

export const containerPrograms = ["ip", "unshare", "nsenter", "setpriv", "chroot", "curl"];

const checkout = fileURLToPath(new URL("../..", import.meta.url));
const dockerfile = readFileSync(join(checkout, "deploy/Dockerfile"), "utf8");
const imageEnv = Object.fromEntries(
  [...dockerfile.matchAll(/^(?:ENV| +) (\w+)=(\S+)/gm)].map(([, name, value]) => [name, value]),
);
export const entrypoint: readonly string[] = JSON.parse(
  /^ENTRYPOINT (.*)$/m.exec(dockerfile)?.[1] ?? "",
);

export type Mount = {
  readonly source: string;
  readonly target: string;
  readonly isWritable?: boolean;
};

export type ContainerSpec = {
  readonly env: Readonly<Record<string, string>>;
  readonly mounts: readonly Mount[];
  readonly user: {
    readonly runAsUser: number;
    readonly runAsGroup: number;
    readonly fsGroup: number;
  };
};

/** A network namespace, which lasts as long as the `cat` in it, and so no longer than the test. */
export class Sandbox {
  private readonly holder: ChildProcess;
  readonly ip: string;

  private constructor(holder: ChildProcess, ip: string) {
    this.holder = holder;
    this.ip = ip;
  }

  static async create(ip: string) {
    const holder = spawn("unshare", ["--net", "cat"]);
    // The echo proves that the namespace exists, so no later command can act on the machine's own
    // network.
    holder.stdin.write("\n");
    const failed = once(holder, "exit").then(() =>
      Promise.reject(new Error("cannot create a network namespace")),
    );
    await Promise.race([once(holder.stdout, "data"), failed]);
    return new Sandbox(holder, ip);
  }

  get pid() {
    return String(this.holder.pid);
  }

  /** Resolves with the command's output, and rejects if it fails. */
  async run(...command: string[]) {
    const env = { PATH: process.env["PATH"] };
    return (
      await promisify(execFile)("nsenter", ["--target", this.pid, "--net", ...command], { env })
    ).stdout;
  }

  /** The `ip` command that gives a device this sandbox's address. */
  addressOn(device: string) {
    return this.ip.includes(":")
      ? `address add ${this.ip}/64 dev ${device} nodad`
      : `address add ${this.ip}/24 dev ${device}`;
  }

  async configure(...commands: string[]) {
    await this.run(
      "sh",
      "-ec",
      commands.map((command) => `${program("ip")} ${command}`).join("\n"),
    );
  }

  close() {
    this.holder.kill();
  }
}

export class Containers {
  private readonly sandboxes: Sandbox[] = [];
  private readonly children: ChildProcess[] = [];
  private lastAddress = 1;
  private readonly directory: string;
  private readonly network: string;
  readonly machine: Sandbox;

  /** `machine` has the bridge that joins the other sandboxes. */
  private constructor(directory: string, network: string, machine: Sandbox) {
    this.directory = directory;
    this.network = network;
    this.machine = machine;
  }

  /** The containers have addresses of only this family. */
  static async create(directory: string, family: "IPv4" | "IPv6") {
    const network = family === "IPv4" ? "10.244.0." : "fd00:244::";
    const machine = await Sandbox.create(`${network}1`);
    await machine.configure(
      "link add name pods type bridge",
      machine.addressOn("pods"),
      "link set dev pods up",
    );
    mkdirSync(join(directory, "dns"));
    writeFileSync(
      join(directory, "keyhold"),
      '#!/bin/sh\nexec node /keyhold/dist/bin/keyhold.js "$@"\n',
      { mode: 0o755 },
    );
    const containers = new Containers(directory, network, machine);
    containers.setHosts([]);
    return containers;
  }

  /** Replaces the names that all containers can resolve. */
  setHosts(lines: readonly string[]) {
    const path = join(this.directory, "dns/hosts");
    writeFileSync(`${path}.new`, ["127.0.0.1 localhost", ...lines, ""].join("\n"));
    renameSync(`${path}.new`, path);
  }

  /** Every sandbox gets a new address, as a recreated pod does. */
  async addSandbox() {
    const number = ++this.lastAddress;
    const sandbox = await Sandbox.create(`${this.network}${number}`);
    this.sandboxes.push(sandbox);
    await this.machine.configure(
      `link add name pod${number} type veth peer name eth0 netns ${sandbox.pid}`,
      `link set dev pod${number} master pods up`,
    );
    await sandbox.configure(
      sandbox.addressOn("eth0"),
      "link set dev eth0 up",
      "link set dev lo up",
    );
    return sandbox;
  }

  /**
   * Returns the words that run a command in a new container. Every step replaces its process, so
   * the child is the command itself and receives signals directly.
   */
  prepare(sandbox: Pick<Sandbox, "pid">, { env, mounts, user }: ContainerSpec): readonly string[] {
    const root = join(mkdtempSync(join(this.directory, "container-")), "root");
    const all: Mount[] = [
      ...["/usr", "/bin", "/lib", "/lib64"]
        .filter(existsSync)
        .map((path) => ({ source: path, target: path })),
      ...["/proc", "/dev/null", "/dev/urandom"].map((path) => ({
        source: path,
        target: path,
        isWritable: true,
      })),
      ...["dist", "node_modules", "openapi", "package.json"].map((name) => ({
        source: join(checkout, name),
        target: `/keyhold/${name}`,
      })),
      // Some builds of Node.js load shared libraries from ../lib.
      { source: dirname(dirname(process.execPath)), target: "/node" },
      { source: join(this.directory, "keyhold"), target: "/opt/keyhold" },
      { source: join(this.directory, "dns"), target: "/run/dns" },
      ...mounts,
    ];
    for (const { source, target } of all) {
      const isDirectory = statSync(source).isDirectory();
      mkdirSync(join(root, isDirectory ? target : dirname(target)), { recursive: true });
      if (!isDirectory) writeFileSync(join(root, target), "");
    }
    mkdirSync(join(root, "etc"), { recursive: true });
    symlinkSync("/run/dns/hosts", join(root, "etc/hosts"));
    writeFileSync(join(root, "etc/nsswitch.conf"), "hosts: files\n");
    writeFileSync(join(root, "etc/host.conf"), "multi on\n");
    const script = [{ source: root, target: "" }, ...all]
      .map(
        ({ source, target, isWritable }: Mount) =>
          `mount --rbind ${isWritable ? "" : "-o ro"} '${source}' '${root}${target}'`,
      )
      .concat('exec "$@"');
    const variables = Object.entries({ PATH: "/opt:/node/bin:/usr/bin:/bin", ...imageEnv, ...env });
    return [
      "nsenter",
      ...[
        "--target",
        sandbox.pid,
        "--net",
        "unshare",
        "--mount",
        "--propagation=private",
        "sh",
        "-ec",
        script.join("\n"),
        "sh",
      ],
      ...[
        program("chroot"),
        root,
        "setpriv",
        `--reuid=${user.runAsUser}`,
        `--regid=${user.runAsGroup}`,
      ],
      ...[`--groups=${user.fsGroup}`, "--no-new-privs", "--bounding-set=-all", "--pdeathsig=KILL"],
      ...["env", "-i", "--chdir=/keyhold", ...variables.map(([name, value]) => `${name}=${value}`)],
    ];
  }

  start([file, ...args]: readonly string[], command: readonly string[]) {
    const child = spawn(file, [...args, ...command]);
    this.children.push(child);
    return child;
  }

  async stop() {
    const running = this.children.filter((child) => child.kill("SIGKILL"));
    await Promise.all(running.map((child) => once(child, "exit")));
    for (const sandbox of [...this.sandboxes, this.machine]) sandbox.close();
  }
}
