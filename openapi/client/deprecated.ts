import type { operations } from "../generated/types.ts";
import type { PermissionQuery } from "./admin/identity.ts";
import type { CallResult } from "./connection/calls.ts";
import type { RetryEvent } from "./hooks.ts";
import type { RejectedValue } from "./live/values.ts";

/**
 * @deprecated Use `CallResult`.
 * @category Deprecated
 */
export type Answered<Operation extends keyof operations> = CallResult<Operation>;

/**
 * @deprecated Use `RetryEvent`.
 * @category Deprecated
 */
export type CallSetback = RetryEvent;

/**
 * @deprecated Use `PermissionQuery`.
 * @category Deprecated
 */
export type Deed = PermissionQuery;

/**
 * @deprecated Use `RejectedValue`.
 * @category Deprecated
 */
export type RefusedValue = RejectedValue;
