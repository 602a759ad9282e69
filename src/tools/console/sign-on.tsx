/** Single sign-on. It is loaded only on a cluster that has it, because of its library's size. */
import { signal } from "@preact/signals";
import { useEffect, useState } from "preact/hooks";
import type { Result } from "../../core/base/result.ts";
import {
  type Attempt,
  beginSignOn,
  finishSignOn,
  isRenewalDue,
  type Login,
  reasonIn,
  renewLogin,
  revokeLogin,
  type Send,
  throughNode,
} from "../../node/security/jwt/sign-on.ts";
import type { SignOnSettings } from "../../node/security/jwt/sign-on-settings.ts";
import { base, request } from "./cluster.ts";
import { Problem } from "./parts.tsx";
import { loginName, signIn, signOut, token } from "./session.ts";

const attemptName = "keyhold-attempt";
/** Set from a sign-out until the next sign-in, so that the provider's session is not reused. */
const signedOutName = "keyhold-signed-out";
/** Starts the state of an attempt in a popup. */
const popupPrefix = "popup.";
/** A popup has no `opener`, because of the page's Cross-Origin-Opener-Policy. */
const popups = new BroadcastChannel("keyhold-sign-on");
const retryMs = 5_000;

const problem = signal<string | undefined>(undefined);

/** The Content-Security-Policy allows connections only to the node, which calls the provider. */
function through(endpoint: "token" | "revocation"): Send {
  // A revocation must outlive the page, which reloads.
  const keepalive = endpoint === "revocation";
  return throughNode(endpoint, (path, init) => fetch(base + path, { ...init, keepalive }));
}

/** The subject and the groups that arrived, if the token is valid but has no principal. */
function useDenial(): string | undefined {
  const sent = token.value;
  const [denial, setDenial] = useState<{ readonly sent: string; readonly detail: string }>();
  useEffect(() => {
    if (sent === null) return;
    void request("/v1/identity/self")
      .then((response) => response.json())
      .then(({ groups, detail }) => groups && setDenial({ sent, detail }))
      .catch(() => undefined);
  }, [sent]);
  return denial?.sent === sent ? denial?.detail : undefined;
}

/** With `keepsPage`, the provider opens in a popup, so that unsaved edits stay. */
export function SignOnButton({ keepsPage }: { readonly keepsPage: boolean }) {
  const denial = useDenial();
  return (
    <>
      <Problem text={problem.value ?? denial} />
      <button
        type="button"
        class="primary sign-on"
        onClick={() => void begin(keepsPage).catch((error: Error) => report(error.message))}
      >
        Continue with single sign-on
      </button>
    </>
  );
}

function report(reason: string): void {
  problem.value = `Single sign-on failed: ${reason.replace(/\.$/, "")}.`;
}

async function begin(inPopup: boolean): Promise<void> {
  problem.value = undefined;
  if (!isSecureContext) return report("the console must be opened over https");
  const response = await fetch(`${base}/sign-on`, { signal: AbortSignal.timeout(25_000) });
  if (!response.ok) return report(await reasonIn(response));
  const { attempt, url } = await beginSignOn((await response.json()) as SignOnSettings, {
    redirectUri: `${base}/ui`,
    statePrefix: inPopup ? popupPrefix : "",
    mustAuthenticate: localStorage.getItem(signedOutName) !== null,
  });
  if (!inPopup) {
    sessionStorage.setItem(attemptName, JSON.stringify({ attempt, hash: location.hash }));
    return location.assign(url);
  }

  if (open(url, "_blank", "popup,width=520,height=680") === null)
    return report("the browser blocked its window; allow popups for this site");
  popups.onmessage = async ({ data }: MessageEvent<string>) => {
    const query = new URLSearchParams(data);
    // Another tab may have opened that popup.
    if (query.get("state") !== attempt.state) return;
    popups.onmessage = null;
    accept(await finishSignOn(attempt, query, through("token")));
  };
}

/**
 * Handles the provider's redirect, if this page is one, and keeps the token renewed. Resolves with
 * false if the page is a popup, which has then done its job.
 */
export async function resume(): Promise<boolean> {
  const query = new URLSearchParams(location.search);
  if (query.get("state")?.startsWith(popupPrefix)) {
    popups.postMessage(location.search);
    close();
    return false;
  }
  if (query.has("state")) {
    const begun = stored<{ readonly attempt: Attempt; readonly hash: string }>(attemptName);
    sessionStorage.removeItem(attemptName);
    // The code must stay out of the browser's history, and the view is the one that was asked for.
    history.replaceState(null, "", location.pathname + (begun?.hash ?? ""));
    dispatchEvent(new HashChangeEvent("hashchange"));
    if (begun === null) report("this tab did not start it");
    else accept(await finishSignOn(begun.attempt, query, through("token")));
  }
  return true;
}

function accept(login: Result<Login, string>): void {
  if (!login.ok) {
    report(login.error);
    return;
  }
  localStorage.removeItem(signedOutName);
  use(login.value);
}

function use(login: Login): void {
  sessionStorage.setItem(loginName, JSON.stringify(login));
  if (login.idToken !== token.value) signIn(login.idToken);
}

function stored<Value>(name: string): Value | null {
  return JSON.parse(sessionStorage.getItem(name) ?? "null");
}

/** It polls the clock, because a long timer is late after the computer has slept. */
async function keepRenewed(): Promise<void> {
  let delayMs = 1_000;
  const login = stored<Login>(loginName);
  if (login !== null && isRenewalDue(login)) {
    const next = await renewLogin(login, through("token"));
    if (!next.ok) delayMs = retryMs;
    // The user may have signed out, or in again, meanwhile.
    else if (stored<Login>(loginName)?.idToken === login.idToken) use(next.value);
  }
  setTimeout(keepRenewed, delayMs);
}
void keepRenewed();

/** Signs out, and revokes the refresh token. A silent provider delays that by 3 seconds at most. */
export function endLogin(): Promise<void> {
  const login = stored<Login>(loginName);
  localStorage.setItem(signedOutName, "true");
  const revoked = login && revokeLogin(login, through("revocation"));
  return signOut(Promise.race([revoked, new Promise((resolve) => setTimeout(resolve, 3_000))]));
}
