/**
 * Runs the services of deploy/compose.yaml on the built image, with `buildah run`. It applies their
 * users, capabilities, environments, volumes and temporary directories. Each
 * service has its own network namespace, and none has a route out.
 */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { projectRoot } from "../kit/project-root.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { until } from "../kit/until.ts";
import { Containers, type Sandbox } from "./containers.ts";
import type { Image } from "./image.ts";

type Service = {
  readonly entrypoint?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly hostname?: string;
  readonly user?: string;
  readonly cap_add?: readonly string[];
  readonly cap_drop?: readonly string[];
  readonly read_only?: boolean;
  readonly tmpfs?: readonly string[];
  readonly volumes: readonly string[];
};

const defaultCapabilities =
  `AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE
  NET_RAW SETFCAP SETGID SETPCAP SETUID SYS_CHROOT`.split(/\s+/);
/** buildah has no read-only root, so these are protected one by one. That does not restrain root. */
const writableByUser = ["/home/node", "/run/lock", "/tmp", "/var/tmp"];

export class Compose {
  readonly services: Record<string, Service> = parse(
    readFileSync(join(projectRoot(), "deploy/compose.yaml"), "utf8").replaceAll("$$", "$"),
    { merge: true },
  ).services;
  /** What an operator has added to `x-environment`. */
  readonly settings: Record<string, string> = {};
  readonly network: Containers;
  readonly #image: Image;
  readonly #directory: string;
  readonly #sandboxes = new Map<string, Sandbox>();
  readonly #running = new Map<string, ReturnType<Compose["spawn"]>>();

  private constructor(image: Image, directory: string, network: Containers) {
    this.#image = image;
    this.#directory = directory;
    this.network = network;
  }

  /** Starts no service. The name `host` leads to `network.machine`. */
  static async create(image: Image) {
    const directory = temporaryDirectory();
    const network = await Containers.create(directory, "IPv4");
    const compose = new Compose(image, directory, network);
    for (const name of Object.keys(compose.services))
      compose.#sandboxes.set(name, await network.addSandbox());
    const hosts = [...compose.#sandboxes].map(([name, { ip }]) => `${ip} ${name}`);
    network.setHosts([...hosts, `${network.machine.ip} host`]);
    return compose;
  }

  /** The directory of a named volume. */
  volume(name: string) {
    return join(this.#directory, "volumes", name);
  }

  removeVolume(name: string) {
    rmSync(this.volume(name), { recursive: true });
  }

  /** As `docker compose up -d`, for services that are stopped. */
  up(...names: string[]) {
    const { Entrypoint, Cmd } = this.#image.config;
    for (const name of names) this.#running.set(name, this.spawn(name, [...Entrypoint, ...Cmd]));
  }

  /** As `docker compose run --rm --no-deps`. */
  run(name: string, ...args: string[]) {
    const entrypoint = this.services[name].entrypoint ?? this.#image.config.Entrypoint;
    return this.spawn(name, [...entrypoint, ...args]).ended;
  }

  /** As `docker compose exec`, except that each command has its own temporary directory. */
  exec(name: string, command: readonly string[], env: Record<string, string> = {}) {
    return this.spawn(name, command, env).ended;
  }

  checkHealth(name: string) {
    return this.exec(name, this.#image.config.Healthcheck.Test.slice(1));
  }

  logs(name: string) {
    const { stdout = "", stderr = "" } = this.#running.get(name)?.output ?? {};
    return stdout + stderr;
  }

  /** Resolves with the exit code. buildah would turn a signal to itself into SIGKILL. */
  async stop(name: string, signal = this.#image.config.StopSignal) {
    const running = this.#running.get(name);
    if (running === undefined) throw new Error(`${name} is not running`);
    const pid = await until(() => running.hasEnded() || running.pid());
    if (pid !== true) process.kill(pid, signal);
    const { status } = await running.ended;
    this.#running.delete(name);
    return status;
  }

  async killAll() {
    await Promise.all([...this.#running.keys()].map((name) => this.stop(name, "SIGKILL")));
  }

  async [Symbol.asyncDispose]() {
    await this.killAll();
    await this.network.stop();
  }

  private spawn(name: string, command: readonly string[], env: Record<string, string> = {}) {
    const { buildah, container } = this.#image;
    const service = this.services[name];
    const variables = service.environment && { ...service.environment, ...this.settings };
    // In buildah, dropping ALL would also drop those that are added.
    const dropped = (service.cap_drop ?? [])
      .flatMap((capability) => (capability === "ALL" ? defaultCapabilities : [capability]))
      .filter((capability) => !service.cap_add?.includes(capability));
    const flags = [
      ...Object.entries({ ...variables, ...env }).map(([key, value]) => `--env=${key}=${value}`),
      ...this.#mountsOf(service).map((mount) => `--volume=${mount}`),
      ...dropped.map((capability) => `--cap-drop=CAP_${capability}`),
      ...(service.user === undefined ? [] : [`--user=${service.user}`]),
      `--hostname=${service.hostname ?? name}`,
    ];
    const child = this.network.start(
      [
        ...["setpriv", "--pdeathsig=KILL", "nsenter", "--net"],
        `--target=${this.#sandboxes.get(name)?.pid}`,
        ...[...buildah, "run", "--isolation=chroot", "--no-hosts", ...flags, container, "--"],
      ],
      ["sh", "-c", 'echo $$; exec "$@"', "sh", ...command],
    );
    child.stdin.end();
    const output = { stdout: "", stderr: "" };
    for (const stream of ["stdout", "stderr"] as const)
      child[stream].setEncoding("utf8").on("data", (text) => {
        output[stream] += text;
      });
    const ended = once(child, "close").then(([status]) => ({
      status: status as number | null,
      stdout: output.stdout.replace(/^\d+\n/, ""),
      stderr: output.stderr,
    }));
    return {
      output,
      ended,
      hasEnded: () => child.exitCode !== null || child.signalCode !== null,
      pid: () => Number(/^(\d+)\n/.exec(output.stdout)?.[1]) || undefined,
    };
  }

  /** Creates the service's volumes, and returns its mounts as `source:target:mode`. */
  #mountsOf({ volumes, tmpfs = [], read_only: isReadOnly }: Service) {
    const { root, config } = this.#image;
    const named = volumes.map((volume) => {
      const [name, target, mode = "rw"] = volume.split(":");
      const source = this.volume(name);
      if (!existsSync(source)) {
        mkdirSync(source, { recursive: true, mode: 0o755 });
        // A new volume gets the owner and the mode that the image gives its directory.
        if (target in config.Volumes) execFileSync("cp", ["-aT", join(root, target), source]);
      }
      return `${source}:${target}:${mode}`;
    });
    const temporary = tmpfs.map((entry) => {
      const [target, mode] = entry.split(":mode=");
      const source = mkdtempSync(join(this.#directory, "tmpfs-"));
      chmodSync(source, Number.parseInt(mode, 8));
      return `${source}:${target}:rw`;
    });
    const hosts = `${join(this.#directory, "dns/hosts")}:/etc/hosts:ro`;
    const readOnly = (isReadOnly ? writableByUser : [])
      .filter((path) => !tmpfs.some((entry) => entry.startsWith(`${path}:`)))
      .map((path) => `${join(root, path)}:${path}:ro`);
    return [...named, ...temporary, ...readOnly, hosts];
  }
}
