/**
 * This file opens a client of the cluster that a verb is meant for, with the certificates that it needs.
 */
import { readFileSync, statSync } from "node:fs";
import { type ClientOptions, createClient, type KeyholdClient } from "../../../openapi/client/index.ts";
import { jsonAsWritten } from "../../base/exact-json.ts";
import { err, ok, type Result } from "../../base/result.ts";
import type { Place } from "./contexts.ts";

/** Whom the command trusts, and what it shows to nodes that ask clients for a certificate. */
export type PlaceTls = { readonly ca?: string; readonly cert?: string; readonly key?: string };

/** The client of `place`, whose values keep every digit of their numbers. The error is a sentence. */
export function openClient(place: Place, options: Omit<ClientOptions, "endpoints">): Result<KeyholdClient, string> {
  const tls = tlsOf(place);
  if (!tls.ok) return tls;
  try {
    return ok(
      createClient({
        ...options,
        ...tls.value,
        json: jsonAsWritten,
        endpoints: place.privateEndpoints ?? place.endpoints,
        token: tokenOf(place),
      }),
    );
  } catch (error) {
    if (error instanceof TypeError) return err(`${error.message} (from ${place.from})`);
    throw error;
  }
}

/** What the files hold that `place` and the environment name. */
export function tlsOf({ ca }: Place): Result<PlaceTls, string> {
  const files = { ca, cert: process.env["KEYHOLD_CERT_FILE"], key: process.env["KEYHOLD_KEY_FILE"] };
  const tls: { -readonly [Name in keyof PlaceTls]: string } = {};
  for (const name of ["ca", "cert", "key"] as const) {
    const path = files[name] ?? "";
    if (path === "") continue;
    try {
      tls[name] = readFileSync(path, "utf8");
    } catch (error) {
      return err(`cannot read ${path}: ${error instanceof Error ? error.message : String(error)}`);
    }
  }
  return ok(tls);
}

/** A verb that runs for days outlives its token, so a file is read again for each request. A pipe can be read only once. */
function tokenOf({ token, tokenFile }: Place): ClientOptions["token"] {
  if (tokenFile === undefined || statSync(tokenFile, { throwIfNoEntry: false })?.isFile() !== true) return token;
  return () => readFileSync(tokenFile, "utf8");
}
