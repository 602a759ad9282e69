/**
 * This file describes the errors of identity: who somebody is, what they may do, and why that cannot be changed so.
 */
import { unreachable } from "../../src/base/assert.ts";
import type { ServiceError } from "../../src/service/service.ts";

/** What a problem says of its case. */
export type Description = {
  /** For people. */
  readonly detail: string;
  readonly extensions?: Readonly<Record<string, unknown>>;
  /** A flat list of headers. */
  readonly headers?: readonly string[];
};

/** The errors that are described here. */
export type AccessError = Extract<
  ServiceError,
  {
    readonly kind:
      | "unauthenticated"
      | "permissionDenied"
      | "roleNotFound"
      | "principalNotFound"
      | "tokenNotFound"
      | "roleInUse"
      | "roleFixed"
      | "lastAdmin";
  }
>;

/** Whatever is wrong with a token, the answer is the same; and a name that is forbidden may exist or not. */
export function describeAccess(error: AccessError): Description {
  switch (error.kind) {
    case "unauthenticated":
      return {
        detail:
          "Send a valid token as Authorization: Bearer khk_... An administrator can create one with `keyhold token create`. If a JWT was rejected, the node's log has the reason.",
        headers: ["WWW-Authenticate", "Bearer"],
      };
    case "permissionDenied": {
      const { verb, resource: kind, name } = error;
      const what = name === "" ? `all resources of kind ${kind}` : `${kind} ${JSON.stringify(name)}`;
      return { detail: `None of the caller's roles grants ${verb} on ${what}.`, extensions: { verb, kind, name } };
    }
    case "roleNotFound":
      return { detail: `The role ${JSON.stringify(error.role)} does not exist.` };
    case "principalNotFound":
      return { detail: `The principal ${JSON.stringify(error.principal)} does not exist.` };
    case "tokenNotFound":
      return { detail: `No token has the id ${error.tokenId}.` };
    case "roleInUse":
      return {
        detail: `The role is assigned to ${JSON.stringify(error.principal)}, and possibly to other principals. Remove it from them first.`,
        extensions: { principal: error.principal },
      };
    case "roleFixed":
      return { detail: `The built-in role ${error.role} grants every permission and cannot be changed or deleted.` };
    case "lastAdmin":
      return { detail: "This change would leave no valid token with the admin role. Create another admin token first." };
    default:
      return unreachable(error);
  }
}
