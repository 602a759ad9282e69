import { accessSync, constants, existsSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";

// The same places as in .ci/packages.
const prefix =
  process.env["TEST_PROGRAMS_DIR"] ||
  join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "keyhold/programs");

/** The current PostgreSQL and PgBouncer with their libraries, which `make packages` unpacks. */
export const unpackedPostgres = join(prefix, "postgresql");

/** Debian keeps each major version of the server in a directory of its own, off the PATH. */
function postgresDirectories(root: string): string[] {
  const versions = join(root, "usr/lib/postgresql");
  return existsSync(versions) ? readdirSync(versions).map((one) => join(versions, one, "bin")) : [];
}

const directories = [
  // Before the PATH, where the system may have older versions.
  join(unpackedPostgres, "usr/sbin"),
  ...postgresDirectories(unpackedPostgres),
  ...(process.env["PATH"] ?? "").split(delimiter),
  "/usr/sbin",
  join(prefix, "conda/bin"),
  join(prefix, "traefik/bin"),
  join(prefix, "debian/usr/bin"),
  ...postgresDirectories("/"),
];

/** A minimal Debian system, which `make packages-long` installs. */
export const debianSystem = join(prefix, "trixie");

function find(name: string): string | undefined {
  return directories
    .map((directory) => join(directory, name))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}

/**
 * The path of a program that is on the PATH or was installed by `make packages`. Throws if it is
 * missing.
 */
export function program(name: string): string {
  const path = find(name);
  if (path === undefined) throw new Error(`${name} is not installed. Run: make packages`);
  return path;
}

/** For `describe.skipIf`. Always false with CI=true, where a missing program must fail the test. */
export function lacks(...names: string[]): boolean {
  const missing = names.filter((name) => find(name) === undefined);
  if (missing.length === 0 || process.env["CI"] === "true") return false;
  process.stderr.write(`Skipping the tests that need ${missing.join(", ")}. Run: make packages\n`);
  return true;
}
