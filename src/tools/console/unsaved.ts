/** What the user would lose by leaving, and the question that comes before any such loss. */
import { computed, signal } from "@preact/signals";
import { useLayoutEffect } from "preact/hooks";

/** The texts of the dialog that asks. */
export type Loss = {
  readonly title: string;
  readonly text: string;
  readonly action: string;
  readonly dismissal: string;
};

const edits: Loss = {
  title: "Discard your edits?",
  text: "You have edits that are not saved.",
  action: "Discard",
  dismissal: "Keep editing",
};

const inView = signal<readonly { readonly loss: Loss }[]>([]);
const requests = signal(0);
/** Whether there are changes in the draft, which outlives a view. */
export const hasDraft = signal(false);
export const hasEdits = computed(() => inView.value.length > 0);
/** Whether the view has edits, or a request whose outcome it must still show. */
export const isViewInUse = computed(() => hasEdits.value || requests.value > 0);

type Question = Loss & { readonly onYes: () => void; readonly onNo: () => void };
export const question = signal<Question | undefined>(undefined);

/**
 * While `isEdited`, the console asks before it leaves the view, and the browser asks before it
 * leaves the page.
 */
export function useUnsaved(isEdited: boolean, loss: Loss = edits): void {
  useLayoutEffect(() => {
    if (!isEdited) return;
    const own = { loss };
    inView.value = [...inView.peek(), own];
    return () => {
      inView.value = inView.peek().filter((other) => other !== own);
    };
  }, [isEdited]);
}

/** Runs `discard`, but if `isEdited` only after the user has agreed. */
export function confirmDiscard(isEdited: boolean, discard: () => void, loss: Loss = edits): void {
  if (isEdited) question.value = { ...loss, onYes: discard, onNo: () => {} };
  else discard();
}

/** Keeps the user in the view until `request` has settled, so that its outcome can be shown. */
export async function holdView(request: Promise<unknown>): Promise<void> {
  requests.value = requests.peek() + 1;
  try {
    await request;
  } finally {
    requests.value = requests.peek() - 1;
  }
}

/** Calls `leave` or `stay`, after a question if the view has edits. */
export function askToLeaveView(leave: () => void, stay: () => void): void {
  const loss = inView.peek()[0]?.loss;
  question.value = undefined;
  if (requests.peek() > 0) stay();
  else if (loss === undefined) leave();
  else question.value = { ...loss, onYes: leave, onNo: stay };
}

let hasAgreed = false;

/**
 * Asks before `end`, which must reload the page. The browser's own question would come too late,
 * when `end` has already done its work.
 */
export function askToEndPage(end: () => void): void {
  const agree = () => {
    hasAgreed = true;
    end();
  };
  confirmDiscard(isViewInUse.peek() || hasDraft.peek(), agree, inView.peek()[0]?.loss);
}

addEventListener("beforeunload", (event) => {
  if (!hasAgreed && (isViewInUse.peek() || hasDraft.peek())) event.preventDefault();
});
