/**
 * This file opens the pages of a node in the Chromium on the path, and notes whatever a strict reader would object to.
 */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import axe from "axe-core";
import { type Browser, chromium, type Page } from "playwright-core";

const executablePath = (process.env["PATH"] ?? "")
  .split(delimiter)
  .map((folder) => join(folder, "chromium"))
  .find((path) => existsSync(path));

/** Missing only outside of CI, where `.ci/packages` installs it. */
export const hasBrowser = process.env["CI"] === "true" || executablePath !== undefined;

/** Starts it; it asks nothing of the network by itself. */
export function startBrowser(): Promise<Browser> {
  if (executablePath === undefined) throw new Error("chromium is not on the path");
  const quiet = ["--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-first-run"];
  return chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic", ...quiet] });
}

/** A page, and what it should not have done: errors, breaches of the policy, requests to others than its node. */
export type Watched = { readonly page: Page; readonly objections: readonly string[] };

/** Opens `url`. */
export async function openPage(
  browser: Browser,
  url: string,
  look: { readonly colorScheme?: "light" | "dark"; readonly width?: number } = {},
): Promise<Watched> {
  const { colorScheme = "light", width = 1280 } = look;
  // The policy of the page holds; axe is put in from outside of it.
  const context = await browser.newContext({ colorScheme, viewport: { width, height: 900 } });
  const page = await context.newPage();
  const objections: string[] = [];
  page.on("pageerror", (error) => objections.push(error.message));
  page.on("console", (message) => {
    if (/Content Security Policy/i.test(message.text())) objections.push(message.text());
  });
  page.on("request", (request) => {
    if (new URL(request.url()).host !== new URL(url).host) objections.push(`asked ${request.url()}`);
  });
  await page.goto(url);
  return { page, objections };
}

/** What axe finds wrong with the page: rule and element. Animations are held at their beginning, so that it does not matter when it looks. */
export async function findings(page: Page): Promise<readonly string[]> {
  if (!(await page.evaluate("'axe' in window"))) await page.evaluate(axe.source);
  await page.evaluate(holdAnimations);
  const found: unknown = await page.evaluate(
    "axe.run({ resultTypes: ['violations'] }).then(({ violations }) => violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => id + ' ' + html.slice(0, 120))))",
  );
  return found as readonly string[];
}

/** Begins the animation of every element anew, also one that has ended, and stops it there. */
const holdAnimations = `{
  const animated = [...document.querySelectorAll("*")].filter((element) => getComputedStyle(element).animationName !== "none");
  for (const element of animated) element.style.animationName = "none";
  document.getAnimations();
  for (const element of animated) element.style.animationName = "";
  for (const animation of document.getAnimations()) animation.pause();
}`;
