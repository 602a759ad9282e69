// Any counterexample catches a mutant, and the smallest one can take minutes to find.
import fc from "fast-check";

fc.configureGlobal({ ...fc.readConfigureGlobal(), endOnFailure: true });
