import { type Environment, hostEnvironment } from "./environment.ts";
import type { ClientOptions } from "./options.ts";

/** Options that would be meant as `endpoints`. Ignoring one would connect the program to a different cluster. */
const misspellings = ["endpoint", "url", "urls", "baseUrl", "host", "hosts"];

/**
 * Completes options without `endpoints` from the variables that the CLI reads too. With `endpoints`, no variable is read, so that
 * a token is never sent to a cluster that it was not meant for. Throws TypeError if no endpoint is known or a file is unreadable.
 */
export function withVariables(given: Partial<ClientOptions> | string): ClientOptions {
  if (typeof given === "string") return { endpoints: [given] };
  if (Array.isArray(given?.endpoints)) return given as ClientOptions;
  const environment: Environment = { ...hostEnvironment, ...given?.environment };
  const listed = environment.variable?.("KEYHOLD_ENDPOINTS");
  const isMalformed = given === null || Array.isArray(given) || given.endpoints !== undefined;
  if (listed === undefined || isMalformed || misspellings.some((name) => name in given)) {
    throw new TypeError(
      'createClient needs { endpoints: ["http://HOST:7001", ...] }, or the URL of one node, or the variable KEYHOLD_ENDPOINTS',
    );
  }
  const read = (name: string, path: string): string => {
    try {
      return environment.readFile?.(path) ?? "";
    } catch (error) {
      throw new TypeError(`cannot read ${path}, which ${name} names: ${String(error)}`);
    }
  };
  const fileIn = (name: string): string | undefined => {
    const path = environment.variable?.(name);
    return path === undefined ? undefined : read(name, path);
  };
  const token = environment.variable?.("KEYHOLD_TOKEN");
  return {
    ...given,
    endpoints: listed
      .split(",")
      .map((part) => part.trim())
      .filter((part) => part !== ""),
    token: given.token ?? (token?.startsWith("@") ? () => read("KEYHOLD_TOKEN", token.slice(1)) : token),
    ca: given.ca ?? fileIn("KEYHOLD_CA_FILE"),
    cert: given.cert ?? fileIn("KEYHOLD_CERT_FILE"),
    key: given.key ?? fileIn("KEYHOLD_KEY_FILE"),
  };
}
