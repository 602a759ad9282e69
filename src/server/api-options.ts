import type { ApiTls } from "../../api/http/listen.ts";
import { type ApiLimits, defaultApiLimits } from "../../api/limits/defaults.ts";
import type { Logger } from "../core/base/logger.ts";
import { urlHost } from "../node/settings/discovery.ts";
import type { NodeSettings } from "../node/settings/settings.ts";
import type { NodeCertificates } from "./certificates.ts";
import { assertLimitsFit } from "./limit-relations.ts";
import { clientConnections, openFilesMax } from "./open-files.ts";

/**
 * The allowed `Host` values. For a wildcard listener, the API allows each connection's local
 * address, and never `0.0.0.0` itself.
 */
export function hostNamesOf({ apiHost, allowedHosts, apiPort }: NodeSettings): readonly string[] {
  const named = allowedHosts === "" ? [] : allowedHosts.split(",").map((name) => name.trim());
  return apiHost === "0.0.0.0" || apiHost === "::"
    ? named
    : [`${urlHost(apiHost)}:${apiPort}`, ...named];
}

/** Undefined for plain HTTP. With a client CA, every client must present a certificate. */
export function apiTlsOf(
  { apiClientCaFile }: NodeSettings,
  { api, peers }: NodeCertificates,
): ApiTls | undefined {
  return api === undefined
    ? undefined
    : {
        credentials: api,
        peerCredentials: peers,
        certificates: apiClientCaFile === "" ? "unasked" : "required",
      };
}

/** Logs a warning if the open file limit leaves fewer connections than WebSockets are allowed. */
export function apiLimits(settings: NodeSettings, logger: Logger): ApiLimits {
  const limits = {
    ...defaultApiLimits,
    connectionsMax: connectionsMax(logger),
    addressConnectionsPercent: settings.addressConnectionsPercent,
    shedding: { ...defaultApiLimits.shedding, backlogMax: settings.backlogMax },
    requestTimeoutMs: settings.requestTimeoutMs,
    longPollMsMax: settings.longPollMsMax,
    valueBytesMax: settings.valueBytesMax,
    principals: {
      requestsPerSecond: settings.principalRequestsPerSecond,
      bytesPerSecond: settings.principalBytesPerSecond,
      watchesMax: settings.principalWatchesMax,
      waitersMax: settings.principalWaitersMax,
    },
    watch: {
      ...defaultApiLimits.watch,
      watchesMax: settings.watchesMax,
      watchesPerSocketMax: settings.watchesPerConnectionMax,
    },
  };
  assertLimitsFit(limits);
  return limits;
}

function connectionsMax(logger: Logger): number {
  const [wanted, filesMax] = [defaultApiLimits.connectionsMax, openFilesMax()];
  const connections = clientConnections({ wanted, filesMax });
  if (connections < defaultApiLimits.watch.socketsMax)
    logger.warn(
      { filesMax, connections, wanted },
      "the open file limit reduces the maximum number of client connections; raise it (ulimit -n)",
    );
  return connections;
}
