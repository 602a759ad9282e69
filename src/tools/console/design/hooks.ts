import { useEffect, useState } from "preact/hooks";
import { fallBehind, pause } from "../cluster.ts";
import { throttled } from "../countdown.tsx";

/**
 * Fetches once for each `subject`. Returns undefined until the response for the current subject has
 * arrived.
 */
export function useResponse<Value>(read: () => Promise<Value>, subject: string): Value | undefined {
  const [response, setResponse] = useState<{ readonly subject: string; readonly value: Value }>();
  useEffect(() => {
    let isWanted = true;
    void read().then((value) => isWanted && setResponse({ subject, value }));
    return () => {
      isWanted = false;
    };
  }, [subject]);
  return response?.subject === subject ? response.value : undefined;
}

/**
 * Lists and then watches. It resolves with the reason if it cannot continue, and without one if it
 * only has to list again.
 */
type Follow<State> = (
  show: (state: State) => void,
  signal: AbortSignal,
) => Promise<string | undefined>;
type Followed<State> = {
  readonly subject: string;
  readonly state?: State;
  readonly problem?: string;
};

const relistMs = 250;
const retryMs = 5_000;

/**
 * Runs `follow` until `subject` changes, and again after a failure. A busy watch causes at most five
 * renders a second.
 */
export function useFollowed<State>(follow: Follow<State>, subject: string): Followed<State> {
  const [followed, setFollowed] = useState<Followed<State>>({ subject });
  useEffect(() => {
    const ended = new AbortController();
    const { signal } = ended;
    let latest: Followed<State> = { subject };
    const render = throttled(() => !signal.aborted && setFollowed(latest));
    let caughtUp = () => {};
    const publish = (next: Followed<State>) => {
      caughtUp();
      latest = next;
      render();
    };
    void (async () => {
      while (!signal.aborted) {
        const problem = await follow((state) => publish({ subject, state }), signal);
        caughtUp();
        if (signal.aborted) return;
        if (problem === undefined) caughtUp = fallBehind();
        else publish({ ...latest, problem });
        await pause(problem === undefined ? relistMs : retryMs);
      }
      caughtUp();
    })();
    return () => ended.abort();
  }, [subject]);
  return followed.subject === subject ? followed : { subject };
}
