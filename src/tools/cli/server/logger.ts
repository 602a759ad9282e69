import pino, { type Logger } from "pino";
import type { NodeSettings } from "../../../node/settings/settings.ts";
import { printable } from "../terminal/text.ts";
import { LogOutput } from "./log-output.ts";

export type NodeLog = { readonly logger: Logger; readonly output: LogOutput };

/**
 * Creates a node's logger. Callers never log values or secrets; the redaction is only a second
 * safeguard.
 */
export function createLogger(
  settings: Pick<NodeSettings, "logLevel" | "logFormat" | "nodeId">,
): NodeLog {
  const options = {
    level: settings.logLevel,
    base: { node: settings.nodeId },
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
    redact: [
      "authorization",
      "peerSecret",
      "secret",
      "token",
      "value",
      "*.authorization",
      "*.peerSecret",
      "*.secret",
      "*.value",
    ],
  };
  const output = new LogOutput((lines) =>
    logger.warn({ lines }, "dropped log lines that standard output did not accept"),
  );
  // JSON.stringify leaves C1 controls and direction marks as they are. Escaped, they are still the
  // same JSON.
  const format =
    settings.logFormat === "json" ? (line: string) => `${printable(line.trimEnd())}\n` : readable;
  const logger: Logger = pino(options, { write: (line: string) => output.write(format(line)) });
  return { logger, output };
}

/**
 * Formats a JSON record as `08:15:30.123 info  became leader term=3`. Only a stack trace adds
 * lines, and those are indented.
 */
export function readable(line: string): string {
  const {
    time,
    level,
    msg,
    node: _node,
    err,
    ...fields
  } = JSON.parse(line) as Record<string, unknown>;
  const rest = Object.entries(fields).map(
    ([name, value]) =>
      `${name}=${typeof value === "string" && /^[^\s"]+$/.test(value) ? value : JSON.stringify(value)}`,
  );
  const stack =
    typeof err === "object" && err !== null && "stack" in err ? String(err.stack).split("\n") : [];
  const head = [String(time).slice(11, 23), String(level).padEnd(5), msg, ...rest].join(" ");
  return `${[head, ...stack].map(printable).join("\n  ")}\n`;
}
