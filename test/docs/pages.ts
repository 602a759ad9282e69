/**
 * Reads the Markdown pages: their links, and the fenced blocks that are marked for a test.
 *
 *   ```sh run                  runs in the page's shell, in an empty directory, and must finish
 *   ```ts run app.mts          is saved under this name and started; it may keep running (`js` works too)
 *   ```json output             everything that the preceding shell block printed; `...` matches any text in a line
 *   ```text output app.mts     what that program prints next
 *   ```ts check                is a fragment, with an SDK client named `client` in scope
 *   ```sh runbook restore      is a step of a procedure, which a test such as test/src/node/backup/runbooks.integration.test.ts runs by this name
 *
 * Other blocks are only displayed. Every `run` and `check` block must also report a denied request
 * and outlast a restart of its node: see failures.integration.test.ts.
 */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The repository root. */
export const root = fileURLToPath(new URL("../..", import.meta.url));

/** A fenced block that a test runs or compares with output. */
export type Block = {
  /** `README.md:35`, for messages. */
  readonly place: string;
  readonly kind: "run" | "output" | "check";
  readonly language: string;
  /** The file name of a program, or empty. */
  readonly name: string;
  readonly text: string;
};

/** Every Markdown page of the checkout, by its path. */
export function allPages(): readonly string[] {
  const args = ["ls-files", "--cached", "--others", "--exclude-standard", "*.md"];
  const files = execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\n");
  return files.filter((path) => path !== "" && existsSync(join(root, path)));
}

/** The text of a file of the checkout. */
export function readPage(path: string): string {
  return readFileSync(join(root, path), "utf8");
}

/** A page's marked blocks, in order. Throws on an unknown mark. */
export function blocksOf(page: string): readonly Block[] {
  const text = readPage(page);
  return [...text.matchAll(/^```(\S+) (\S+)(?: (\S+))?\n([\s\S]*?)^```$/gm)].flatMap((match) => {
    const [, language = "", kind = "", name = "", body = ""] = match;
    const place = `${page}:${text.slice(0, match.index).split("\n").length}`;
    if (kind === "runbook") return [];
    if (kind !== "run" && kind !== "output" && kind !== "check")
      throw new Error(`${place}: unknown block mark "${kind}"`);
    return [{ place, kind, language, name, text: body }];
  });
}

/** The commands of a page's runbook blocks, by name. */
export function runbooksOf(page: string): ReadonlyMap<string, string> {
  const blocks = readPage(page).matchAll(/^```sh runbook (\S+)\n([\s\S]*?)^```$/gm);
  return new Map([...blocks].map(([, name = "", commands = ""]) => [name, commands]));
}

/** A page without its fenced blocks. */
function proseOf(page: string): string {
  return readPage(page).replaceAll(/^```[\s\S]*?^```$/gm, "");
}

/** A page's link targets, as written. */
export function linksOf(page: string): readonly string[] {
  return [...proseOf(page).matchAll(/\]\(([^()\s]+)\)/g)].map((match) => match[1] ?? "");
}

/** The anchors that GitHub gives the headings of a page. */
export function anchorsOf(page: string): ReadonlySet<string> {
  const headings = [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map((match) => match[1] ?? "");
  return new Set(
    headings.map((heading) =>
      heading
        .toLowerCase()
        .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
        .replaceAll(" ", "-"),
    ),
  );
}

/** A regular expression for an output block, in which `...` matches any text within a line. */
export function outputPattern(text: string): string {
  return text
    .replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&")
    .replaceAll("\\.\\.\\.", ".*?")
    .trimEnd();
}
