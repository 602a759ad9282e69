import { useLayoutEffect } from "preact/hooks";

let editedForms = 0;

/** While `isEdited`, the console asks before it leaves the view, and the browser asks before it leaves the page. */
export function useUnsaved(isEdited: boolean): void {
  useLayoutEffect(() => {
    if (!isEdited) return;
    editedForms++;
    return () => void editedForms--;
  }, [isEdited]);
}

export function hasUnsavedEdits(): boolean {
  return editedForms > 0;
}

addEventListener("beforeunload", (event) => {
  if (hasUnsavedEdits()) event.preventDefault();
});
