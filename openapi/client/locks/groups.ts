import { pagesOf } from "../connection/calls.ts";
import type { Transport } from "../connection/transport.ts";
import type { ClientError, ProblemOf } from "../errors.ts";
import { defined, type ReadOptions } from "../options.ts";
import { ok, type Result, type Succeeded } from "../result.ts";
import { type ObserveOptions, openWatch, type WatchFailure } from "../watches/watch.ts";
import type { ElectionClient, LeadError, LeadOptions } from "./elections.ts";
import type { Hold } from "./hold.ts";
import type { LockClient } from "./locks.ts";

/**
 * Options of `groups.join`.
 *
 * @category Optional
 */
export type JoinOptions = Omit<LeadOptions, "candidate"> & {
  /**
   * This member's name, such as its host and process id. Only one member can have a name at a time.
   */
  readonly member: string;
  /** The value that observers see for this member, such as its URL. At most 256 bytes. */
  readonly about?: string;
};

/**
 * A current member. A member that rejoins gets a higher fencing token.
 *
 * @category Optional
 */
export type GroupMember = {
  readonly member: string;
  readonly about: string | null;
  readonly fence: number;
};

/**
 * An item from `groups.observe`: all members, ordered by name. `failed` is always the last item.
 *
 * @category Optional
 */
export type GroupItem =
  | {
      readonly kind: "members";
      readonly members: readonly GroupMember[];
      readonly revision: number;
    }
  | { readonly kind: "failed"; readonly error: WatchFailure };

/**
 * Group membership, for service discovery, sharing work, or waiting until enough processes have
 * started.
 *
 * @category Optional
 */
export type GroupClient = {
  /**
   * Joins the group and stays a member while `work` runs. It behaves and fails like
   * `elections.lead`: if the membership is lost, the client rejoins and runs `work` again.
   *
   * @example
   * ```ts
   * const stop = new AbortController();
   * const options = { member: "worker-1", about: "http://10.0.0.5:8080", ttlMs: 10_000, signal: stop.signal };
   * const joined = await client.groups.join("workers", options, async (hold) => {
   *   while (!hold.signal.aborted && !stop.signal.aborted) {
   *     console.log("working");
   *     await new Promise((resolve) => setTimeout(resolve, 1_000));
   *   }
   * });
   * if (!joined.ok && joined.error.code !== "aborted") throw new KeyholdError(joined.error);
   * ```
   */
  readonly join: <Value>(
    group: string,
    options: JoinOptions,
    work: (hold: Hold) => Value | Promise<Value>,
  ) => Promise<Result<Succeeded<Value>, LeadError<Value>>>;
  /**
   * Lists the current members, ordered by name.
   *
   * @example
   * ```ts
   * const workers = await unwrap(client.groups.members("workers"));
   * console.log(workers.map(({ about }) => about));
   * ```
   */
  readonly members: (
    group: string,
    options?: ReadOptions,
  ) => Promise<Result<readonly GroupMember[], ProblemOf<"listLocks"> | ClientError>>;
  /**
   * Yields the current members, and again after every change, until `signal` aborts. Iterate the
   * result only once. `onStatus` reports when the last item may be out of date.
   *
   * @example
   * ```ts
   * // Waits for three members.
   * for await (const item of client.groups.observe("workers")) {
   *   if (item.kind === "failed") throw new KeyholdError(item.error);
   *   if (item.kind === "members" && item.members.length >= 3) break;
   * }
   * ```
   */
  readonly observe: (group: string, options?: ObserveOptions) => AsyncIterable<GroupItem>;
};

/**
 * A member is a held lock under the group's prefix, so its name is unique and it expires with its
 * TTL.
 */
export function createGroupClient(
  transport: Transport,
  locks: LockClient,
  elections: ElectionClient,
): GroupClient {
  return {
    join: (group, { member, about, ...options }, work) =>
      elections.lead(
        `${group}/${member}`,
        { ...options, ...(about === undefined ? {} : { candidate: about }) },
        work,
      ),
    members: async (group, options) => {
      const prefix = `${group}/`;
      const members: GroupMember[] = [];
      for await (const page of pagesOf((next) => locks.list({ prefix, ...options, ...next }))) {
        if (!page.ok) return page;
        members.push(...page.value.items.flatMap((lock) => membersIn(prefix, lock)));
      }
      return ok(members);
    },
    observe: (group, options = {}) => observeGroup(transport, `${group}/`, options),
  };
}

async function* observeGroup(
  transport: Transport,
  prefix: string,
  { signal, onStatus }: ObserveOptions,
): AsyncGenerator<GroupItem, void, undefined> {
  const members = new Map<string, GroupMember>();
  const targets = [{ kind: "lock", prefix }] as const;
  for await (const item of openWatch(transport, {
    targets,
    resync: true,
    ...defined({ signal, onStatus }),
  })) {
    if (item.kind === "failed") yield item;
    if (item.kind !== "snapshot" && item.kind !== "events") continue;
    let hasNews = item.kind === "snapshot";
    if (item.kind === "snapshot") {
      members.clear();
      for (const lock of item.locks)
        for (const member of membersIn(prefix, lock)) members.set(lock.name, member);
    } else {
      for (const event of item.events) {
        if (event.kind === "lockReleased") hasNews = members.delete(event.name) || hasNews;
        if (event.kind !== "lockGranted" && event.kind !== "lockUpdated") continue;
        members.set(event.name, memberOf(prefix, event.name, event));
        hasNews = true;
      }
    }
    if (hasNews)
      yield {
        kind: "members",
        members: [...members.values()].sort(byName),
        revision: item.revision,
      };
  }
}

type Holder = { readonly owner: string | null; readonly fence: number };

/** A lock that has only waiters yields no member. */
function membersIn(
  prefix: string,
  { name, holders }: { readonly name: string; readonly holders: readonly Holder[] },
) {
  return holders.slice(0, 1).map((holder) => memberOf(prefix, name, holder));
}

function memberOf(prefix: string, name: string, { owner, fence }: Holder): GroupMember {
  return { member: name.slice(prefix.length), about: owner, fence };
}

function byName(a: GroupMember, b: GroupMember): number {
  return a.member < b.member ? -1 : 1;
}
