import { nameOf } from "../../../core/machine/caller.ts";
import { Text } from "./text.tsx";

/** An author under their name. Names are not unique, so the tooltip has the principal too. */
export function Person({ author }: { readonly author: string }) {
  const name = nameOf(author);
  return (
    <span title={name === author ? undefined : author}>
      <Text text={name} />
    </span>
  );
}
