import { useState } from "preact/hooks";
import { signIn, token } from "./session.ts";

/** The token prompt. It replaces every view until the user enters a valid token. */
export function SignIn() {
  const [text, setText] = useState("");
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
      <label>
        Token{" "}
        <input type="password" autocomplete="off" required value={text} onInput={(event) => setText(event.currentTarget.value)} />
      </label>
      <button type="submit">Sign in</button>
      <p class="soft">
        <code>keyhold token create NAME --role admin</code> creates a token. The first admin token is in the file{" "}
        <code>admin-token</code> in one node's data directory. This tab keeps the token until you close it.
      </p>
    </form>
  );
}
