// Property tests draw the same cases in every run, so that a failure repeats. `SEED` picks others.
import * as fc from "fast-check";
import { seed } from "./replay.ts";

// By default, an array or a string has at most 10 items, however large its `maxLength` is.
fc.configureGlobal({ seed, defaultSizeToMaxWhenMaxSpecified: true });
