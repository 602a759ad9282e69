import type { ComponentChildren } from "preact";
import { Text } from "../design/text.tsx";
import { linkTo } from "../routing.ts";
import { hasEdits } from "../unsaved.ts";
import type { Outcome } from "./changes.ts";

/** Shows an outcome, or with undefined removes it. With `path`, it first goes to that key or folder. */
export type OnOutcome = (outcome: Outcome | undefined, path?: string) => void;

/** `children` say what was not done. */
export function OutcomeNotice(props: {
  readonly outcome: Outcome | undefined;
  readonly children?: ComponentChildren;
}) {
  const { outcome, children } = props;
  const openEdit = hasEdits.value && " The edit that is still open is not included.";
  return (
    <div role="status">
      {outcome === "saved" && <p class="notice">Saved.{openEdit}</p>}
      {typeof outcome === "object" && (
        <p class="notice">
          <Text text={outcome.text} />
          {openEdit}
        </p>
      )}
      {(outcome === "proposed" || outcome === "mixed") && (
        <p class="notice">
          {outcome === "mixed"
            ? "Some changes were saved. The others wait until"
            : "Proposed. Nothing changes until"}{" "}
          another principal approves. <a href={linkTo("review")}>See pending changes</a>
          {openEdit}
        </p>
      )}
      {children}
    </div>
  );
}
