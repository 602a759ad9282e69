import type { ApiTls } from "../../api/http/listen.ts";
import { type ApiLimits, defaultApiLimits } from "../../api/limits/defaults.ts";
import type { Logger } from "../../api/ports.ts";
import { urlHost } from "../settings/discovery.ts";
import type { Config } from "../settings/settings.ts";
import type { NodeCertificates } from "./certificates.ts";
import { assertLimitsFit } from "./limit-relations.ts";
import { clientConnections, openFilesMax } from "./open-files.ts";

/**
 * The allowed `Host` values. For a wildcard listener, the API allows each connection's local
 * address, and never `0.0.0.0` itself.
 */
export function hostNamesOf({ apiHost, apiHosts, apiPort }: Config): readonly string[] {
  const named = apiHosts === "" ? [] : apiHosts.split(",").map((name) => name.trim());
  return apiHost === "0.0.0.0" || apiHost === "::"
    ? named
    : [`${urlHost(apiHost)}:${apiPort}`, ...named];
}

/** Undefined for plain HTTP. With a client CA, every client must present a certificate. */
export function apiTlsOf(
  { apiClientCaFile }: Config,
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
export function apiLimits(config: Config, logger: Logger): ApiLimits {
  const limits = {
    ...defaultApiLimits,
    connectionsMax: connectionsMax(logger),
    addressConnectionsPercent: config.addressConnectionsPercent,
    shedding: { ...defaultApiLimits.shedding, backlogMax: config.backlogMax },
    requestTimeoutMs: config.requestTimeoutMs,
    acquireHoldMsMax: config.acquireHoldMsMax,
    valueBytesMax: config.bodyBytesMax,
    principals: {
      requestsPerSecond: config.principalRequestsPerSecond,
      bytesPerSecond: config.principalBytesPerSecond,
      watchesMax: config.principalWatchesMax,
      waitersMax: config.principalWaitersMax,
    },
    watch: {
      ...defaultApiLimits.watch,
      watchesMax: config.watchesMax,
      watchesPerSocketMax: config.watchesPerConnectionMax,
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
