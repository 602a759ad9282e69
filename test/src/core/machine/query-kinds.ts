import { readFileSync } from "node:fs";

const source = readFileSync(
  new URL("../../../../src/core/machine/query.ts", import.meta.url),
  "utf8",
);
const [, results = ""] = /type QueryResults = \{(.*?)\n\};/s.exec(source) ?? [];

/** Read from the type of the results, because queries have no table at run time. */
export const queryKinds = [...results.matchAll(/^ {2}(?:readonly )?(\w+):/gm)].map(
  ([, kind]) => kind,
);
