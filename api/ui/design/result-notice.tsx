import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";

/**
 * Reports the result of an action, and takes the focus whenever `result` changes. The action's button may be gone by then,
 * or be far down the page.
 */
export function ResultNotice(props: { readonly result: object; readonly children: ComponentChildren }) {
  const notice = useRef<HTMLParagraphElement>(null);
  useEffect(() => notice.current?.focus(), [props.result]);
  return (
    <p class="notice" role="status" tabIndex={-1} ref={notice}>
      {props.children}
    </p>
  );
}
