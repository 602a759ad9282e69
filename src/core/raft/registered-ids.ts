/**
 * A member ID is never reused, but a name can be. A node that registers itself gets an ID that
 * consists of its name and the start of its instance ID: `web-2.i3f9a1c07`, or `web-2.r3f9a1c07`
 * for a read replica, which is never promoted automatically. To Raft, two instances of one name are
 * unrelated members, so a node that lost its votes never votes under the ID that cast them.
 */
import { instanceSuffix } from "../base/member-name.ts";
import { type NodeId, toNodeId } from "./types.ts";

/** Leaves space for the suffix in an ID of 64 characters. */
export const nameLengthMax = 54;

export type WantedRole = "voter" | "learner";

/** `instanceId` must start with eight hexadecimal digits. */
export function registeredId(name: string, role: WantedRole, instanceId: string): NodeId {
  return toNodeId(`${name}.${role === "voter" ? "i" : "r"}${instanceId.slice(0, 8)}`);
}

/** Undefined unless the member registered itself. */
export function wantedRole(id: string): WantedRole | undefined {
  const mark = instanceSuffix.exec(id)?.[1];
  if (mark === undefined) return undefined;
  return mark === "i" ? "voter" : "learner";
}

const markPrefix = "by-operator.";

/**
 * An ID that a membership lists as removed, beside `id`, if an operator has removed that member.
 * The mark commits with the removal, and nodes of every release replicate and report it. It keeps
 * the end of a long ID, because that differs between the instances of a name.
 */
export function operatorMark(id: NodeId): NodeId {
  return toNodeId(markPrefix + id.slice(markPrefix.length - 64));
}

export function isOperatorMark(id: NodeId): boolean {
  return id.startsWith(markPrefix);
}
