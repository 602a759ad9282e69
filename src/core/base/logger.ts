/** The subset of pino that a node uses. */
export type Logger = {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
  /** Read once, at startup. Without it, every level counts as enabled. */
  isLevelEnabled?(level: "debug"): boolean;
};
