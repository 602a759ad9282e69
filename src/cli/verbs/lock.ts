/**
 * This file is `keyhold lock`: a program that runs only while it holds a lock, and a look at the locks of others.
 */

import { userInfo } from "node:os";
import { type Command, Option } from "commander";
import type { Lock } from "../../../openapi/client/index.ts";
import { allItems } from "../cluster/listed.ts";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { duration, given, integer, timeOption } from "../terminal/flag-values.ts";
import { examples, failWith, say } from "../terminal/messages.ts";
import { type Cell, timeText } from "../terminal/text.ts";
import type { LockRunFlags } from "./lock-run.ts";

/** Describes the verbs. */
export function define(command: Command): void {
  withClusterFlags(command.command("run"))
    .description("run a program while holding a lock; it is ended before somebody else can get the lock")
    .argument("<name>", "the lock")
    .argument("<program...>", "after --, with its arguments")
    .addOption(timeOption("--ttl <time>", "how long the lock outlives this machine", "15s"))
    .addOption(timeOption("--wait <time>", "wait in the queue for so long; without it, try once", "0s"))
    .option(
      "--grace <time>",
      "how long the program has between SIGTERM and SIGKILL when the lock cannot be kept; a fifth of --ttl",
      duration,
    )
    .option("--lock-delay <time>", "if this hold ends without a release, nobody gets the lock for so long; at most 1m", duration)
    .option(
      "--reentry-key <text>",
      "whoever names the same key while this holds the lock gets it as well, such as a nested script",
    )
    .addOption(
      new Option("--also <names...>", "further locks: all are acquired, or none").conflicts(["limit", "lockDelay", "reentryKey"]),
    )
    .option("--owner <text>", "who holds it, for people who look; by default this machine and process")
    .option(
      "--limit <number>",
      "how many may hold the lock at once, if all of them say so; without it, this program alone",
      integer(1, 100),
    )
    .addHelpText(
      "after",
      examples(
        "keyhold lock run reports/nightly -- node report.js",
        "keyhold lock run encoders --limit 3 --wait 1h -- ./encode.sh",
        "keyhold lock run deploy --wait 10m -- sh -c 'echo fence $KEYHOLD_FENCE'",
      ),
    )
    .action(
      onCluster<LockRunFlags, [string, readonly string[]]>(async (session, name, program) => {
        const { runUnderLock } = await import("./lock-run.ts");
        return runUnderLock(session, name, program);
      }),
    );
  defineLs(command);
  defineShow(command);
  defineAsk(command);
  defineBreak(command);
}

function defineLs(command: Command): void {
  withClusterFlags(command.command("ls"), "table")
    .description("list the locks that are held or waited for")
    .argument("[prefix]", "only locks that begin with it", "")
    .addHelpText("after", examples("keyhold lock ls", "keyhold lock ls reports/ -o json"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, prefix) => {
        const read = await allItems((next) => client.locks.list({ prefix, limit: 1000, ...next }));
        if (!read.ok) return failWith("the locks", read.error);
        const { items } = read.value;
        if (items.length === 0) say("No lock is held: keyhold lock run NAME -- PROGRAM");
        await print({
          data: items,
          items,
          raw: items.map(({ name }) => name).join("\n"),
          people: { heads: ["LOCK", "HOLDER", "FENCE", "ENDS IN", "WAITING"], rows: items.map(rowOf) },
        });
        return "ok";
      }),
    );
}

function defineShow(command: Command): void {
  withClusterFlags(command.command("show"), "table")
    .description("show a lock with its holder and its queue")
    .argument("<name>")
    .addHelpText("after", examples("keyhold lock show reports/nightly"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, name) => {
        const read = await client.locks.inspect(name);
        if (!read.ok) return failWith(name, read.error);
        const { holders, queue, queueLength, delayMs } = read.value;
        const held = holders.map((holder) => [
          holder.releaseAsked === undefined ? "holds it" : `was asked to let go by ${holder.releaseAsked.by ?? "somebody"}`,
          holder.owner ?? null,
          holder.leaseId,
          holder.fence,
          timeText(holder.remainingMs),
        ]);
        if (delayMs !== undefined) held.push(["lock-delay", null, null, null, timeText(delayMs)]);
        const waiting = queue.map((waiter, place) => [
          `waits, place ${place + 1}`,
          waiter.owner ?? null,
          waiter.leaseId,
          waiter.ticket,
          null,
        ]);
        if (queueLength > queue.length) say(`${queueLength - queue.length} more wait.`);
        await print({
          data: read.value,
          raw: holders.map(({ fence }) => fence).join("\n"),
          people:
            held.length + waiting.length === 0
              ? `${name} is free`
              : { heads: ["", "OWNER", "LEASE", "FENCE OR TICKET", "ENDS IN"], rows: [...held, ...waiting] },
        });
        return "ok";
      }),
    );
}

function defineAsk(command: Command): void {
  withClusterFlags(command.command("ask"), "table")
    .description("ask the holder of a lock to let go, and take nothing away")
    .argument("<name>")
    .option("-r, --reason <text>", "why, for the holder")
    .option("--by <text>", "who asks; by default this user. Where nodes ask for tokens, the principal counts")
    .addHelpText("after", examples("keyhold lock ask reports/nightly --reason 'a new release is waiting'"))
    .action(
      onCluster<{ readonly reason?: string; readonly by?: string }, [string]>(async ({ client, flags, print }, name) => {
        const { reason, by = userInfo().username } = flags;
        const asked = await client.locks.askForRelease(name, { by, ...(reason === undefined ? {} : { reason }) });
        if (!asked.ok) return failWith(name, asked.error);
        const fences = asked.value.fences.join(", ");
        const people = `The holder of ${name} is told at its next renewal (fence ${fences}); keyhold lock show ${name}`;
        await print({ data: asked.value, raw: fences, people });
        return "ok";
      }),
    );
}

function defineBreak(command: Command): void {
  withClusterFlags(command.command("break"), "table")
    .description("take a lock from its holder, who may not notice before its next renewal; of a shared lock, from the oldest")
    .argument("<name>")
    .option("-r, --reason <text>", "why, for the audit trail")
    .addHelpText("after", examples("keyhold lock break reports/nightly --reason 'its machine is gone'"))
    .action(
      onCluster<{ readonly reason?: string }, [string]>(async ({ client, flags: { reason }, print }, name) => {
        const broken = await client.locks.break(name, given({ reason }));
        if (!broken.ok) return failWith(name, broken.error);
        const { fence, revision } = broken.value;
        await print({ data: broken.value, raw: String(fence), people: `${name} was taken from the holder of fence ${fence}` });
        // Only a hint, so a caller who may not read the lock is not told. A waiter who got it by this break has a later fence.
        const read = await client.locks.inspect(name);
        const others = read.ok ? read.value.holders.map((holder) => holder.fence).filter((other) => other < revision) : [];
        if (others.length > 0)
          say(`${name} is shared, and still held under fence ${others.join(", ")}: each break ends one hold.`);
        return "ok";
      }),
    );
}

function rowOf({ name, holders, queueLength, delayMs }: Lock): readonly Cell[] {
  const [holder] = holders;
  if (holder === undefined && delayMs !== undefined) return [name, "(lock-delay)", null, timeText(delayMs), queueLength];
  if (holder === undefined) return [name, null, null, null, queueLength];
  return [name, holder.owner ?? holder.leaseId, holder.fence, timeText(holder.remainingMs), queueLength];
}
