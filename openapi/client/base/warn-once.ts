import type { Environment } from "../environment.ts";

const topicsMax = 64;
const warned = new WeakMap<Environment, Set<string>>();

/** Gives a warning, unless the client with this `environment` has given one on the same topic. */
export function warnOnce(environment: Environment, topic: string, message: string): void {
  const topics = warned.get(environment) ?? new Set();
  if (topics.has(topic) || topics.size >= topicsMax) return;
  warned.set(environment, topics.add(topic));
  environment.warn?.(message);
}
