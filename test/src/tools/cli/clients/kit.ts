/** Applications for the tests of `keyhold clients`, and rows for scripted lists. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { onTestFinished } from "vitest";
import { createClient, unwrap } from "../../../../../openapi/client/index.ts";
import { projectRoot } from "../../../../kit/project-root.ts";
import { until } from "../../../../kit/until.ts";

/** Accepts only numbers, and for the names that start with `any`, everything. */
function validate(value) {
  const issues = Object.keys(value)
    .filter((name) => !name.startsWith("any") && typeof value[name] !== "number")
    .map((name) => ({ message: "not a number", path: [name] }));
  return issues.length === 0 ? { value } : { issues };
}

/** A live config of numbers in this process, until the test ends. */
export async function liveNumbers(clientOptions, prefix, liveOptions = {}) {
  const client = createClient({ environment: { warn() {} }, ...clientOptions });
  onTestFinished(() => client.close());
  const schema = { "~standard": { version: 1, vendor: "test", validate } };
  const live = client.config.live(prefix, { schema, ...liveOptions });
  const ready = await live.ready();
  // A client that could not start is still listed, with the value that it rejects.
  if (ready.error?.code !== "invalid_value") unwrap(ready);
  return live;
}

/** The same on `shop/`, in a process that the test can pause or kill. `root` has the built SDK. */
export async function startApplication(clientOptions, root = projectRoot()) {
  const program = `
    import { createClient, unwrap } from "${pathToFileURL(join(root, "openapi/dist/client/index.js"))}";
    const schema = { "~standard": { version: 1, vendor: "test", validate: ${validate} } };
    const live = createClient(${JSON.stringify(clientOptions)}).config.live("shop/", { schema });
    await unwrap(live.ready());
    console.log("ready");`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", program]);
  onTestFinished(() => void child.kill("SIGKILL"));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  await until("the application is ready", () => {
    if (child.exitCode !== null) throw new Error(output);
    return /^ready$/m.test(output);
  });
  return child;
}

export function row(name: string, state: string, more = {}) {
  return {
    id: name,
    connection: `${name}-1`,
    name,
    release: "2.0.0",
    node: "n1",
    transport: "socket",
    connectedAtMs: 0,
    startedAtMs: more.connectedAtMs ?? 0,
    prefixes: ["shop/"],
    keys: [],
    state,
    revision: null,
    rejected: [],
    ...more,
  };
}

export function rejecting(name: string, ...keys: string[]) {
  return row(name, "rejected", { rejected: keys.map((key) => ({ key, fallback: "last_valid" })) });
}

export function page(items: object[], more = {}) {
  return { storeId: "s1", revision: 7, items, departed: [], cursor: null, missing: [], ...more };
}
