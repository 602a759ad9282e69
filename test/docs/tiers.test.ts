/** Checks that the pages and the CLI's help agree on what is core and what is optional. */
import { expect, test } from "vitest";
import { subcommands } from "../../src/tools/cli/subcommands.ts";
import { readPage } from "./pages.ts";

/** The first column of the table under a tier's heading, without links. */
function featuresOf(page: string, tier: string): readonly string[] {
  const section = readPage(page)
    .split(/^#+ /m)
    .find((text) => text.startsWith(`${tier}\n`));
  return [...(section ?? "").matchAll(/^\| \[?([\w -]*\w)/gm)].slice(1).map(([, name]) => name);
}

test.each(["Core", "Optional"])("every page lists the same features as %s", (tier) => {
  const features = featuresOf("docs/README.md", tier);
  expect(features).not.toEqual([]);
  // The README links to the optional features instead of repeating them.
  expect(featuresOf("README.md", `${tier} features`)).toEqual(tier === "Core" ? features : []);

  const inTable = new RegExp(`(?<=^\\| )[^|]+(?= \\| ${tier} \\|)`, "gm");
  expect(readPage("docs/internals/architecture.md").match(inTable)).toEqual(features);

  // Some features have no part in the SDK.
  const inSdk = featuresOf("openapi/README.md", tier);
  expect(inSdk).not.toEqual([]);
  expect(features.filter((name) => inSdk.includes(name))).toEqual(inSdk);
});

test("the help lists the core, and then the optional commands", () => {
  const tiers = subcommands.map(({ group }) => group.split(":")[0]);
  const runs = tiers.filter((tier, at) => tier !== tiers[at - 1]);
  expect(runs).toEqual(["Core", "Optional"]);
});
