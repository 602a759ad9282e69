// Builds each earlier release once, so that no test spends its timeout on that.
import { builtRelease, releases } from "./releases.ts";

for (const commit of releases) builtRelease(commit);
