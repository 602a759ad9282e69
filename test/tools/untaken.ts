/** The end of `make coverage`: counts the core's branches, and lists those that no test took. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { coreFilesOf, coreModules, root } from "./core.ts";

const coverage = JSON.parse(readFileSync(join(root, "dist/coverage/coverage-final.json"), "utf8"));
const untaken: string[] = [];

for (const module of coreModules) {
  const counts: number[] = [];
  for (const file of coreFilesOf(module)) {
    const { b, branchMap, s, statementMap } = coverage[join(root, file)];
    const lines = readFileSync(join(root, file), "utf8").split("\n");
    const kinds = new Map<number, string>();
    // A `catch` block or a function that never runs is no branch, so statements are listed too.
    for (const [id, { start }] of Object.entries(statementMap))
      if (s[id] === 0) kinds.set(start.line, "statement");
    for (const [id, { type, loc, locations }] of Object.entries(branchMap)) {
      counts.push(...b[id]);
      for (const [arm, { start }] of locations.entries())
        if (b[id][arm] === 0) kinds.set(start.line ?? loc.start.line, `${type}, arm ${arm + 1}`);
    }
    for (const [line, kind] of [...kinds].sort(([a], [b]) => a - b))
      untaken.push(`${file}:${line} (${kind}) ${lines[line - 1].trim()}\n`);
  }
  const taken = counts.filter((count) => count !== 0).length;
  process.stdout.write(
    `${module.name}: the tests took ${taken} of ${counts.length} core branches\n`,
  );
}

writeFileSync(join(root, "dist/coverage/untaken.txt"), untaken.join(""));
process.stdout.write("See untaken.txt and index.html in dist/coverage.\n");
