import { membersOf } from "../../raft/index.ts";
import type { Membership } from "../../raft/types.ts";

/** The list is sent in a header, and nginx allows 4 KiB for all headers of a response. */
const charactersMax = 2_048;

const known = new WeakMap<Membership, string>();

/** See `Position.memberUrls`. */
export function memberUrlsOf(membership: Membership): string {
  let text = known.get(membership);
  if (text !== undefined) return text;
  text = "";
  for (const id of membersOf(membership)) {
    const url = membership.addresses[id]?.apiUrl;
    if (url && !text.split(" ").includes(url) && text.length + url.length < charactersMax)
      text += text === "" ? url : ` ${url}`;
  }
  known.set(membership, text);
  return text;
}
