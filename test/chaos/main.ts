import { spawn, spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { projectRoot } from "../kit/project-root.ts";
import { builtRelease } from "../upgrade/releases.ts";
import type { Plan } from "./campaign-process.ts";
import { checkHistory, formatReport } from "./checks/report.ts";
import { faults } from "./faults.ts";
import { readHistory } from "./history.ts";

const usage = `Usage: node dist/test/chaos/main.js [--minutes N] [--seed N] [--fault NAME]...   run a campaign (Linux, as root)
       node dist/test/chaos/main.js --check DIRECTORY                           check a recorded one again
Faults: ${Object.keys(faults).join(", ")}`;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "10" },
    seed: { type: "string", default: String(randomInt(2 ** 32)) },
    fault: { type: "string", multiple: true, default: Object.keys(faults) },
    check: { type: "string" },
  },
});

function refuse(message: string): never {
  process.stderr.write(`${message}\n${usage}\n`);
  process.exit(2);
}

/** Runs a campaign and returns its directory. */
async function runCampaign(): Promise<string> {
  const [minutes, seed] = [Number(values.minutes), Number(values.seed)];
  if (!(minutes >= 0)) refuse(`--minutes is "${values.minutes}", but must be a number.`);
  if (seed !== seed >>> 0)
    refuse(`--seed is "${values.seed}", but must be an integer from 0 to ${2 ** 32 - 1}.`);
  for (const name of values.fault)
    if (!Object.hasOwn(faults, name)) refuse(`There is no fault "${name}".`);
  if (process.getuid?.() !== 0)
    refuse("The campaign creates network namespaces, so run it as root on Linux.");
  const env = { PATH: `${process.env["PATH"]}:/usr/sbin` };
  for (const program of ["ip", "tc", "nft", "unshare", "nsenter", "cc"]) {
    if (spawnSync(program, ["-V"], { env }).error)
      refuse(`${program} is missing. Install iproute2, nftables, util-linux and a C compiler.`);
  }

  const releaseMain = builtRelease().main;
  const runs = join(projectRoot(), "dist/chaos");
  mkdirSync(runs, { recursive: true });
  const directory = mkdtempSync(join(runs, `seed-${seed}-`));
  process.stdout.write(
    `Seed ${seed}, ${minutes} minutes. The history and the logs are in ${directory}\n`,
  );
  const plan: Plan = { directory, releaseMain, minutes, seed, faults: values.fault };
  const command = [
    process.execPath,
    join(import.meta.dirname, "campaign-process.js"),
    JSON.stringify(plan),
  ];
  // Detached, so that Ctrl-C does not reach the nodes.
  const child = spawn("unshare", ["--net", "--pid", "--mount-proc", "--kill-child", ...command], {
    env,
    detached: true,
    stdio: ["pipe", "inherit", "inherit"],
  });
  const interrupt = () => {
    if (child.stdin.writableEnded) return void child.kill("SIGKILL");
    process.stdout.write("Finishing the current fault. Interrupt again to stop at once.\n");
    child.stdin.end();
  };
  process.on("SIGINT", interrupt).on("SIGTERM", interrupt);
  await once(child, "exit");
  return directory;
}

const directory = values.check ?? (await runCampaign());
if (!existsSync(join(directory, "history.jsonl"))) refuse(`${directory} has no history.jsonl.`);
const report = checkHistory(await readHistory(directory));
writeFileSync(join(directory, "summary.txt"), formatReport(report));
process.stdout.write(formatReport(report));
process.exitCode = report.some(({ findings }) => findings.length > 0) ? 1 : 0;
