import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { projectRoot } from "../kit/project-root.ts";
import { artifacts } from "./artifacts.ts";

type Component = { "bom-ref": string; name: string; version: string };

const manifest = JSON.parse(readFileSync(join(projectRoot(), "package.json"), "utf8"));
let sbom: {
  metadata: { component: Component };
  components: Component[];
  dependencies: { ref: string; dependsOn: string[] }[];
};

beforeAll(() => {
  if (artifacts === undefined) execFileSync("make", ["sbom"], { cwd: projectRoot() });
  const path = artifacts?.sbom ?? join(projectRoot(), "dist/sbom.cdx.json");
  sbom = JSON.parse(readFileSync(path, "utf8"));
});

test("the SBOM names Keyhold, and each of its dependencies with the pinned version", () => {
  expect(sbom.metadata.component).toMatchObject({ name: "keyhold", version: manifest.version });
  const listed = sbom.components.map(({ name, version }) => [name, version]);
  expect(listed).toEqual(expect.arrayContaining(Object.entries(manifest.dependencies)));
});

test("the SBOM lists indirect dependencies and the addons of other platforms, but no test tools", () => {
  const names = sbom.components.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(["body-parser", "@lmdb/lmdb-darwin-arm64"]));
  expect(names.filter((name) => /vitest|biome|ioredis-mock/.test(name))).toEqual([]);
});

test("the SBOM's dependency graph has exactly the listed components", () => {
  const listed = [sbom.metadata.component, ...sbom.components].map((one) => one["bom-ref"]);
  const inGraph = sbom.dependencies.flatMap(({ ref, dependsOn }) => [ref, ...dependsOn]);
  expect(new Set(inGraph)).toEqual(new Set(listed));
});
