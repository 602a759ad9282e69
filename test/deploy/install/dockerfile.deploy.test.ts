/**
 * Runs the Dockerfile's instructions without Docker. Each stage gets a temporary directory as its
 * WORKDIR.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { freePorts } from "../../kit/ports.ts";
import { projectRoot } from "../../kit/project-root.ts";
import { cleanUp, installTimeoutMs, run, sourceFiles, temporaryDirectory } from "./project.ts";

afterAll(cleanUp);

function linesOf(path: string): string[] {
  const lines = readFileSync(join(projectRoot(), path), "utf8").replaceAll("\\\n", " ").split("\n");
  return lines.filter((line) => line !== "" && !line.startsWith("#"));
}

/**
 * The files that `.dockerignore` lets through. The last pattern that matches a file or one of its
 * parents decides.
 */
async function buildContext(): Promise<string> {
  const context = temporaryDirectory();
  const patterns = linesOf(".dockerignore").map((line) => ({
    includes: line.startsWith("!"),
    pattern: new RegExp(
      `^${line.replace(/^!/, "").replaceAll(".", "\\.").replaceAll("*", "[^/]*")}(/|$)`,
    ),
  }));
  for (const path of await sourceFiles()) {
    const isIncluded = patterns.findLast(({ pattern }) => pattern.test(path))?.includes ?? true;
    if (isIncluded) cpSync(join(projectRoot(), path), join(context, path));
  }
  return context;
}

/**
 * `volume` and `bin` stand in for the image's directories outside WORKDIR, so that no step changes
 * this machine.
 */
async function buildImage(volume: string, bin: string) {
  const context = await buildContext();
  const stages = new Map<string, string>();
  const image = {
    directory: "",
    env: {} as Record<string, string>,
    command: [] as string[],
    healthCheck: [] as string[],
  };
  for (const line of linesOf("deploy/Dockerfile")) {
    const local = line
      .replaceAll("/var/lib/keyhold", volume)
      .replaceAll("/usr/local/bin", bin)
      .replace("node:node", `${process.getuid?.()}:${process.getgid?.()}`);
    const [instruction = "", ...words] = local.split(/ +/);
    const rest = words.join(" ");
    if (instruction === "FROM") {
      image.directory = temporaryDirectory();
      stages.set(`--from=${words.at(-1)}`, image.directory);
    } else if (instruction === "COPY") {
      const stage = stages.get(words[0] ?? "");
      const target = words.pop() ?? "";
      for (const source of words.slice(stage === undefined ? 0 : 1)) {
        const from =
          stage === undefined ? join(context, source) : source.replace(/^\/keyhold/, stage);
        cpSync(from, join(image.directory, target, statSync(from).isFile() ? basename(from) : ""), {
          recursive: true,
        });
      }
    } else if (instruction === "RUN") {
      const script = rest.replaceAll(" /keyhold/", ` ${image.directory}/`);
      const paths = script.split(" ").filter((word) => word.startsWith("/"));
      expect(
        paths.filter((path) => ![volume, bin, image.directory].some((own) => path.startsWith(own))),
      ).toEqual([]);
      // A step that cleans npm's cache must not get the developer's.
      const cache = rest.includes("cache") ? { npm_config_cache: temporaryDirectory() } : {};
      await run(image.directory, ["sh", "-c", script], { ...image.env, ...cache });
    } else if (instruction === "ENV")
      Object.assign(image.env, Object.fromEntries(words.map((word) => word.split("="))));
    else if (instruction === "ENTRYPOINT" || instruction === "CMD")
      image.command.push(...JSON.parse(rest));
    else if (instruction === "HEALTHCHECK")
      image.healthCheck = JSON.parse(rest.slice(rest.indexOf("[")));
    else expect(line).toMatch(/^(WORKDIR \/keyhold$|USER |VOLUME |EXPOSE |STOPSIGNAL SIGTERM$)/);
  }
  return image;
}

test("the image builds, passes its health check, serves requests and stops with code 0", {
  timeout: installTimeoutMs,
}, async () => {
  const volume = join(temporaryDirectory(), "data");
  const bin = temporaryDirectory();
  const { directory, env: imageEnv, command, healthCheck } = await buildImage(volume, bin);
  expect(await run(directory, [join(bin, "keyhold"), "--help"])).toContain("snapshot");
  const [apiPort, peerPort] = await freePorts(2);
  const env = {
    ...imageEnv,
    KEYHOLD_API_PORT: String(apiPort),
    KEYHOLD_PEER_PORT: String(peerPort),
  };
  await expect(run(directory, healthCheck, env)).rejects.toThrow();

  const [program = "", ...args] = command;
  const node = spawn(program, args, {
    cwd: directory,
    env: { ...process.env, ...env },
    stdio: "ignore",
  });
  const exited = once(node, "exit");
  onTestFinished(() => void node.kill("SIGKILL"));
  await expect
    .poll(() => run(directory, healthCheck, env), { interval: 500, timeout: 120_000 })
    .toBe("");

  const url = `http://127.0.0.1:${apiPort}`;
  const put = (key: string, body: string) =>
    fetch(`${url}/v1/config/${key}`, {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body,
    });
  // Schema checks load packages that are not in the bundle.
  expect((await put("_schemas/app/", '{ "type": "integer" }')).ok).toBe(true);
  expect([(await put("app/size", "20")).ok, (await put("app/size", '"many"')).status]).toEqual([
    true,
    422,
  ]);
  expect((await fetch(`${url}/ui`)).status).toBe(200);
  expect(existsSync(join(volume, "IDENTITY"))).toBe(true);
  node.kill("SIGTERM");
  expect(await exited).toEqual([0, null]);
});
