/**
 * How a node resolves names. Every connection that it opens must use `lookup`, so it cannot use
 * `fetch`.
 */
import { ADDRCONFIG, getDefaultResultOrder, type LookupAddress } from "node:dns";
import { isIP, type LookupFunction } from "node:net";
import { hostLookups, queryInProcess } from "../../../openapi/client/connection/host-fetch.ts";
import { HelperUnavailable, helperOnDemand } from "./helper-process.ts";

/**
 * 32 names can hang at once without delaying another. The timeout allows for a resolver that tries
 * several search domains.
 */
const helper = helperOnDemand({ title: "lookups", threads: 64, timeoutMs: 60_000 });

async function query(hostname: string): Promise<readonly LookupAddress[]> {
  const family = isIP(hostname);
  if (family !== 0) return [{ address: hostname, family }];
  const hints = process.platform === "win32" ? 0 : ADDRCONFIG;
  try {
    return await helper().call("lookup", hostname, {
      all: true,
      hints,
      order: getDefaultResultOrder(),
    });
  } catch (error) {
    // A node that may not start a process must still find its peers. libuv keeps half of the
    // threads from lookups.
    if (error instanceof HelperUnavailable) return queryInProcess(hostname);
    throw error;
  }
}

/** The addresses that may have been too slow for a connection that then failed, oldest first. */
let abandoned: readonly string[] = [];
const abandonedMax = 256;

/**
 * Takes the error of a connection. Node.js abandons each address of a name after 250 ms, except the
 * last. If only the first one works and its host is distant, every connection would fail. So later
 * connections try that address last.
 */
export function noteAbandonedAddresses(error: Error): void {
  if (!(error instanceof AggregateError)) return;
  for (const { code, address } of error.errors)
    if (code === "ETIMEDOUT")
      abandoned = [...abandoned.filter((other) => other !== address), address].slice(-abandonedMax);
}

export function abandonedLast(found: readonly LookupAddress[]): readonly LookupAddress[] {
  return found.toSorted((a, b) => abandoned.indexOf(a.address) - abandoned.indexOf(b.address));
}

export const lookups = hostLookups((hostname) => query(hostname).then(abandonedLast));

/** The `lookup` option for every agent or request. */
export const lookup: LookupFunction = lookups.lookup;
