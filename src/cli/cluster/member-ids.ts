import type { KeyholdClient } from "../../../openapi/client/index.ts";
import { memberName } from "../../raft/member-names.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { fail, failWith } from "../terminal/messages.ts";

/**
 * Prints an error, and returns its exit code, if one of `ids` is only the name of a member. The name is not resolved: it may have
 * passed to a new instance since the operator looked, and a command that was meant for the dead one would hit the live one.
 */
export async function rejectNames(client: KeyholdClient, ...ids: readonly [string, ...string[]]): Promise<Exit | undefined> {
  const status = await client.cluster.status();
  // The caller may be allowed to change members without being allowed to list them.
  if (!status.ok) return status.error.code === "unreachable" ? failWith(ids[0], status.error) : undefined;
  const members = status.value.members.map(({ id }) => id);
  for (const given of ids.filter((id) => !members.includes(id))) {
    const named = members.filter((id) => memberName(id) === given && !ids.includes(id));
    if (named.length > 0) return fail("usage", `${given} is a node's name. Use its member ID: ${named.join(" or ")}`);
  }
  return undefined;
}
