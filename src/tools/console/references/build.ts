/**
 * Builds the pages at `/docs` and `/sdk/`, from the repository root:
 * `node src/tools/console/references/build.ts dist/references`.
 */
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { buildSdkPages } from "./sdk-pages.ts";

const [, , to = "dist/references"] = process.argv;
const source = "src/tools/console/references";

await build({
  entryPoints: [`${source}/viewer.ts`, `${source}/viewer.css`, `${source}/viewer-content.css`],
  outdir: join(to, "docs"),
  bundle: true,
  format: "esm",
  target: ["chrome111", "firefox113", "safari16.4"],
  logLevel: "warning",
});
for (const name of ["rapidoc-min.js", "rapidoc-min.js.LICENSE.txt"])
  copyFileSync(`node_modules/rapidoc/dist/${name}`, join(to, "docs", name));
copyFileSync(`${source}/docs.html`, join(to, "docs.html"));
await buildSdkPages(join(to, "sdk"));
