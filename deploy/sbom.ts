/**
 * Prints a CycloneDX SBOM of the runtime packages in the lock file, for all platforms.
 *
 * `npm sbom --omit dev` also omits each runtime package that a development tool depends on, such as
 * Express. So this asks npm for all packages, and keeps those that `npm ci --omit dev` installs.
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";

type LockFile = { packages: Record<string, { name?: string; version?: string; dev?: boolean }> };
/** npm's `bom-ref` is NAME@VERSION. */
type Component = { "bom-ref": string; name: string };
type Sbom = {
  metadata: { component: Component };
  components: Component[];
  dependencies: { ref: string; dependsOn: string[] }[];
};

const lock: LockFile = JSON.parse(readFileSync("package-lock.json", "utf8"));
const runtime = new Set(
  Object.entries(lock.packages)
    .filter(([, { dev }]) => !dev)
    .map(([path, { name, version }]) => `${name ?? path.split("node_modules/").at(-1)}@${version}`),
);

const args = ["sbom", "--sbom-format=cyclonedx", "--package-lock-only", "--include=dev"];
const sbom: Sbom = JSON.parse(execFileSync("npm", args, { encoding: "utf8", maxBuffer: 2 ** 26 }));

sbom.components = sbom.components.filter((component) => runtime.has(component["bom-ref"]));
sbom.dependencies = sbom.dependencies
  .filter(({ ref }) => runtime.has(ref))
  .map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter((one) => runtime.has(one)) }));
// npm names the project and its workspace after their directories.
for (const component of [sbom.metadata.component, ...sbom.components])
  component.name = component["bom-ref"].replace(/@[^@]+$/, "");

process.stdout.write(`${JSON.stringify(sbom, null, 2)}\n`);
