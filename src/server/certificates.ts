/**
 * Loads a node's certificates, and logs their replacement, invalid files and approaching expiry.
 */

import { createSecureContext, rootCertificates, type SecureContext } from "node:tls";
import type { CallTls } from "../../api/http/node-call.ts";
import type { Logger } from "../core/base/logger.ts";
import { err, ok, type Result } from "../core/base/result.ts";
import { dayMs } from "../core/base/units.ts";
import {
  type Credentials,
  certificatesIn,
  checkCredentials,
  validityError,
} from "../node/security/tls/credentials.ts";
import { WatchedFiles, type WatchedOptions } from "../node/security/watched-files.ts";
import type { NodeSettings } from "../node/settings/settings.ts";
import { type Reloadable, UnusableKeys } from "./host.ts";
import type { NodeGauge } from "./node-gauges.ts";

/** A certificate that is not configured is undefined. */
export type NodeCertificates = Reloadable & {
  /** For incoming and outgoing peer connections. */
  readonly peers: WatchedFiles<Credentials> | undefined;
  readonly api: WatchedFiles<Credentials> | undefined;
  /** The TLS context for requests to another node's API. */
  readonly calls: CallTls;
  /** Whole days until the first of them expires, negative when it has; null when there is none. */
  readonly daysLeft: () => number | null;
};

export function daysLeftGauge({ daysLeft }: NodeCertificates): NodeGauge {
  return { name: "keyhold_certificate_days_left", value: () => daysLeft() ?? Number.NaN };
}

/**
 * A certificate that expires sooner than this is logged as a warning, at the start and on each
 * reload.
 */
const warningDays = 14;

const replaceAdvice = "replace its files; no restart is needed";

type Settings = Pick<
  NodeSettings,
  | ("nodeId" | "clusterCaFile" | "peerCertFile" | "peerKeyFile")
  | ("apiCertFile" | "apiKeyFile" | "apiClientCaFile")
>;

/** Rejects with UnusableKeys. */
export async function openCertificates(
  settings: Settings,
  logger: Logger,
): Promise<NodeCertificates> {
  const {
    nodeId,
    clusterCaFile,
    peerCertFile,
    peerKeyFile,
    apiCertFile,
    apiKeyFile,
    apiClientCaFile,
  } = settings;
  const open = async (use: string, paths: readonly string[], ofNode?: string) => {
    const files = await openFiles(paths, {
      use,
      logger,
      parse: (texts) => credentialsIn(texts, ofNode),
      // An expired certificate is accepted at the start, because it can be replaced while the node
      // runs.
      validate: (next) => validityError(next, Date.now()),
      onReplaced: logExpiry,
    });
    logExpiry({ logger, use }, files.current);
    return files;
  };
  const peers =
    peerCertFile === ""
      ? undefined
      : await open("peers", [peerCertFile, peerKeyFile, clusterCaFile], nodeId);
  // A node that forwards a request is a client too, and presents its peer certificate.
  const clientCas = apiClientCaFile === "" ? [] : [apiClientCaFile, clusterCaFile];
  const api =
    apiCertFile === "" ? undefined : await open("api", [apiCertFile, apiKeyFile, ...clientCas]);
  const ca =
    clusterCaFile === ""
      ? undefined
      : await openFiles([clusterCaFile], {
          use: "cluster CA",
          logger,
          parse: caIn,
          onReplaced: logCaReload,
        });
  const opened = [peers, api, ca].filter((files) => files !== undefined);
  return {
    peers,
    api,
    calls: cachedContext(() => ({ own: peers?.current, ca: ca?.current })),
    daysLeft: () => {
      const ends = [peers, api].flatMap((files) =>
        files === undefined ? [] : [daysUntil(files.current.endsAtMs)],
      );
      return ends.length === 0 ? null : Math.min(...ends);
    },
    reload: async () => {
      await Promise.all(opened.map((files) => files.reload()));
    },
    close: () => {
      for (const files of opened) files.close();
    },
  };
}

type CallerFiles = { readonly own: Credentials | undefined; readonly ca: string | undefined };

/**
 * Rebuilds the context only after a reload, because parsing the public root certificates takes
 * milliseconds.
 */
function cachedContext(files: () => CallerFiles): CallTls {
  let cached: (CallerFiles & { readonly context: SecureContext }) | undefined;
  return () => {
    const { own, ca } = files();
    if (cached === undefined || cached.own !== own || cached.ca !== ca) {
      // Another node's API may have a certificate from a public CA.
      const trusted = { ca: [...(ca === undefined ? [] : [ca]), ...rootCertificates] };
      const context = createSecureContext(
        own === undefined ? trusted : { ...trusted, cert: own.cert, key: own.key },
      );
      cached = { own, ca, context };
    }
    return cached.context;
  };
}

type LogContext = { readonly use: string; readonly logger: Logger };

async function openFiles<Value>(
  paths: readonly string[],
  {
    parse,
    validate = () => undefined,
    onReplaced,
    ...context
  }: LogContext & {
    readonly parse: WatchedOptions<Value>["parse"];
    readonly validate?: (value: Value) => string | undefined;
    readonly onReplaced: (context: LogContext, value: Value) => void;
  },
): Promise<WatchedFiles<Value>> {
  const { use, logger } = context;
  const opened = await WatchedFiles.open({
    paths,
    parse,
    validate,
    onReplaced: (value) => onReplaced(context, value),
    onRejected: (why) =>
      logger.error(
        { use, files: paths, why },
        "the new certificate files are invalid; the old ones stay in use",
      ),
  });
  if (opened.ok) return opened.value;
  throw new UnusableKeys(`the certificate for ${use} cannot be used: ${opened.error}`);
}

function credentialsIn(
  [cert = "", key = "", ...cas]: readonly string[],
  nodeId?: string,
): Promise<Result<Credentials, string>> {
  const ca = cas.length === 0 ? {} : { ca: cas.join("\n") };
  return checkCredentials({ cert, key, ...ca }, nodeId);
}

function caIn([text = ""]: readonly string[]): Result<string, string> {
  const found = certificatesIn(text);
  if (!found.ok) return err(found.error);
  return found.value.length === 0 ? err("no PEM certificate found") : ok(text);
}

function logCaReload({ logger }: LogContext): void {
  logger.info({}, "reloaded the cluster CA");
}

function logExpiry({ use, logger }: LogContext, credentials: Credentials): void {
  const { endsAtMs } = credentials;
  const daysLeft = daysUntil(endsAtMs);
  const fields = { use, ends: new Date(endsAtMs).toISOString(), daysLeft };
  const why = validityError(credentials, Date.now());
  if (why !== undefined)
    logger.error(
      { ...fields, why },
      `the certificate is expired or not yet valid: ${replaceAdvice}`,
    );
  else if (daysLeft < warningDays)
    logger.warn(fields, `the certificate expires soon: ${replaceAdvice}`);
  else logger.info(fields, "certificate in use");
}

/** Negative after the expiry. */
function daysUntil(endsAtMs: number): number {
  return Math.floor((endsAtMs - Date.now()) / dayMs);
}
