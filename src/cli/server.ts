/**
 * This file is `keyhold server`: one node as a process. It handles what belongs to a process: signals, the exit code, and the
 * last line after a failure.
 */

import type { Logger } from "pino";
import type { NodeRetired } from "../server/host.ts";
import type { RunningNode } from "../server/start-node.ts";
import { configOf } from "./config-command.ts";
import { createLogger } from "./log.ts";
import { describeTakenPort } from "./ports.ts";
import { exitCodes } from "./terminal/exit-codes.ts";
import { fail, say } from "./terminal/messages.ts";

/** `noRoom` and `refused` tell a supervisor that starting again helps only after a repair, or never; `stoppedItself`, that it helps. */
const { ok: exitStopped, failed: exitFailed, noRoom: exitNoRoom, stoppedItself: exitBroken, refused: exitRefused } = exitCodes;

/** Starts the node and returns; the process ends by a signal, or by a failure. */
export async function runServer(flags: Record<string, unknown>): Promise<void> {
  const config = configOf(flags);
  if (!config.ok) {
    fail("usage", config.error.message);
    process.exitCode = config.error.exitCode;
    return;
  }
  const logger = createLogger(config.value);
  const broken = endOnBreakage(logger);
  const starting = stopWhileStarting();
  const { clusterCaFile, peerCertFile, apiCertFile, encryptionKeyFile, jwtKeys } = config.value;
  // Supervisors ask so that files are read again. Without such files, a node still ends with the terminal that it was started in.
  const isReloaded = `${clusterCaFile}${peerCertFile}${apiCertFile}${encryptionKeyFile}${jwtKeys}` !== "" || !process.stdin.isTTY;
  // A node that is still waiting for its peers must survive the signal too. It finds replaced files by polling them.
  let reload: () => void = () => undefined;
  if (isReloaded) process.on("SIGHUP", () => reload());
  const { startNode } = await import("../server/start-node.ts");
  let node: RunningNode;
  // A node may be retired while it is still starting.
  let retire: (retirement: NodeRetired) => void = () => undefined;
  const retired = new Promise<NodeRetired>((resolve) => {
    retire = resolve;
  });
  try {
    const host = { logger, onFatal: broken("the node stopped after a fatal error"), onRetired: retire, signal: starting.signal };
    node = await startNode(config.value, host);
  } catch (error) {
    if (starting.signal.aborted) {
      logger.info("stopped during startup");
      process.exit(exitStopped);
    }
    logger.fatal(fieldsOf(error), "failed to start");
    fail("failed", describeStartFailure(error));
    process.exit(exitCodeOf(error, exitFailed));
  }
  const stop = endOnSignals(node, logger);
  reload = () => void node.reloadKeys();
  starting.over();
  void retired.then(({ kind, message }) => {
    logger.error({ retired: kind }, message);
    stop(kind, { code: exitRefused, lastLine: `keyhold: ${message}` });
  });
}

/** An unexpected error ends the process at once: going on with a state that may be wrong is worse than a restart. */
function endOnBreakage(logger: Logger): (what: string) => (error: unknown) => never {
  const end =
    (what: string) =>
    (error: unknown): never => {
      logger.fatal(fieldsOf(error), what);
      fail("failed", `stopping: ${error instanceof Error ? error.message : String(error)}`);
      // After a write that LMDB failed at, an orderly exit may itself crash; nothing is lost by leaving at once.
      if (error instanceof Error && "atOnce" in error && error.atOnce === true) process.kill(process.pid, "SIGKILL");
      process.exit(exitCodeOf(error, exitBroken));
    };
  process.on("uncaughtException", end("uncaught exception"));
  process.on("unhandledRejection", end("unhandled rejection"));
  return end;
}

/** The first signal ends a start, which may be a wait for other nodes without end, and nothing is lost; a second one ends the process. */
function stopWhileStarting(): { readonly signal: AbortSignal; readonly over: () => void } {
  const controller = new AbortController();
  const stop = () => controller.abort();
  const events = ["SIGTERM", "SIGINT", "disconnect"] as const;
  for (const event of events) process.once(event, stop);
  return {
    signal: controller.signal,
    over: () => {
      for (const event of events) process.off(event, stop);
    },
  };
}

/** Stops in order. `end` is for a node that stops by itself; it does not speed up a stop that is under way. */
type Stop = (reason: string, end?: { readonly code: number; readonly lastLine: string }) => void;

/** The first signal stops in order, the second at once. The end of the parent (`keyhold dev` was killed) counts as a signal. */
function endOnSignals(node: RunningNode, logger: Logger): Stop {
  let stopping = false;
  const stop: Stop = (reason, end) => {
    if (stopping) {
      if (end !== undefined) return;
      logger.warn({ reason }, "stopping immediately");
      process.exit(exitFailed);
    }
    stopping = true;
    logger.info({ reason }, "stopping");
    node.stop().then(
      () => {
        logger.info("stopped");
        if (end !== undefined) say(end.lastLine);
        process.exit(end?.code ?? exitStopped);
      },
      (error: unknown) => {
        logger.fatal({ err: error }, "graceful shutdown failed");
        process.exit(exitBroken);
      },
    );
  };
  process.on("SIGTERM", () => stop("SIGTERM"));
  process.on("SIGINT", () => stop("SIGINT"));
  if (process.connected) {
    process.on("disconnect", () => stop("the parent process exited"));
    process.channel?.unref();
  }
  return stop;
}

/** `otherwise`: for an error that says nothing about what a supervisor may do. */
function exitCodeOf(error: unknown, otherwise: number): number {
  if (mustNotTakePart(error)) return exitRefused;
  // A setting that only shows to be wrong beside the data folder.
  if (error instanceof Error && "exitCode" in error && typeof error.exitCode === "number") return error.exitCode;
  const codes: readonly unknown[] = ["cannotUse", "noRoom"];
  // A write that failed while the node ran has the reason as its cause.
  const reasons = [error, error instanceof Error ? error.cause : undefined];
  const needsRepair = reasons.some((reason) => reason instanceof Error && "code" in reason && codes.includes(reason.code));
  return needsRepair ? exitNoRoom : otherwise;
}

/**
 * Starting again with the same data and software cannot help, and might do harm: the data folder belongs to another cluster
 * or node, its node was removed, its vote is lost, it is open to others or encrypted with another key, or the cluster has moved on to a version that this software does not know.
 */
function mustNotTakePart(error: unknown): boolean {
  const codes: readonly unknown[] = [
    ...["foreignCluster", "foreignNode", "notAdmitted", "unknownFormat", "beyondRepair"],
    ...["unsupportedClusterVersion", "notPrivate", "wrongKey"],
  ];
  return error instanceof Error && "code" in error && codes.includes(error.code);
}

/** Fields for the log: the stack of an unexpected error. An error with a code is explained by its message, in the last line. */
function fieldsOf(error: unknown): object {
  for (const cause of [error, error instanceof Error ? error.cause : undefined]) {
    if (!(cause instanceof Error && "code" in cause && typeof cause.code === "string")) continue;
    if (!cause.code.startsWith("ERR_")) return { code: cause.code };
  }
  return { err: error };
}

function describeStartFailure(error: unknown): string {
  // The transport wraps the system's error, which names the port.
  for (const cause of [error, error instanceof Error ? error.cause : undefined]) {
    if (cause instanceof Error && "code" in cause && cause.code === "EADDRINUSE" && "port" in cause) {
      return describeTakenPort(Number(cause.port));
    }
  }
  return error instanceof Error ? error.message : String(error);
}
