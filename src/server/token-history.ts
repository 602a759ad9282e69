/**
 * Finds out whether a token that `keyhold recover` is about to make valid has been valid before. A
 * revoked token has no row, so the evidence is the audit log, as far as it reaches back.
 *
 * An ID does not identify a token that an operator made: many are called `first`. So a node names
 * the token in the request ID of the command that activates it, which the audit log keeps.
 */
import { type Origin, ringOf } from "../core/machine/audit.ts";
import { isExpired } from "../core/machine/identity/authorize.ts";
import type { AuditView, TokenView } from "../core/machine/query.ts";
import { digestOf, type KeyholdService, thisNode } from "../core/service/service.ts";

type Token = { readonly id: string; readonly digest: string };
type IdentityList = "roleList" | "principalList" | "tokenList";
type Reader = Pick<KeyholdService, "read">;

const readOptions = {
  caller: thisNode,
  consistency: "linearizable",
  minRevision: null,
  timeoutMs: 5_000,
} as const;
/** A page is read in one step, on a node that is serving. */
const limit = 250;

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

/**
 * Whether the token was valid, and has been revoked, deleted or replaced, or has expired. Resolves
 * with undefined if the cluster cannot be read at the moment.
 */
export async function hasEnded(service: Reader, token: Token): Promise<boolean | undefined> {
  const records = await readRecords(service);
  if (records === undefined) return undefined;
  // This comes last, so that a token that was activated meanwhile does not seem to have ended.
  const stored = await findToken(service, token.id);
  if (stored === undefined) return undefined;

  const [own, sameId] = [activationOrigin(token).requestId, idPrefix(token.id)];
  /** Whether the ID is known to stand for another secret at this point of the log. */
  let isAnother = false;
  let isUsed = false;
  /** A release before 1.1.0 did not record which token it activated, so only its ID shows. */
  let isIdUsed = false;
  for (const { action, target, tokenId, requestId } of records) {
    if (action === "tokenCreated" && target === token.id) isUsed = true;
    if (action === "adminCreated" || action === "identityRecovered") {
      if (requestId === own) isUsed = true;
      if (requestId === null) isAnother = false;
      else if (requestId.startsWith(sameId)) isAnother = requestId !== own;
    }
    const namesId = tokenId === token.id || (action === "tokenRevoked" && target === token.id);
    if (namesId && !isAnother) isIdUsed = true;
  }
  const isIdValid = stored !== null && !isExpired(stored, Date.now());
  return isUsed ? !isIdValid || isAnother : isIdUsed && !isIdValid;
}

/** The records of the ring that has those of tokens, oldest first. */
async function readRecords(service: Reader): Promise<readonly AuditView[] | undefined> {
  const records: AuditView[] = [];
  const query = { kind: "auditList", after: 0, principal: null, action: null, limit } as const;
  const pageBefore = (before: number | null) => service.read({ ...query, before }, readOptions);
  for (let page = await pageBefore(null); page.ok;) {
    const { items, next } = page.value;
    records.push(...items.filter(({ action }) => ringOf(action) === ringOf("tokenRevoked")));
    if (next === null) return records.reverse();
    page = await pageBefore(Number(next));
  }
  return undefined;
}

/** Null if no token has this ID, and undefined if the cluster cannot be read. */
async function findToken(service: Reader, id: string): Promise<TokenView | null | undefined> {
  const pageAfter = (after: string | null) =>
    service.read<IdentityList>({ kind: "tokenList", after, limit }, readOptions);
  for (let page = await pageAfter(null); page.ok; page = await pageAfter(page.value.next)) {
    const found = page.value.items.filter((item) => "id" in item).find((token) => token.id === id);
    if (found !== undefined) return found;
    if (page.value.next === null) return null;
  }
  return undefined;
}
