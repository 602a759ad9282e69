import { messageOf } from "../../../core/base/assert.ts";
import type { NodeRetired, RunningNode } from "../../../server/host.ts";
import { CommandError, fail } from "../terminal/command-error.ts";
import { exitCodes } from "../terminal/exit-codes.ts";
import { say } from "../terminal/messages.ts";
import { createLogger, type NodeLog } from "./logger.ts";
import { describeTakenPort } from "./ports.ts";
import { settingsOf } from "./settings.ts";

/** Starts a node and returns. The process exits on a signal or a failure. */
export async function runServer(flags: Record<string, unknown>): Promise<void> {
  const settings = settingsOf(flags);
  if (!settings.ok) fail(settings.error.exitCode, settings.error.message);
  const log = createLogger(settings.value);
  const { logger, output } = log;
  process.on("exit", () => output.finish());
  const fatal = exitOnFatalError(log);
  const starting = stopWhileStarting();
  const { clusterCaFile, peerCertFile, apiCertFile, encryptionKeyFile, issuers } = settings.value;
  // Supervisors send SIGHUP to reload files. A node without such files still exits when its
  // terminal closes.
  const reloadsOnHangup =
    `${clusterCaFile}${peerCertFile}${apiCertFile}${encryptionKeyFile}` !== "" ||
    issuers.length > 0 ||
    !process.stdin.isTTY;
  // A node that is still waiting for its peers must survive the signal too. It finds replaced files
  // by polling them.
  let reload: () => void = () => undefined;
  if (reloadsOnHangup) process.on("SIGHUP", () => reload());
  const { startNode } = await import("../../../server/start-node.ts");
  let node: RunningNode;
  // A node may be retired while it is still starting.
  const { promise: retired, resolve: retire } = Promise.withResolvers<NodeRetired>();
  try {
    const onFatal = fatal("the node stopped after a fatal error");
    const host = {
      logger,
      droppedLogLines: () => output.dropped,
      onFatal,
      onRetired: retire,
      signal: starting.signal,
    };
    node = await startNode(settings.value, host);
  } catch (error) {
    if (starting.signal.aborted) {
      logger.info("stopped during startup");
      process.exit(exitCodes.ok);
    }
    logger.fatal(fieldsOf(error), "failed to start");
    output.finish();
    const failure = new CommandError(
      exitCodeOf(error, exitCodes.failed),
      describeStartFailure(error),
    );
    // What has started so far would keep the process alive.
    process.exit(failure.print().exitCode);
  }
  const stop = stopOnSignals(node, log);
  reload = () => void node.reloadKeys();
  starting.removeListeners();
  void retired.then(({ kind, message }) => {
    logger.error({ retired: kind }, message);
    stop(kind, { code: exitCodes.unsafe, lastLine: `keyhold: ${message}` });
  });
}

/**
 * An unexpected error exits the process immediately, because a restart is safer than continuing
 * with a possibly corrupt state.
 */
function exitOnFatalError({
  logger,
  output,
}: NodeLog): (message: string) => (error: unknown) => never {
  const exitWith =
    (message: string) =>
    (error: unknown): never => {
      logger.fatal(fieldsOf(error), message);
      output.finish();
      const failure = new CommandError(
        exitCodeOf(error, exitCodes.fatal),
        `stopping: ${messageOf(error)}`,
      ).print();
      // After a failed LMDB write, a normal exit may itself crash. Nothing is lost by skipping it.
      if (error instanceof Error && "atOnce" in error && error.atOnce === true)
        process.kill(process.pid, "SIGKILL");
      process.exit(failure.exitCode);
    };
  process.on("uncaughtException", exitWith("uncaught exception"));
  process.on("unhandledRejection", exitWith("unhandled rejection"));
  return exitWith;
}

/**
 * The first signal aborts the startup, which may otherwise wait for peers forever. A second one
 * kills the process.
 */
function stopWhileStarting(): {
  readonly signal: AbortSignal;
  readonly removeListeners: () => void;
} {
  const controller = new AbortController();
  const stop = () => controller.abort();
  const events = ["SIGTERM", "SIGINT", "disconnect"] as const;
  for (const event of events) process.once(event, stop);
  return {
    signal: controller.signal,
    removeListeners: () => {
      for (const event of events) process.off(event, stop);
    },
  };
}

/**
 * Starts a graceful shutdown. `exit` is for a node that stops by itself. Unlike a second signal, it
 * does not interrupt a shutdown in progress.
 */
type Stop = (reason: string, exit?: { readonly code: number; readonly lastLine: string }) => void;

/**
 * The first signal shuts down gracefully, and the second exits immediately. The exit of a parent
 * `keyhold dev` counts as a signal.
 */
function stopOnSignals(node: RunningNode, { logger, output }: NodeLog): Stop {
  let stopping = false;
  const stop: Stop = (reason, exit) => {
    if (stopping) {
      if (exit !== undefined) return;
      logger.warn({ reason }, "stopping immediately");
      process.exit(exitCodes.failed);
    }
    stopping = true;
    logger.info({ reason }, "stopping");
    node.stop().then(
      () => {
        logger.info("stopped");
        output.finish();
        if (exit !== undefined) say(exit.lastLine);
        process.exit(exit?.code ?? exitCodes.ok);
      },
      (error: unknown) => {
        logger.fatal({ err: error }, "graceful shutdown failed");
        process.exit(exitCodes.fatal);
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

/**
 * The code shows a supervisor whether a restart helps: `fatal` yes, `cannotWrite` after a repair,
 * `unsafe` never.
 */
function exitCodeOf(error: unknown, otherwise: number): number {
  if (mustNotRejoin(error)) return exitCodes.unsafe;
  if (error instanceof Error && "code" in error && error.code === "diskError")
    return exitCodes.fatal;
  // A setting that conflicts with the data directory.
  if (error instanceof Error && "exitCode" in error && typeof error.exitCode === "number")
    return error.exitCode;
  const codes: readonly unknown[] = ["cannotUse", "noRoom"];
  // A write failure at run time has the reason in its cause.
  const reasons = [error, error instanceof Error ? error.cause : undefined];
  const needsRepair = reasons.some(
    (reason) => reason instanceof Error && "code" in reason && codes.includes(reason.code),
  );
  return needsRepair ? exitCodes.cannotWrite : otherwise;
}

/**
 * Whether a restart with the same data and software cannot help, and might do harm: the data
 * directory belongs to another cluster or node, its node was removed, its vote is lost, it is
 * accessible to other users or encrypted with another key, or the cluster version is newer than
 * this software.
 */
function mustNotRejoin(error: unknown): boolean {
  const codes: readonly unknown[] = [
    ...["foreignCluster", "foreignNode", "notAdmitted", "unknownFormat", "beyondRepair"],
    ...["unsupportedClusterVersion", "notPrivate", "wrongKey"],
  ];
  return error instanceof Error && "code" in error && codes.includes(error.code);
}

/**
 * Fields for the log: the stack of an unexpected error. An error with a code is explained by its
 * message, in the last line.
 */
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
    if (
      cause instanceof Error &&
      "code" in cause &&
      cause.code === "EADDRINUSE" &&
      "port" in cause
    ) {
      return describeTakenPort(Number(cause.port));
    }
  }
  return messageOf(error);
}
