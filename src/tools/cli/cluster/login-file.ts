/** Keeps the result of `keyhold login`, one file for each cluster, and renews it. */
import { hash } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { messageOf } from "../../../core/base/assert.ts";
import type { Result } from "../../../core/base/result.ts";
import type { Login } from "../../../node/security/jwt/sign-on.ts";
import { writeAtomically } from "../../../node/system/write-file.ts";
import { say } from "../terminal/messages.ts";

/** Longer than a request to the provider may take. An older lock is that of a dead process. */
const lockMsMax = 40_000;
const checkMs = 2_000;

/** The name depends on all the endpoints, so that the token is never sent to any other. */
export function loginFileOf(directory: string, endpoints: readonly string[]): string {
  const urls = endpoints.map((url) => url.replace(/\/$/, "")).sort();
  return join(directory, "logins", `${hash("sha256", urls.join()).slice(0, 32)}.json`);
}

/** A missing or damaged file holds no login. */
export function readLogin(file: string): Login | undefined {
  try {
    const login = JSON.parse(readFileSync(file, "utf8")) as Login;
    return typeof login.idToken === "string" ? login : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Replaces the login with what `next` returns, or deletes it for undefined. Only one process does
 * so at a time, because a provider ends a login whose refresh token is used twice. Rejects if it
 * cannot write.
 */
export async function updateLogin(
  file: string,
  next: (login: Login | undefined) => Promise<Login | undefined>,
): Promise<void> {
  const lock = `${file}.lock`;
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  while (!tryLock(lock)) await delay(50);
  const unlock = () => rmSync(lock, { force: true });
  process.once("exit", unlock);
  try {
    const login = await next(readLogin(file));
    if (login === undefined) return rmSync(file, { force: true });
    writeAtomically(file, JSON.stringify(login), { temporary: `${file}.${process.pid}` });
  } finally {
    process.off("exit", unlock);
    unlock();
  }
}

function tryLock(lock: string): boolean {
  try {
    writeFileSync(lock, "", { flag: "wx" });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    const stats = statSync(lock, { throwIfNoEntry: false });
    if (stats !== undefined && Math.abs(Date.now() - stats.mtimeMs) > lockMsMax)
      rmSync(lock, { force: true });
    return false;
  }
}

/** Renews the login if that is due, now and for as long as the process runs. Never rejects. */
export async function keepRenewed(file: string, renew: Renew, lastFailure?: string): Promise<void> {
  const failure = await renewIfDue(file, renew).catch(messageOf);
  if (failure !== undefined && failure !== lastFailure) say(`Cannot renew your login: ${failure}.`);
  setTimeout(() => void keepRenewed(file, renew, failure), checkMs).unref();
}

type Renew = (login: Login) => Promise<Result<Login, string>>;

/** Returns the reason for a failure. */
async function renewIfDue(file: string, renew: Renew): Promise<string | undefined> {
  const isDue = (login: Login | undefined): login is Login =>
    login !== undefined && login.refreshToken !== null && login.renewAtMs <= Date.now();
  if (!isDue(readLogin(file))) return;
  let failure: string | undefined;
  await updateLogin(file, async (login) => {
    if (!isDue(login)) return login;
    const next = await renew(login);
    if (!next.ok) failure = next.error;
    else if (next.value.refreshToken === null) failure = "it has ended; run `keyhold login`";
    return next.ok ? next.value : login;
  });
  return failure;
}
