/**
 * Finds out whether a token that a node is about to make an administrator's has been valid before.
 * A revoked token has no row, so the evidence is the audit log, which reaches new nodes and
 * restored clusters too.
 *
 * An ID does not identify a token that an operator made: many are called `first`. So a node names
 * the token in the request ID of the command that activates it, which the audit log keeps.
 */
import { type Origin, ringOf } from "../machine/audit.ts";
import { isExpired } from "../machine/identity/authorize.ts";
import { auditRecordsMax } from "../machine/limits.ts";
import { type AuditView, digestOf, type KeyholdService, thisNode } from "../service/service.ts";

type Token = { readonly id: string; readonly digest: string };
type IdentityList = "roleList" | "principalList" | "tokenList";
type Reader = Pick<KeyholdService, "read">;

export type TokenHistory =
  | "unused"
  /** It is valid, though its principal need not be an administrator. */
  | "inUse"
  /** It was valid, and has been revoked, deleted or replaced, or has expired. */
  | "ended"
  /** A token with this ID was used, and a release before 1.1.0 did not record which. */
  | "idUsed"
  /** As `idUsed`, and no token with this ID is valid any more. */
  | "idEnded"
  /** The audit log has dropped records that could show a use. */
  | "forgotten";

const readOptions = {
  caller: thisNode,
  consistency: "linearizable",
  minRevision: null,
  timeoutMs: 5_000,
} as const;
const limit = 1_000;

/** The origin of a command that activates `token`. Audit logs hold this format, so it is fixed. */
export function activationOrigin({ id, digest }: Token): Origin {
  return { address: "local", requestId: idPrefix(id) + fingerprint(digest) };
}

function idPrefix(id: string): string {
  return `token-${fingerprint(id)}-`;
}

function fingerprint(text: string): string {
  return digestOf(text).slice(0, 16);
}

/** Resolves with undefined if the cluster cannot be read at the moment. */
export async function readTokenHistory(
  service: Reader,
  token: Token,
): Promise<TokenHistory | undefined> {
  const older = await readRecords(service, null);
  if (older === undefined) return undefined;
  // New records may have displaced old ones meanwhile. Without them, the log would not look full.
  const newer = await readRecords(service, older.at(-1)?.number ?? null);
  if (newer === undefined) return undefined;
  // This comes last, so that a token that was activated meanwhile does not seem to have ended.
  const isIdValid = await hasValidId(service, token.id);
  return isIdValid === undefined ? undefined : historyIn([...older, ...newer], token, isIdValid);
}

function historyIn(records: readonly AuditView[], token: Token, isIdValid: boolean): TokenHistory {
  const [own, sameId] = [activationOrigin(token).requestId, idPrefix(token.id)];
  /** Whether the ID is known to stand for another secret at this point of the log. */
  let isAnother = false;
  let isUsed = false;
  let isIdUsed = false;
  for (const { action, target, tokenId, requestId } of records) {
    if (action === "tokenCreated" && target === token.id) isUsed = true;
    if (action === "adminCreated" || action === "identityRecovered") {
      if (requestId === own) isUsed = true;
      if (requestId === null) isAnother = false;
      else if (requestId.startsWith(sameId)) isAnother = requestId !== own;
    }
    const hasId = tokenId === token.id || (action === "tokenRevoked" && target === token.id);
    if (hasId && !isAnother) isIdUsed = true;
  }

  const mayBeValid = isIdValid && !isAnother;
  if (isUsed) return mayBeValid ? "inUse" : "ended";
  if (isIdUsed && !isIdValid) return "idEnded";
  if (records.length >= auditRecordsMax) return "forgotten";
  return isIdUsed || mayBeValid ? "idUsed" : "unused";
}

/** The records of the ring that has those of tokens, oldest first. */
async function readRecords(
  service: Reader,
  after: number | null,
): Promise<readonly AuditView[] | undefined> {
  const records: AuditView[] = [];
  const query = { kind: "auditList", after, principal: null, action: null, limit } as const;
  const pageBefore = (before: number | null) => service.read({ ...query, before }, readOptions);
  for (let page = await pageBefore(null); page.ok; ) {
    const { items, next } = page.value;
    records.push(...items.filter(({ action }) => ringOf(action) === ringOf("tokenRevoked")));
    if (next === null) return records.reverse();
    page = await pageBefore(Number(next));
  }
  return undefined;
}

/** Whether a token with this ID is stored and has not expired. */
async function hasValidId(service: Reader, id: string): Promise<boolean | undefined> {
  const pageAfter = (after: string | null) =>
    service.read<IdentityList>({ kind: "tokenList", after, limit }, readOptions);
  for (let page = await pageAfter(null); page.ok; page = await pageAfter(page.value.next)) {
    const found = page.value.items.filter((item) => "id" in item).find((token) => token.id === id);
    if (found !== undefined) return !isExpired(found, Date.now());
    if (page.value.next === null) return false;
  }
  return undefined;
}
