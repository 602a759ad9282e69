/**
 * Authentication state. The token is kept in session storage and not in a cookie, so it lasts as
 * long as the tab and no other site can use it.
 */
import { signal } from "@preact/signals";

const name = "keyhold-token";
/** Where sign-on.tsx keeps what it needs to renew the token. */
export const loginName = "keyhold-login";

/** The user's token. Null before sign-in, or if authentication is disabled. */
export const token = signal(sessionStorage.getItem(name));
/** Whether the node has rejected the token, or requires one. The page sends nothing meanwhile. */
export const needsSignIn = signal(false);

/** Headers for requests that bypass the SDK. */
export function authorization(): Readonly<Record<string, string>> {
  return token.value === null ? {} : { authorization: `Bearer ${token.value}` };
}

/** Signs in with the token `text`. It replaces an earlier token in place, so edits are kept. */
export function signIn(text: string): void {
  sessionStorage.setItem(name, text.trim());
  // A client that was created without a token cannot be given one.
  if (token.value === null) location.reload();
  else {
    token.value = text.trim();
    needsSignIn.value = false;
  }
}

/** Whether the token comes from single sign-on. */
export function hasLogin(): boolean {
  return sessionStorage.getItem(loginName) !== null;
}

/** Forgets the token at once, and reloads the page when `ending` has settled. */
export async function signOut(ending?: Promise<unknown>): Promise<void> {
  sessionStorage.removeItem(name);
  sessionStorage.removeItem(loginName);
  await ending;
  location.reload();
}
