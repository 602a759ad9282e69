import { useEffect, useRef, useState } from "preact/hooks";
import { signIn, token } from "./session.ts";

/** The token prompt. It replaces every view until the user enters a valid token. */
export function SignIn() {
  const [text, setText] = useState("");
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => field.current?.focus(), []);
  const submit = (event: Event) => {
    event.preventDefault();
    signIn(text);
  };
  return (
    <form class="sign-in" onSubmit={submit}>
      <h1>Authentication required</h1>
      {token !== null && (
        <p class="problem" role="alert">
          This token is invalid, expired or revoked.
        </p>
      )}
      <label class="field">
        Token
        <input
          type="password"
          autocomplete="off"
          required
          ref={field}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      <button type="submit" class="primary">
        Sign in
      </button>
      <p class="soft">This tab keeps the token until you close it.</p>
      <p class="soft">
        An administrator creates tokens. The first admin token is in the file <code>admin-token</code> in one node's data
        directory.
      </p>
    </form>
  );
}
