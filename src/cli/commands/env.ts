/**
 * `keyhold env` runs a program with keys as environment variables, and restarts or signals it when
 * they change.
 */
import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { type Command, InvalidArgumentError } from "commander";
import { err, type Result } from "../../base/result.ts";
import { KeyReports } from "../cluster/key-reports.ts";
import {
  createMerge,
  type LayerFlags,
  type Merge,
  reportOrigins,
  withLayerFlags,
} from "../cluster/layers.ts";
import { type LiveKeys, liveKeys } from "../cluster/live-keys.ts";
import { onCluster, type Session, withClusterFlags } from "../cluster/session.ts";
import { environmentOf } from "../documents/environment.ts";
import { Latest } from "../programs/latest.ts";
import { SignalRelay } from "../programs/signals.ts";
import { SupervisedProgram, startBlocker, type Variables } from "../programs/supervisor.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { timeOption } from "../terminal/flag-values.ts";
import { examples, type Failure, fail, failWith, say } from "../terminal/messages.ts";

const signals = ["SIGHUP", "SIGUSR1", "SIGUSR2"] as const;
type OnChange = "restart" | "none" | (typeof signals)[number];
type Flags = LayerFlags & {
  readonly onChange: OnChange;
  readonly settle: number;
  readonly grace: number;
  readonly timeout: number;
  readonly resolve?: true;
};

/** Keys that never stop changing postpone a restart by at most this many times `--settle`. */
const settleRoundsMax = 10;

export function defineEnv(command: Command): void {
  withLayerFlags(withClusterFlags(command), "another prefix, whose keys override the same names")
    .argument(
      "<prefix>",
      "key prefix; under payments/, the key payments/pool-size becomes POOL_SIZE",
    )
    .argument("<program...>", "program and its arguments, after --")
    .option(
      "--on-change <action>",
      `restart, none, or a signal to send: ${signals.join(", ")}`,
      onChange,
      "restart",
    )
    .addOption(
      timeOption(
        "--settle <time>",
        "act once the keys have been unchanged this long, or after ten times as long",
        "500ms",
      ),
    )
    .addOption(timeOption("--grace <time>", "time between SIGTERM and SIGKILL on a restart", "10s"))
    .option(
      "--resolve",
      'replace references such as {"$ref":"keyhold:payments/host"} with their values, and follow them',
    )
    .addHelpText(
      "after",
      examples(
        "keyhold env web/ -- node server.js",
        "keyhold env shared/ --layer web/ --layer web/prod/ --merge deep -- node server.js",
        "keyhold env web/ --on-change none -- printenv PORT",
      ),
    )
    .action(onCluster<Flags, [string, readonly string[]]>(run));
}

function onChange(text: string): OnChange {
  const found = (["restart", "none", ...signals] as const).find(
    (known) => known === text || known === `SIG${text}`,
  );
  if (found === undefined)
    throw new InvalidArgumentError(`Expected restart, none, ${signals.join(", ")}.`);
  return found;
}

/** Variables that the program can be started with, and the keys that they are made of. */
type Usable = { readonly keys: LiveKeys; readonly variables: Variables };

type Supervision = {
  readonly prefixes: readonly string[];
  readonly merge: Merge;
  readonly command: readonly string[];
  readonly flags: Flags;
  readonly relay: SignalRelay;
  readonly updates: Latest<Result<LiveKeys, Failure>>;
  /** Undefined unless the program is restarted, which alone gives it new variables. */
  readonly reports: KeyReports | undefined;
  /** Aborted after a stop request, and when the subcommand ends. */
  readonly signal: AbortSignal;
};

