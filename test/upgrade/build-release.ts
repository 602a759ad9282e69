// Builds the last release once, so that no test spends its timeout on that.
import { builtRelease } from "./releases.ts";

builtRelease();
