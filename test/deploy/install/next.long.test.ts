/** The packed SDK in a production build of Next.js that has no configuration. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { freePorts } from "../../kit/ports.ts";
import { projectRoot } from "../../kit/project-root.ts";
import { Running, startDev } from "../../src/tools/cli/command.ts";
import { cleanUp, emptyProject, installTimeoutMs, npm, run } from "./project.ts";

afterEach(cleanUp);

const route = `
  import { createClient, unwrap } from "@keyhold/client";
  import { cacheFile } from "@keyhold/client/node";

  export const dynamic = "force-dynamic";
  const client = (globalThis.keyhold ??= createClient());
  const options = { defaults: { theme: "default" }, cache: cacheFile("settings.json") };
  const settings = (globalThis.settings ??= client.config.live("shop/", options));

  export const GET = () => new Response(settings.value.theme);

  export async function PUT(request) {
    const theme = await request.text();
    const write = (guard) => unwrap(client.config.put("shop/theme", theme, { guard }));
    await unwrap(client.locks.using("theme", { ttlMs: 15000 }, write));
    return new Response("written");
  }`;

test.each([
  ["15", "webpack", []],
  ["16", "webpack", ["--webpack"]],
  ["16", "Turbopack", []],
])(
  "locks and a live config use the socket in Next.js %s with %s",
  { timeout: installTimeoutMs },
  async (version, _, flags) => {
    const project = emptyProject();
    const pack = ["pack", "--json", "--workspace", "openapi", "--ignore-scripts"];
    const [{ filename }] = JSON.parse(
      await npm(projectRoot(), ...pack, "--pack-destination", project),
    );
    await npm(
      project,
      "install",
      join(project, filename),
      `next@${version}`,
      "react@19",
      "react-dom@19",
    );
    mkdirSync(join(project, "app/theme"), { recursive: true });
    writeFileSync(join(project, "app/theme/route.js"), route);

    const { endpoints } = await startDev(1, [], { cwd: emptyProject() });
    const env = {
      KEYHOLD_ENDPOINTS: endpoints,
      NEXT_TELEMETRY_DISABLED: "1",
      NODE_ENV: "production",
    };
    const main = join(project, "node_modules/.bin/next");
    await run(project, [main, "build", ...flags], env);
    const [port] = await freePorts(1);
    const app = new Running(["start", "-H", "127.0.0.1", "-p", `${port}`], {
      main,
      cwd: project,
      env,
    });

    const send = async (init) => (await fetch(`http://127.0.0.1:${port}/theme`, init)).text();
    await expect.poll(send).toBe("default");
    for (const body of ["dark", "light", "blue"]) {
      expect(await send({ method: "PUT", body })).toBe("written");
      await expect.poll(send).toBe(body);
    }
    // A client without a socket warns.
    expect(app.stderr).not.toMatch(/keyhold|error/i);
  },
);
