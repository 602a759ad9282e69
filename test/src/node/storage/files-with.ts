import { readdirSync, readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";

/** The sorted names of the files in and below `folder` that contain `text`. */
export function filesWith(folder: string, text: string): readonly string[] {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).map((name) =>
    join(folder, name),
  );
  return paths
    .filter((path) => statSync(path).isFile() && readFileSync(path).includes(text))
    .map((path) => basename(path))
    .sort();
}
