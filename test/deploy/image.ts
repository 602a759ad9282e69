/**
 * Builds deploy/Dockerfile with buildah, whose chroot isolation needs root but no container engine.
 * The base image is made here, from Debian and this machine's Node.js, so nothing is pulled.
 */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../kit/project-root.ts";
import { debianSystem, lacks, program } from "../programs.ts";
import { containerPrograms } from "./containers.ts";
import { run } from "./install/project.ts";

const base = "node:26-trixie-slim";

/** For `describe.skipIf`. Always false with CI=true. */
export function lacksImageTools(): boolean {
  if (process.env["CI"] === "true") return false;
  const isReady = process.getuid?.() === 0 && existsSync(debianSystem);
  if (isReady) return lacks("buildah", "minio", ...containerPrograms);
  process.stderr.write("Skipping the image's tests. As root, run: make packages-long\n");
  return true;
}

export type Image = Awaited<ReturnType<typeof buildImage>>;

/** Keeps all images and containers in `directory`. */
export async function buildImage(directory: string) {
  // The vfs driver mounts nothing, and also works inside a container.
  const buildah = [
    program("buildah"),
    "--storage-driver=vfs",
    `--root=${join(directory, "images")}`,
    `--runroot=${join(directory, "run")}`,
  ];
  const call = async (...args: string[]) =>
    (await run(projectRoot(), [...buildah, ...args], { TMPDIR: directory })).trim();

  const system = await call("from", "scratch");
  await call("copy", system, debianSystem, "/");
  // The whole installation, with npm and the libraries that this build of Node.js links to.
  await call("copy", system, join(process.execPath, "../.."), "/usr/local");
  const setup = "useradd --uid 1000 --create-home node";
  await call("config", "--env=PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", system);
  await call("run", "--isolation=chroot", system, "--", "sh", "-ec", setup);
  await call("commit", "--rm", system, base);

  // The OCI format has no health check.
  await call(
    ...["build", "--isolation=chroot", "--format=docker", "--pull=never", "--tag=keyhold"],
    ...(await npmSettings(directory)),
    ...["--file=deploy/Dockerfile", "."],
  );
  const container = await call("from", "--pull=never", "keyhold");
  const { config } = JSON.parse(await call("inspect", "--type=image", "keyhold")).Docker;
  // Otherwise buildah's own volume could take the place of one that is mounted at the same path.
  for (const path of Object.keys(config.Volumes))
    await call("config", `--volume=${path}-`, container);
  return {
    /** The words that start a buildah command. */
    buildah,
    /** A working container, and the directory with its files. */
    container,
    root: await call("mount", container),
    config: config as {
      readonly Entrypoint: readonly string[];
      readonly Cmd: readonly string[];
      readonly Healthcheck: { readonly Test: readonly string[] };
      readonly StopSignal: NodeJS.Signals;
      readonly Volumes: Readonly<Record<string, unknown>>;
    },
  };
}

/** The flags that give the build's npm the registry and the CAs that npm uses outside it. */
async function npmSettings(directory: string): Promise<string[]> {
  const setting = async (name: string) =>
    (await run(directory, ["npm", "config", "get", name])).trim();
  const lines = [`registry=${await setting("registry")}`, "update-notifier=false"];
  const configured = await setting("cafile");
  // Without its own setting, npm trusts what Node.js does.
  const caFile = configured === "null" ? process.env["NODE_EXTRA_CA_CERTS"] : configured;
  const file = join(directory, "npmrc");
  const flags = [`--volume=${file}:/root/.npmrc:ro`];
  if (caFile) {
    lines.push("cafile=/root/ca.pem");
    flags.push(`--volume=${caFile}:/root/ca.pem:ro`);
  }
  writeFileSync(file, lines.join("\n"));
  return flags;
}
