/**
 * This file tells a user who waits for an answer why there is none yet. The SDK goes on by itself meanwhile.
 */
import type { CallSetback, ClientHooks } from "../../../openapi/client/index.ts";
import { say } from "./messages.ts";

/** From here on a person wonders. */
const silenceMsMax = 1_500;
/** Between two lines about lost watches. */
const watchLineMsMin = 60_000;

/** Hooks that say so on stderr: once in a call that takes long because nodes do not answer, and now and then while a watch has no node. */
export function patience(): ClientHooks {
  let [saidAtMs, isSaid] = [Number.NEGATIVE_INFINITY, false];
  let last: CallSetback | undefined;
  let beganMs = 0;
  const sayOnce = () => {
    if (last === undefined || isSaid || performance.now() - beganMs < silenceMsMax) return;
    isSaid = true;
    say(`Still waiting for a response: ${last.detail.replace(/\.$/, "")}. Retrying; press Ctrl-C to cancel.`);
  };
  return {
    call: () => {
      beganMs = performance.now();
      last = undefined;
      const timer = setTimeout(sayOnce, silenceMsMax + 1).unref();
      return () => clearTimeout(timer);
    },
    setback: (setback) => {
      if (setback.operation !== "watch") {
        last = setback;
        return sayOnce();
      }
      if (performance.now() - saidAtMs < watchLineMsMin) return;
      saidAtMs = performance.now();
      say(`The watch lost its connection to ${setback.endpoint} (${setback.detail}). It will resume when a node is reachable.`);
    },
  };
}