async function run(
  { client, flags }: Session<Flags>,
  prefix: string,
  command: readonly string[],
): Promise<Exit | number> {
  const prefixes = [prefix, ...(flags.layer ?? [])];
  const targets = prefixes.map((each) => ({ kind: "config" as const, prefix: each }));
  const relay = new SignalRelay();
  const done = new AbortController();
  const signal = AbortSignal.any([relay.stopped, done.signal]);
  const reports = flags.onChange === "restart" ? new KeyReports(flags) : undefined;
  const updates = new Latest(
    liveKeys(client, {
      targets,
      firstMsMax: flags.timeout,
      signal,
      resolve: flags.resolve,
      reports,
    }),
  );
  try {
    const keys = await updates.next();
    if (keys === undefined || signal.aborted)
      return fail("failed", `${relay.stopped.reason} before ${command[0]} was started`);
    if (!keys.ok) return failWith(prefixes.join(", "), keys.error);
    const merge = createMerge(prefixes, flags);
    const first = environmentOf(merge(keys.value).values());
    if (!first.ok) return fail("usage", first.error);
    if (Object.keys(first.value.variables).length === 0)
      say(
        `Warning: there are no keys under ${prefixes.join(", ")}, so ${command[0]} gets no variables.`,
      );
    reportOrigins(flags, first.value.origins);
    const supervision = { prefixes, merge, command, flags, relay, updates, reports, signal };
    return await supervise(supervision, { keys: keys.value, variables: first.value.variables });
  } finally {
    done.abort();
    relay.close();
  }
}

async function supervise(supervision: Supervision, first: Usable): Promise<number> {
  const { prefixes, command, flags, relay, reports } = supervision;
  let program = new SupervisedProgram(command, { variables: first.variables });
  for (let current = first; ; ) {
    relay.program = program;
    reports?.used(current.keys);
    if (flags.onChange === "none") return program.ended;
    const next = await Promise.race([program.ended, nextChange(supervision, current.variables)]);
    if (typeof next !== "object") return program.ended;
    current = next;
    if (flags.onChange !== "restart") {
      program.signal(flags.onChange);
      continue;
    }
    say(`Keys under ${prefixes.join(", ")} changed. Restarting ${command[0]}.`);
    const code = await program.stop(flags.grace);
    if (relay.stopped.aborted) return code;
    const newer = supervision.updates.poll();
    current = (newer && usableVariables(supervision, newer)) ?? current;
    program = new SupervisedProgram(command, { variables: current.variables });
  }
}

/**
 * Waits for usable variables that differ from `current`. Resolves with undefined when no more
 * changes will be acted on.
 */
async function nextChange(
  supervision: Supervision,
  current: Variables,
): Promise<Usable | undefined> {
  const { updates, flags, reports, signal } = supervision;
  for (let keys = await updates.next(); keys !== undefined; keys = await updates.next()) {
    for (let round = 0; round < settleRoundsMax; round++) {
      await delay(flags.settle, undefined, { signal }).catch(() => undefined);
      const newer = updates.poll();
      if (newer === undefined) break;
      keys = newer;
    }
    if (signal.aborted) break;
    const usable = usableVariables(supervision, keys);
    if (usable === undefined) continue;
    if (!isDeepStrictEqual(usable.variables, current)) return usable;
    reports?.used(usable.keys);
  }
  return undefined;
}

/** Returns the variables for `keys`, or prints why the program cannot have them. */
function usableVariables(
  { prefixes, merge, command, flags, reports }: Supervision,
  keys: Result<LiveKeys, Failure>,
): Usable | undefined {
  if (!keys.ok)
    return void say(
      `No longer watching ${prefixes.join(", ")} for changes: ${keys.error.detail ?? keys.error.code}`,
    );
  let next = environmentOf(merge(keys.value).values());
  const blocker =
    next.ok && flags.onChange === "restart"
      ? startBlocker(command, next.value.variables)
      : undefined;
  if (blocker !== undefined) next = err(blocker);
  if (next.ok) return { keys: keys.value, variables: next.value.variables };
  say(`Ignoring a change under ${prefixes.join(", ")}: ${next.error}.`);
  return void reports?.rejected(keys.value);
}
