import { type ApiLimits, defaultApiLimits } from "../../../api/limits/defaults.ts";
import { options } from "../../../src/node/settings/options.ts";

/** The API limits of a node with default options. Spread it to override a limit. */
export const testLimits: ApiLimits = {
  ...defaultApiLimits,
  addressConnectionsPercent: options.addressConnectionsPercent.default,
  shedding: { ...defaultApiLimits.shedding, backlogMax: options.backlogMax.default },
  requestTimeoutMs: options.requestTimeoutMs.default,
  longPollMsMax: options.longPollMsMax.default,
  valueBytesMax: options.valueBytesMax.default,
  watch: {
    ...defaultApiLimits.watch,
    watchesMax: options.watchesMax.default,
    watchesPerSocketMax: options.watchesPerConnectionMax.default,
  },
};
