import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { Text } from "../design/text.tsx";
import { linkTo } from "../routing.ts";

/** A link to a key's page, even if its name ends with a slash. A proposal links to its key. */
export function KeyLink(props: { readonly name: string }) {
  const name = props.name.slice(props.name.startsWith(stagedRoot) ? stagedRoot.length : 0);
  return (
    <a class="key-link" href={linkTo("config", name, name.endsWith("/") ? { as: "key" } : {})}>
      <Text text={name} />
    </a>
  );
}
