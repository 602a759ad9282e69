/**
 * `make demo`: node test/demo/main.ts [--nodes 3] [--base-port 7000] [--still]
 * [--json]
 */
import { once } from "node:events";
import { parseArgs } from "node:util";
import { type Demo, startDemo } from "./demo.ts";

const stop = new AbortController();
for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => stop.abort());

function integer(name: string, text: string, max: number): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
  throw new Error(`${name} must be an integer from 1 to ${max}, but is "${text}".`);
}

function announcement({ endpoints, tokens }: Demo): string {
  return `
The demo is ready: ${endpoints[0]}/ui

Sign in with one of these tokens. Use two tabs to propose a change and approve it.

  payments-team     edits staging/ and proposes changes to prod/
  ${tokens["payments-team"]}

  release-manager   approves changes and runs rollouts
  ${tokens["release-manager"]}

  admin             may do everything
  ${tokens.admin}

For the CLI: export KEYHOLD_ENDPOINTS=${endpoints.join(",")} KEYHOLD_TOKEN=<token>
Press Ctrl-C to stop the demo and delete its data.
`;
}

try {
  const { values } = parseArgs({
    options: {
      nodes: { type: "string", default: "3" },
      "base-port": { type: "string", default: "7000" },
      still: { type: "boolean", default: false },
      json: { type: "boolean", default: false },
    },
  });
  const nodes = integer("--nodes (NODES)", values.nodes, 7);
  const basePort = integer("--base-port (BASE_PORT)", values["base-port"], 65_400);
  process.stderr.write("Starting the cluster and writing a day of history ...\n");
  await using demo = await startDemo({
    nodes,
    basePort,
    isBusy: !values.still,
    signal: stop.signal,
  });
  const { endpoints, tokens } = demo;
  process.stdout.write(
    `${values.json ? JSON.stringify({ endpoints, tokens }) : announcement(demo)}\n`,
  );
  if (!stop.signal.aborted) await once(stop.signal, "abort");
} catch (error) {
  if (!stop.signal.aborted) {
    process.stderr.write(`${error instanceof Error ? error.message : error}\n`);
    process.exitCode = 1;
  }
}
// The clients would otherwise keep trying to release their locks on the stopped nodes.
process.exit();
