import type { ChangeRecord } from "../../../../openapi/client/index.ts";

const namedMax = 4;

/** Who can decide a waiting request whose keys may belong to several teams. */
export function decidersOf({ state, complete, keys, size }: ChangeRecord): string | undefined {
  if (state !== "pending" || !complete) return undefined;
  const { length } = commonFolder(keys);
  const folders = [
    ...new Set(keys.map((key) => key.slice(0, key.indexOf("/", length) + 1 || length))),
  ];
  const hidden = size - keys.length;
  if (folders.length < 2 && hidden <= 0) return undefined;
  const parts = [
    ...folders.slice(0, namedMax).map((folder) => `in ${folder || "the top folder"}`),
    ...(folders.length > namedMax ? ["in other folders"] : []),
    ...(hidden > 0 ? [`${hidden} that you may not see`] : []),
  ];
  return `This request has keys ${new Intl.ListFormat("en").format(parts)}. Only a principal who may review all of them, such as an administrator, can decide it. Its proposer can split it into one request for each team.`;
}

/** The deepest folder that holds all of the keys. */
export function commonFolder([first = "", ...others]: readonly string[]): string {
  const folders = first.split("/").slice(0, -1);
  const prefixes = folders.map((_, last) => `${folders.slice(0, last + 1).join("/")}/`);
  return prefixes.findLast((prefix) => others.every((key) => key.startsWith(prefix))) ?? "";
}
