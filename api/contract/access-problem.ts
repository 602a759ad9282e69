/**
 * This file describes the errors of identity: who somebody is, what they may do, and why that cannot be changed so.
 */
import { unreachable } from "../../src/base/assert.ts";
import type { ServiceError } from "../../src/node/service.ts";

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
          "Send a token that is valid: Authorization: Bearer khk_... (an admin makes one: keyhold token create). Why a JWT is refused is in the log of the node.",
        headers: ["WWW-Authenticate", "Bearer"],
      };
    case "permissionDenied": {
      const { verb, resource: kind, name } = error;
      const what = name === "" ? `everything of kind ${kind}` : `${kind} ${JSON.stringify(name)}`;
      return { detail: `No role of the caller grants ${verb} on ${what}.`, extensions: { verb, kind, name } };
    }
    case "roleNotFound":
      return { detail: `There is no role ${JSON.stringify(error.role)}.` };
    case "principalNotFound":
      return { detail: `There is no principal ${JSON.stringify(error.principal)}.` };
    case "tokenNotFound":
      return { detail: `There is no token with the id ${error.tokenId}.` };
    case "roleInUse":
      return {
        detail: `${JSON.stringify(error.principal)} has the role, perhaps others as well. Give them other roles first.`,
        extensions: { principal: error.principal },
      };
    case "roleFixed":
      return { detail: `${error.role} grants everything, and cannot be changed.` };
    case "lastAdmin":
      return { detail: "This is the last valid token of a principal with the role admin. Make another one first." };
    default:
      return unreachable(error);
  }
}
