import { signal } from "@preact/signals";
import { useEffect, useRef, useState } from "preact/hooks";
import { base } from "./cluster.ts";
import { refreshSelf } from "./design/permitted.tsx";
import { Confirm, Problem } from "./parts.tsx";
import { hasLogin, loginName, needsSignIn, signIn, signOut, token } from "./session.ts";
import { askToEndPage } from "./unsaved.ts";

const rejected = "This token is invalid, expired or revoked.";
const loginRejected =
  "Your sign-on has expired, or none of your groups has access to this cluster.";

const loadSignOn = () => import("./sign-on.tsx");
/** The code for single sign-on, once the node has said that it offers that. */
const signOn = signal<Awaited<ReturnType<typeof loadSignOn>> | undefined>(undefined);

/** Continues single sign-on, if this tab uses it. Resolves with whether to show the console. */
export async function resumeSignOn(): Promise<boolean> {
  if (!hasLogin() && !new URLSearchParams(location.search).has("state")) return true;
  return loadSignOn().then(
    ({ resume }) => resume(),
    () => true,
  );
}

/** Signs out, whichever way the user signed in. */
export function endSession(): void {
  askToEndPage(() => {
    if (!hasLogin()) return void signOut();
    void loadSignOn().then(
      ({ endLogin }) => endLogin(),
      () => signOut(),
    );
  });
}

/** A pasted token ends single sign-on, whose next renewal would replace it. */
function signInWithToken(text: string): void {
  sessionStorage.removeItem(loginName);
  signIn(text);
}

async function offerSignOn(): Promise<void> {
  const { status } = await fetch(`${base}/sign-on`);
  // With 503 the provider is down, and the button reports that.
  if (status === 200 || status === 503) signOn.value = await loadSignOn();
}

/** The first screen of a user without a valid token. */
export function SignIn() {
  const [text, setText] = useState("");
  return (
    <form
      class="sign-in"
      onSubmit={(event) => {
        event.preventDefault();
        signInWithToken(text);
      }}
    >
      <h1>Authentication required</h1>
      <Problem text={token.value === null ? undefined : hasLogin() ? loginRejected : rejected} />
      <Credentials text={text} onInput={setText} keepsPage={false} />
      <button type="submit" class={signOn.value ? "" : "primary"}>
        Sign in
      </button>
      <p class="soft">This tab keeps the token until you close it.</p>
      <p class="soft">
        An administrator creates tokens. The first admin token is in the file{" "}
        <code>admin-token</code> in one node's data directory.
      </p>
    </form>
  );
}

/** Asks for a new token above the view, which stays as it is with its edits. */
export function SignInAgain() {
  const [isDismissed, setDismissed] = useState(false);
  const [text, setText] = useState("");
  const [problem, setProblem] = useState<string>();
  const needed = needsSignIn.value;
  useEffect(() => {
    if (needed) setDismissed(false);
  }, [needed]);
  if (!needed) return null;
  const submit = async () => {
    signInWithToken(text);
    setText("");
    await refreshSelf();
    setProblem(needsSignIn.value ? rejected : undefined);
  };
  return (
    <>
      <p class="problem" role="alert">
        You are signed out.{" "}
        <button type="button" onClick={() => setDismissed(false)}>
          Sign in again
        </button>
      </p>
      {!isDismissed && (
        <Confirm
          title="Sign in again"
          action="Sign in"
          dismissal="Not now"
          tone="primary"
          onConfirm={submit}
          onCancel={() => setDismissed(true)}
        >
          <p>
            {hasLogin() ? loginRejected : "Your token has expired or was revoked."} Your unsaved
            edits are kept.
          </p>
          <Credentials text={text} onInput={setText} keepsPage />
          <Problem text={problem} />
        </Confirm>
      )}
    </>
  );
}

/** The ways to sign in, for both prompts. */
function Credentials(props: {
  readonly text: string;
  readonly onInput: (text: string) => void;
  readonly keepsPage: boolean;
}) {
  const SignOnButton = signOn.value?.SignOnButton;
  useEffect(() => void offerSignOn().catch(() => undefined), []);
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => field.current?.focus(), []);
  return (
    <>
      {SignOnButton && <SignOnButton keepsPage={props.keepsPage} />}
      <label class="field">
        Token
        <input
          type="password"
          autocomplete="off"
          required
          pattern="\s*[!-~]+\s*"
          title="A token has only ASCII characters, and no spaces."
          ref={field}
          value={props.text}
          onInput={(event) => props.onInput(event.currentTarget.value)}
        />
      </label>
    </>
  );
}
