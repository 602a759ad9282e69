// The dependencies that several parts of the API share. Each module declares the ones that it uses
// as an intersection of these types.

import type { Logger } from "../../src/core/base/logger.ts";
import type { KeyholdService } from "../../src/core/service/service.ts";
import type { ApiLimits } from "../limits/defaults.ts";
import type { Metrics } from "../metrics/registry.ts";
import type { ApiPorts } from "../ports.ts";
import type { Responder } from "./responder.ts";

/** The dependencies of every route. */
export type RouteContext = {
  readonly service: KeyholdService;
  readonly ports: ApiPorts;
  readonly limits: ApiLimits;
  readonly responder: Responder;
};

export type Diagnostics = {
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Called with every unexpected error. */
  readonly onInternalError: (error: unknown) => void;
};

/** Lets long polls and streams end when the node shuts down. */
export type Shutdown = {
  /** True once the shutdown has begun. */
  readonly closing: () => boolean;
  /** Callbacks that run when the shutdown begins. A response removes its own when it ends. */
  readonly onClosing: Set<() => void>;
};
