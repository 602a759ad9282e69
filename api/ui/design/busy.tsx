import { useRef, useState } from "preact/hooks";

/** Returns whether a task is running, and a function that starts one unless another is still running. */
export function useBusy(): readonly [boolean, (task: () => unknown) => void] {
  const [isBusy, setBusy] = useState(false);
  // Two submits can arrive before the next render.
  const isRunning = useRef(false);
  const run = async (task: () => unknown) => {
    if (isRunning.current) return;
    isRunning.current = true;
    setBusy(true);
    try {
      await task();
    } finally {
      isRunning.current = false;
      setBusy(false);
    }
  };
  return [isBusy, (task) => void run(task)];
}

/** Goes beside a form's buttons. Give the submit button `aria-disabled`, because a disabled button loses the focus. */
export function Busy({ isBusy }: { readonly isBusy: boolean }) {
  return (
    <span class="soft busy" aria-live="polite">
      {isBusy && "Waiting for the cluster ..."}
    </span>
  );
}
