/**
 * This file opens the certificates of a node, and logs what becomes of them: files that are replaced, files that are wrong, and the day on
 * which they end.
 */

import { createSecureContext, rootCertificates, type SecureContext } from "node:tls";
import type { CallTls } from "../../api/http/node-call.ts";
import { err, ok, type Result } from "../base/result.ts";
import type { Config } from "../config/config.ts";
import { type Credentials, certificatesIn, checkCredentials, validityError } from "../security/tls/credentials.ts";
import { WatchedFiles, type WatchedOptions } from "../security/watched-files.ts";
import type { NodeLogger } from "./host.ts";
import { type Reloadable, UnusableKeys } from "./key-source.ts";
import type { NodeGauge } from "./node-gauges.ts";

/** The certificates of a node. Those that are not configured are undefined. */
export type NodeCertificates = Reloadable & {
  /** For other nodes, on the peer port and towards it. */
  readonly peers: WatchedFiles<Credentials> | undefined;
  /** For clients. */
  readonly api: WatchedFiles<Credentials> | undefined;
  /** What this node shows, and whom it trusts, when it calls the API of another one by TLS. */
  readonly calls: CallTls;
  /** Whole days until the first of them expires, negative when it has; null when there is none. */
  readonly daysLeft: () => number | null;
};

/** The metric of `daysLeft`. */
export function daysLeftGauge({ daysLeft }: NodeCertificates): NodeGauge {
  return { name: "keyhold_certificate_days_left", value: () => daysLeft() ?? Number.NaN };
}

const dayMs = 86_400_000;
/** From so many days on before its end a certificate is a warning, at each start and when it is replaced. */
const fewDays = 14;

const replaceAdvice = "replace its files; no restart is needed";

type Settings = Pick<
  Config,
  ("nodeId" | "clusterCaFile" | "peerCertFile" | "peerKeyFile") | ("apiCertFile" | "apiKeyFile" | "apiClientCaFile")
>;

/** Opens what the settings name. Rejects with UnusableKeys. */
export async function openCertificates(config: Settings, logger: NodeLogger): Promise<NodeCertificates> {
  const { nodeId, clusterCaFile, peerCertFile, peerKeyFile, apiCertFile, apiKeyFile, apiClientCaFile } = config;
  const open = async (use: string, paths: readonly string[], ofNode?: string) => {
    const files = await openFiles(paths, {
      use,
      logger,
      parse: (texts) => credentialsIn(texts, ofNode),
      // At a start even expired certificates are used: they can be replaced while the node runs.
      refuse: (next) => validityError(next, Date.now()),
      tell: tellEnd,
    });
    tellEnd({ logger, use }, files.current);
    return files;
  };
  const peers = peerCertFile === "" ? undefined : await open("peers", [peerCertFile, peerKeyFile, clusterCaFile], nodeId);
  // Nodes are clients, too, when they pass a request on.
  const clientCas = apiClientCaFile === "" ? [] : [apiClientCaFile, clusterCaFile];
  const api = apiCertFile === "" ? undefined : await open("api", [apiCertFile, apiKeyFile, ...clientCas]);
  const ca =
    clusterCaFile === "" ? undefined : await openFiles([clusterCaFile], { use: "cluster CA", logger, parse: caIn, tell: tellCa });
  const opened = [peers, api, ca].filter((files) => files !== undefined);
  return {
    peers,
    api,
    calls: callsWith(() => ({ own: peers?.current, ca: ca?.current })),
    daysLeft: () => {
      const ends = [peers, api].flatMap((files) => (files === undefined ? [] : [daysUntil(files.current.endsAtMs)]));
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

/** Makes the context anew only when a file was replaced: reading all certificates that everybody trusts takes milliseconds. */
function callsWith(files: () => CallerFiles): CallTls {
  let made: (CallerFiles & { readonly context: SecureContext }) | undefined;
  return () => {
    const { own, ca } = files();
    if (made === undefined || made.own !== own || made.ca !== ca) {
      // The API of a node may have a certificate that everybody trusts.
      const trusted = { ca: [...(ca === undefined ? [] : [ca]), ...rootCertificates] };
      const context = createSecureContext(own === undefined ? trusted : { ...trusted, cert: own.cert, key: own.key });
      made = { own, ca, context };
    }
    return made.context;
  };
}

/** Where something is told about the files of one use. */
type Teller = { readonly use: string; readonly logger: NodeLogger };

async function openFiles<Value>(
  paths: readonly string[],
  {
    parse,
    refuse = () => undefined,
    tell,
    ...teller
  }: Teller & {
    readonly parse: WatchedOptions<Value>["parse"];
    readonly refuse?: (value: Value) => string | undefined;
    readonly tell: (teller: Teller, value: Value) => void;
  },
): Promise<WatchedFiles<Value>> {
  const { use, logger } = teller;
  const opened = await WatchedFiles.open({
    paths,
    parse,
    validate: refuse,
    onReplaced: (value) => tell(teller, value),
    onRejected: (why) =>
      logger.error({ use, files: paths, why }, "the new certificate files are invalid; the old ones stay in use"),
  });
  if (opened.ok) return opened.value;
  throw new UnusableKeys(`the certificate for ${use} cannot be used: ${opened.error}`);
}

function credentialsIn([cert = "", key = "", ...cas]: readonly string[], nodeId?: string): Promise<Result<Credentials, string>> {
  const ca = cas.length === 0 ? {} : { ca: cas.join("\n") };
  return checkCredentials({ cert, key, ...ca }, nodeId);
}

function caIn([text = ""]: readonly string[]): Result<string, string> {
  const found = certificatesIn(text);
  if (!found.ok) return err(found.error);
  return found.value.length === 0 ? err("no PEM certificate found") : ok(text);
}

function tellCa({ logger }: Teller): void {
  logger.info({}, "reloaded the cluster CA");
}

function tellEnd({ use, logger }: Teller, credentials: Credentials): void {
  const { endsAtMs } = credentials;
  const daysLeft = daysUntil(endsAtMs);
  const fields = { use, ends: new Date(endsAtMs).toISOString(), daysLeft };
  const fault = validityError(credentials, Date.now());
  if (fault !== undefined)
    logger.error({ ...fields, why: fault }, `the certificate is expired or not yet valid: ${replaceAdvice}`);
  else if (daysLeft < fewDays) logger.warn(fields, `the certificate expires soon: ${replaceAdvice}`);
  else logger.info(fields, "certificate in use");
}

/** Whole days until a certificate ends; negative when it has. */
function daysUntil(endsAtMs: number): number {
  return Math.floor((endsAtMs - Date.now()) / dayMs);
}
