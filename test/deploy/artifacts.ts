import { readFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../kit/project-root.ts";

const directory = process.env["RELEASE_ARTIFACTS_DIR"];
const { version } = JSON.parse(readFileSync(join(projectRoot(), "package.json"), "utf8"));

/** The files that `make release` has built. In any other run, tests make their own. */
export const artifacts = directory
  ? {
      tarballs: ["keyhold", "keyhold-client"].map((name) =>
        join(directory, `${name}-${version}.tgz`),
      ),
      chart: join(directory, `keyhold-chart-${version}.tgz`),
      sbom: join(directory, "sbom.cdx.json"),
    }
  : undefined;
