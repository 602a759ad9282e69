import type { Locator, Page } from "playwright-core";

const disabled = ':is(:disabled, [aria-disabled="true"])';

/** The elements that ignore each key. Enter in a field does nothing while its form cannot submit. */
const ignoring = {
  Space: disabled,
  Enter: `${disabled}, form:has([type="submit"]${disabled}) input`,
  "Control+Enter": `${disabled}, form:has([type="submit"]${disabled}) *`,
};

/**
 * Presses a key on a control, or on a page's focused element, once the key can have its effect.
 * Unlike `click`, Playwright's own `press` does not wait for a control to be enabled, so the key is
 * lost if the console is still loading or writing.
 */
export function press(target: Locator | Page, key: keyof typeof ignoring): Promise<void> {
  // The host of a shadow root matches too, and comes before the element inside it.
  const control = "keyboard" in target ? target.locator(":focus").last() : target;
  return control.and(control.page().locator(`:not(${ignoring[key]})`)).press(key);
}
