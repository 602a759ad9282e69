import * as fc from "fast-check";

// Any counterexample catches a mutant, and the smallest one can take minutes to find.
fc.configureGlobal({ ...fc.readConfigureGlobal(), endOnFailure: true });

// The process outlives a mutant, which must not be active while the next run loads modules.
if (globalThis.__stryker__) globalThis.__stryker__.activeMutant = undefined;
