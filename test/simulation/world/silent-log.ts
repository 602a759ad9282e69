import type { Logger } from "../../../src/core/base/logger.ts";

const nothing = (): void => undefined;

/** The logger of bootstrap and of the API. A run's trace says more than their lines would. */
export const silentLog: Logger = { debug: nothing, info: nothing, warn: nothing, error: nothing };
