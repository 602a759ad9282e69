import pino, { type Logger } from "pino";
import type { Config } from "../../config/config.ts";
import { printable } from "../terminal/text.ts";

/**
 * Creates a node's logger, which writes to stdout synchronously so that the last line before a crash is not lost. Callers never
 * log values or secrets; the redaction is only a second safeguard.
 */
export function createLogger(config: Pick<Config, "logLevel" | "logFormat" | "nodeId">): Logger {
  const settings = {
    level: config.logLevel,
    base: { node: config.nodeId },
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
    redact: ["authorization", "peerSecret", "secret", "token", "value", "*.authorization", "*.peerSecret", "*.secret", "*.value"],
  };
  const output = pino.destination({ fd: 1, sync: true });
  // JSON.stringify leaves C1 controls and direction marks as they are. Escaped, they are still the same JSON.
  const format = config.logFormat === "json" ? (line: string) => `${printable(line.trimEnd())}\n` : readable;
  return pino(settings, { write: (line: string) => output.write(format(line)) });
}

/** Formats a JSON record as `08:15:30.123 info  became leader term=3`. Only a stack trace adds lines, and those are indented. */
export function readable(line: string): string {
  const { time, level, msg, node: _node, err, ...fields } = JSON.parse(line) as Record<string, unknown>;
  const rest = Object.entries(fields).map(
    ([name, value]) => `${name}=${typeof value === "string" && /^[^\s"]+$/.test(value) ? value : JSON.stringify(value)}`,
  );
  const stack = typeof err === "object" && err !== null && "stack" in err ? String(err.stack).split("\n") : [];
  const head = [String(time).slice(11, 23), String(level).padEnd(5), msg, ...rest].join(" ");
  return `${[head, ...stack].map(printable).join("\n  ")}\n`;
}
