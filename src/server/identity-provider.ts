/**
 * Loads the keys of the JWT issuers from files or URLs. Logs why a JWT is rejected, because its
 * client gets no reason.
 */

import { messageOf } from "../core/base/assert.ts";
import type { Logger } from "../core/base/logger.ts";
import { LogThrottle } from "../core/flow/log-throttle.ts";
import type { Issuer } from "../node/security/jwt/issuer.ts";
import { FetchedKeys, fileOrigin, parseKeySet, urlOrigin } from "../node/security/jwt/key-set.ts";
import { readSecret, SignOnRelay } from "../node/security/jwt/provider-client.ts";
import { dialectOf } from "../node/security/jwt/sign-on-settings.ts";
import { JwtVerifier } from "../node/security/jwt/verifier.ts";
import type { NodeSettings } from "../node/settings/settings.ts";
import { readText } from "../node/system/files.ts";
import { type Reloadable, UnusableKeys } from "./host.ts";
import { realTime } from "./real-ports.ts";

export type IdentityProvider = Reloadable &
  Pick<JwtVerifier, "verify"> & {
    /** Undefined without single sign-on. */
    readonly signOn: SignOnRelay | undefined;
  };

/**
 * Rejects with UnusableKeys if a file is unusable, and then leaves nothing open. An unreachable URL
 * is logged and retried.
 */
export async function openIdentityProvider(
  settings: NodeSettings,
  logger: Logger,
): Promise<IdentityProvider> {
  const { monotonicMs, wallTimeMs } = realTime.clock;
  const signOn = settings.oidcScopes === "" ? undefined : await openSignOn(settings, logger);
  const settingOf = (issuer: Issuer) => keysSettingOf(settings, issuer);
  const texts = await Promise.all(settings.issuers.map((each) => readKeys(each, settingOf(each))));

  const trusted = settings.issuers.map((rules, i) => {
    const { issuer } = rules;
    const keys = new FetchedKeys(
      {
        origin: texts[i] === undefined ? urlOrigin(rules.keys, rules) : fileOrigin(rules.keys),
        nowMs: monotonicMs,
        onFailed: (why) =>
          logger.error(
            { why },
            `${settingOf(rules)} cannot be read; still using the previous keys`,
          ),
        onReplaced: () => logger.info({ issuer }, "reloaded the JWT keys"),
      },
      texts[i],
    );
    return { rules, keys };
  });
  const logThrottle = new LogThrottle({ quietMs: 10_000, keysMax: 32 });
  const onRejected = (why: string, issuer?: string): void => {
    const suppressed = logThrottle.note(`${issuer} ${why}`, monotonicMs());
    if (suppressed !== undefined) logger.warn({ why, issuer, suppressed }, "rejected a JWT");
  };
  const verifier = new JwtVerifier(trusted, { wallTimeMs, onRejected });
  return {
    verify: (token, source) => verifier.verify(token, source),
    signOn,
    reload: async () => void (await Promise.all(trusted.map(({ keys }) => keys.reload()))),
    close: () => {
      for (const { keys } of trusted) keys.close();
    },
  };
}

/** Rejects with UnusableKeys if `openIdentityProvider` would. It sends no request. */
export async function checkProviderFiles(settings: NodeSettings, logger: Logger): Promise<void> {
  if (settings.oidcScopes !== "") await openSignOn(settings, logger);
  for (const issuer of settings.issuers) await readKeys(issuer, keysSettingOf(settings, issuer));
}

function keysSettingOf({ jwtIssuer }: NodeSettings, { issuer }: Issuer): string {
  return issuer === jwtIssuer ? "KEYHOLD_JWT_KEYS" : `the keys of ${issuer}`;
}

async function openSignOn(settings: NodeSettings, logger: Logger): Promise<SignOnRelay> {
  const { jwtIssuer: issuer, oidcDialect, oidcClientSecret, oidcClientSecretFile: file } = settings;
  let secret = oidcClientSecret === "" ? undefined : async () => oidcClientSecret;
  if (file !== "") {
    let last = await readSecret(file).catch(unusable("KEYHOLD_OIDC_CLIENT_SECRET_FILE"));
    const logThrottle = new LogThrottle({ quietMs: 10_000, keysMax: 1 });
    secret = async () => {
      try {
        last = await readSecret(file);
      } catch (error) {
        if (logThrottle.note("", realTime.clock.monotonicMs()) !== undefined)
          logger.error(
            { why: messageOf(error) },
            "KEYHOLD_OIDC_CLIENT_SECRET_FILE cannot be read; still using the previous secret",
          );
      }
      return last;
    };
  }
  return new SignOnRelay({
    issuer,
    clientId: settings.jwtAudience,
    scope: settings.oidcScopes.replaceAll(",", " "),
    dialect: oidcDialect === "auto" ? dialectOf(issuer) : oidcDialect,
    secret,
    nowMs: realTime.clock.monotonicMs,
  });
}

/** Checks an issuer's files. Returns the text of its keys, or undefined if they are at a URL. */
async function readKeys(issuer: Issuer, setting: string): Promise<string | undefined> {
  const { keys, keysTokenFile, keysCaFile } = issuer;
  if (keysTokenFile !== "") await readSecret(keysTokenFile).catch(unusable(setting));
  if (keysCaFile !== "") await readText(keysCaFile).catch(unusable(setting));
  if (/^https?:\/\//.test(keys)) return undefined;
  const text = await readText(keys).catch(unusable(setting));
  const parsed = parseKeySet(text);
  return parsed.ok ? text : unusable(setting)(new Error(`${keys}: ${parsed.error}`));
}

function unusable(setting: string): (error: unknown) => never {
  return (error) => {
    throw new UnusableKeys(`${setting} cannot be used: ${messageOf(error)}`);
  };
}
