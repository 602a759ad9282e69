// Property tests draw the same cases in every run, so that a failure repeats. `SEED` picks others.
import fc from "fast-check";
import { seed } from "./replay.ts";

fc.configureGlobal({ seed });
