import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { timeUnits } from "../../../core/base/units.ts";
import { type Unsettled, withRepetitions } from "../repetitions.ts";
import { holdView } from "../unsaved.ts";
import { moment } from "../words.ts";

export function Badge(props: {
  readonly tone?: "good" | "warn" | "bad";
  readonly children: ComponentChildren;
}) {
  return <span class={`badge ${props.tone ?? ""}`}>{props.children}</span>;
}

export function Loading() {
  return (
    <p class="soft note" role="status">
      Loading ...
    </p>
  );
}

const relative = new Intl.RelativeTimeFormat("en");
const units = ["day", "hour", "minute"] as const;

/** `5 minutes ago`, as of the last render, with the exact time as a tooltip. */
export function Ago({ time }: { readonly time: string }) {
  const ageMs = Date.now() - Date.parse(time);
  const unit = units.find((name) => ageMs >= timeUnits[name]);
  return (
    <time dateTime={time} title={moment(time)}>
      {unit === undefined
        ? "just now"
        : relative.format(-Math.floor(ageMs / timeUnits[unit]), unit)}
    </time>
  );
}

/**
 * Returns whether a task is running, a function that starts one unless another is still running, and
 * whether a write of an earlier one got no answer. The user cannot leave the view during a task.
 */
export function useBusy(): readonly [boolean, (task: () => unknown) => void, boolean] {
  const [unsettled] = useState<Unsettled>(() => new Map());
  const [isBusy, setBusy] = useState(false);
  // Two submits can arrive before the next render.
  const isRunning = useRef(false);
  const run = async (task: () => unknown) => {
    if (isRunning.current) return;
    const request = withRepetitions(unsettled, task);
    if (!(request instanceof Promise)) return;
    isRunning.current = true;
    setBusy(true);
    try {
      await holdView(request);
    } finally {
      isRunning.current = false;
      setBusy(false);
    }
  };
  return [isBusy, (task) => void run(task), !isBusy && unsettled.size > 0];
}

/** Stays in a form until the outcome is known, whatever its later attempts report. */
export function Unanswered({ isShown }: { readonly isShown: boolean }) {
  return isShown ? (
    <p class="notice caution">
      An attempt got no answer, and may have been applied. To find out, send the same change again
      from this form. It is applied only once.
    </p>
  ) : null;
}

/**
 * Goes beside a form's buttons. Give the submit button `aria-disabled`, because a disabled button
 * loses the focus.
 */
export function Busy({ isBusy }: { readonly isBusy: boolean }) {
  return (
    <span class="soft busy" aria-live="polite">
      {isBusy && "Waiting for the cluster ..."}
    </span>
  );
}

/**
 * Reports the result of an action, and takes the focus whenever `result` changes. The action's
 * button may be gone by then, or be far down the page.
 */
export function ResultNotice(props: {
  readonly result: object;
  readonly children: ComponentChildren;
}) {
  const notice = useRef<HTMLParagraphElement>(null);
  useEffect(() => notice.current?.focus(), [props.result]);
  return (
    <p class="notice" role="status" tabIndex={-1} ref={notice}>
      {props.children}
    </p>
  );
}
