import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../kit/project-root.ts";
import { until } from "../../kit/until.ts";
import { startBrowser } from "../../src/tools/console/browser.ts";

/** The copy of Vite that vitest depends on. */
const vite = join(projectRoot(), "node_modules/vite/bin/vite.js");

const page = `<!doctype html><title>a page</title><output id="told"></output><script type="module" src="./page.js"></script>`;
const script = `import { createClient } from "@keyhold/client";
const client = createClient(location.origin);
const put = await client.config.put("page/theme", "dark");
const locked = await client.locks.using("page", { ttlMs: 5000 }, (hold) => hold.state);
const got = await client.config.get("page/theme");
const told = [put.ok, locked.ok ? locked.value : locked.error.code, got.ok ? got.value.value : got.error.code];
for await (const item of client.watch({ prefix: "page/" })) {
  if (item.kind === "synced") void client.config.put("page/theme", "light");
  if (item.kind === "events") told.push(item.events[0].value);
  if (item.kind === "events" || item.kind === "failed") break;
}
client.close();
document.getElementById("told").textContent = told.join(" ");`;

/**
 * Builds a page with Vite in a project that has the client installed, and returns its text in a
 * browser after it has written, locked, read and watched. The page is served on `port`, and reaches
 * the node through the proxy that the SDK guide shows.
 */
export async function vitePageText(
  directory: string,
  { port, nodeUrl }: { port: number; nodeUrl: string },
): Promise<string> {
  const proxy = { "/v1": { target: nodeUrl, ws: true } };
  writeFileSync(
    join(directory, "vite.config.js"),
    `export default ${JSON.stringify({ preview: { proxy } })};`,
  );
  writeFileSync(join(directory, "index.html"), page);
  writeFileSync(join(directory, "page.js"), script);
  execFileSync(process.execPath, [vite, "build"], { cwd: directory, stdio: "pipe" });
  const args = [vite, "preview", "--host", "127.0.0.1", "--port", String(port), "--strictPort"];
  const server = spawn(process.execPath, args, { cwd: directory, stdio: "ignore" });
  const browser = await startBrowser();
  try {
    const url = `http://127.0.0.1:${port}`;
    await until("Vite serves the page", 30_000, () =>
      fetch(url).then(
        ({ ok }) => ok || undefined,
        () => undefined,
      ),
    );
    const opened = await browser.newPage();
    await opened.goto(url);
    const reported = opened.locator("#told:not(:empty)");
    await reported.waitFor({ timeout: 60_000 });
    return await reported.innerText();
  } finally {
    await browser.close();
    const ended = once(server, "exit");
    if (server.kill()) await ended;
  }
}
