/**
 * Checks the links of the documentation and the marks of its runnable examples.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { expect, test } from "vitest";
import { allPages, anchorsOf, blocksOf, linksOf, readPage, root } from "./pages.ts";

const pages = allPages();

test("every relative link leads to a file, and to a heading of it where it names one", () => {
  const broken = pages.flatMap((page) => {
    const links = linksOf(page).filter((link) => !/^[a-z]+:/.test(link));
    return links.filter((link) => !leadsSomewhere(page, link)).map((link) => `${page}: ${link}`);
  });
  expect(broken).toEqual([]);
});

test("every source file that a page names exists", () => {
  const tops = ["api", "deploy", "docs", "openapi", "src", "test"];
  const files = tops.flatMap((top) =>
    readdirSync(join(root, top), { recursive: true }).map((file) => `/${top}/${file}`),
  );
  // `test` mirrors the source, so a path from the root must match as a whole.
  const exists = (path: string) =>
    tops.some((top) => path.startsWith(`${top}/`))
      ? files.includes(`/${path}`)
      : files.some((file) => file.endsWith(`/${path}`));
  const missing = pages.flatMap((page) =>
    [
      ...readFileSync(join(root, page), "utf8").matchAll(
        /`(\w[\w.-]*\/[\w./-]+\.(?:ts|mjs|sh)|(?:api|src|test)\/[\w./-]*\w)\/?`/g,
      ),
    ]
      .filter(([, path = ""]) => !exists(path))
      .map(([, path]) => `${page}: ${path}`),
  );
  expect(missing).toEqual([]);
});

function leadsSomewhere(page: string, link: string): boolean {
  const [path = "", anchor] = link.split("#", 2);
  const target = path === "" ? page : normalize(join(dirname(page), path));
  if (!existsSync(join(root, target))) return false;
  return anchor === undefined || (target.endsWith(".md") && anchorsOf(target).has(anchor));
}

test("an output follows what prints it: a shell block, or a program that the page has started", () => {
  for (const page of pages) {
    const started = new Set<string>();
    let last = "";
    for (const { place, kind, language, name } of blocksOf(page)) {
      if (kind === "run" && language !== "sh") started.add(name);
      const follows = name === "" ? last === "run sh" : started.has(name);
      if (kind === "output") expect(follows, place).toBe(true);
      else if (kind === "check") expect([language, name], place).toEqual(["ts", ""]);
      else
        expect(language === "sh" ? name === "" : /^[a-z-]+\.(mjs|mts)$/.test(name), place).toBe(
          true,
        );
      last = `${kind} ${language}`;
    }
  }
});

test("every curl command of a page fails on an error response", () => {
  const commands = pages.flatMap((page) =>
    [...readFileSync(join(root, page), "utf8").matchAll(/^```sh.*\n([\s\S]*?)^```$/gm)]
      .flatMap(([, block = ""]) => block.match(/\bcurl .*/g) ?? [])
      .map((command) => `${page}: ${command}`),
  );
  expect(commands.length).toBeGreaterThan(10);
  expect(commands.filter((command) => !/ (--fail|-[a-zA-Z]*f)/.test(command))).toEqual([]);
});

test("the SDK's README has no relative link, because it is shipped without the other pages", () => {
  expect(linksOf("openapi/README.md").filter((link) => !/^(https?:|#)/.test(link))).toEqual([]);
});

test.each(["README.md", "docs/guides/jobs.md"])(
  "the files that %s tells the reader to run are the programs that it shows",
  (page) => {
    const files = readPage(page).match(/docs\/examples\/[\w.]+/g) ?? [];
    const programs = blocksOf(page).filter(({ kind, name }) => kind === "run" && name !== "");
    expect(files).not.toEqual([]);
    expect(files.map(readPage)).toEqual(programs.map(({ text }) => text));
  },
);
