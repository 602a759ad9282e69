/** Opens a node's pages in the Chromium on the PATH, and records errors and policy violations. */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";
import { type Browser, chromium, type Locator, type Page } from "playwright-core";

const folders = (process.env["PATH"] ?? "").split(delimiter);
/** The full browser also renders its own toolbar for each page, even when it is headless. */
const executablePath = ["chromium-headless-shell", "chromium"]
  .flatMap((name) => folders.map((folder) => join(folder, name)))
  .find((path) => existsSync(path));

const require = createRequire(import.meta.url);
const axeSource = readFileSync(require.resolve("axe-core/axe.min.js"), "utf8");

/** Always true in CI, where `.ci/packages` installs it. */
export const hasBrowser = process.env["CI"] === "true" || executablePath !== undefined;

/** Starts Chromium with its background networking disabled. */
export function startBrowser(): Promise<Browser> {
  if (executablePath === undefined) throw new Error("chromium is not on the path");
  const quiet = [
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run",
  ];
  return chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic", ...quiet] });
}

/** A page and its problems: errors, CSP violations, and requests to other hosts. */
export type Watched = { readonly page: Page; readonly problems: readonly string[] };

export async function openPage(
  browser: Browser,
  url: string,
  look: { readonly colorScheme?: "light" | "dark"; readonly width?: number } = {},
): Promise<Watched> {
  const { colorScheme = "light", width = 1280 } = look;
  // The page's CSP stays enforced, and axe is injected from outside it.
  const context = await browser.newContext({ colorScheme, viewport: { width, height: 900 } });
  const page = await context.newPage();
  const problems: string[] = [];
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("console", (message) => {
    if (/Content Security Policy/i.test(message.text())) problems.push(message.text());
  });
  page.on("request", (request) => {
    if (new URL(request.url()).host !== new URL(url).host) problems.push(`asked ${request.url()}`);
  });
  await page.goto(url);
  return { page, problems };
}

/**
 * Replaces the text of a field with the keyboard. `fill` sets the browser's selection instead, which
 * the code editor resets if it redraws before it has noticed. The old text would then stay.
 */
export async function retype(field: Locator, text: string): Promise<void> {
  await field.press("ControlOrMeta+a");
  await field.page().keyboard.insertText(text);
}

/**
 * Returns axe's violations, by rule and element. Animations are frozen at their start, so that the
 * result does not depend on timing. By default, all rules run.
 */
export async function findings(page: Page, rules?: readonly string[]): Promise<readonly string[]> {
  if (!(await page.evaluate("'axe' in window"))) await page.evaluate(`${axeSource};undefined`);
  await page.evaluate(holdAnimations);
  const options = JSON.stringify({ resultTypes: ["violations"], runOnly: rules });
  const found: unknown = await page.evaluate(
    `axe.run(${options}).then(({ violations }) => violations.flatMap(({ id, nodes }) => nodes.map(({ html, any }) => [id, html.slice(0, 120), any[0]?.message].join(' '))))`,
  );
  return found as readonly string[];
}

/** Rewinds and pauses every animation, including finished ones. */
const holdAnimations = `{
  const animated = [...document.querySelectorAll("*")].filter((element) => getComputedStyle(element).animationName !== "none");
  for (const element of animated) element.style.animationName = "none";
  document.getAnimations();
  for (const element of animated) element.style.animationName = "";
  for (const animation of document.getAnimations()) animation.pause();
}`;
