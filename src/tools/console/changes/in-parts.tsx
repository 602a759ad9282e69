import { useRef, useState } from "preact/hooks";
import { count, counted } from "../words.ts";

/** The progress of a change that takes several revisions. Give `stop` to its dialog. */
export function useParts() {
  const [done, setDone] = useState<number>();
  const run = useRef({ done: 0, isStopping: false });
  return {
    /** Returns the options for the SDK's call. */
    start() {
      const own = { done: 0, isStopping: false };
      const stopped = new AbortController();
      run.current = own;
      setDone(undefined);
      const onProgress = (keys: number) => {
        own.done = keys;
        setDone(keys);
        // Only between two parts is it known how far the change got.
        if (own.isStopping) stopped.abort();
      };
      return { signal: stopped.signal, onProgress };
    },
    stop() {
      run.current.isStopping = true;
    },
    /** Says how far the change got, after the SDK's call has failed with `error`. */
    failure: (error: { readonly code: string }, text: string): string =>
      stoppedText(run.current.done, error.code === "aborted" ? undefined : text),
    notice: (total: number) => (
      <>
        <p class="notice caution">
          This is too large for one step, so it runs in parts and is not atomic: clients see the
          states in between. You can stop it after any part. To resume, do the same again.
        </p>
        <p class="soft" role="status">
          {done !== undefined && `${count(done)} of ${counted(total, "key")} done`}
        </p>
      </>
    ),
  };
}

/** Describes work in parts that has ended early: by a `failure`, or else by the user's choice. */
export function stoppedText(done: number, failure: string | undefined): string {
  if (failure === undefined)
    return done === 0 ? "Stopped. Nothing was written." : `Stopped after ${counted(done, "key")}.`;
  return done === 0
    ? failure
    : `${counted(done, "key")} went through. The next part failed. ${failure}`;
}
