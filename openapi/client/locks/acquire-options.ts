/** Options of `locks.acquire` and `locks.using`. */
export type AcquireOptions = {
  /**
   * The lease TTL in milliseconds, from 500 to 86,400,000: how long the lock stays held after its
   * holder crashes. The lease is renewed every third of its TTL, and a little more often if the TTL
   * is under 5 seconds. Default: 15,000.
   */
  readonly ttlMs?: number;
  /**
   * Limits the whole wait for the lock, in milliseconds, also during an outage. The call ends within
   * half a second after it: with `wait_timeout` if the lock stayed taken, and otherwise with the
   * error of the outage. It does not limit the work under the lock. 0 tries once, which may take
   * the client's `requestTimeoutMs`. Default: `waitMs` plus that time.
   */
  readonly timeoutMs?: number;
  /**
   * The maximum time to wait in the queue, in milliseconds. Default: `timeoutMs`, or else 0, which
   * tries once. If the waiter's lease is not renewed for a whole TTL, it loses its position and
   * rejoins at the back for the remaining time. If the client's `token` is a function and stops
   * being accepted, the wait continues for up to two minutes, until that function returns a new one.
   */
  readonly waitMs?: number;
  /**
   * A descriptive label for the holder, shown when the lock is inspected. At most 256 bytes.
   * Default: the host name and process ID.
   */
  readonly owner?: string;
  /**
   * The maximum number of concurrent holders, including this one, from 1 to 100. Default: 1, an
   * exclusive lock. The lock is granted only if every current holder's limit also allows one more.
   * For a read-write lock, writers pass 1 and readers pass 100. If every client passes 3, the lock
   * is a semaphore.
   *
   * Fencing tokens do not order concurrent holders, so use `fencedPostgres` and `fencedRedis` only
   * with exclusive locks.
   */
  readonly limit?: number;
  /**
   * Makes the lock reentrant for one unit of work. Use a random value. While the lock is held with
   * this key, another acquire with the same key gets the same fencing token immediately, in any
   * process of the same principal. The lock is free once all of these holds are released.
   */
  readonly reentryKey?: string;
  /**
   * If this hold ends without a release, the lock is not granted again for this many milliseconds,
   * from 1 to 60,000. Use it for resources that cannot check fencing tokens.
   */
  readonly lockDelayMs?: number;
  /**
   * Stop renewing after this many milliseconds, so that the hold expires within its TTL. Use it for
   * work that may hang. Default: renew until released.
   */
  readonly renewForMs?: number;
  /**
   * Cancels the acquisition: leaves the queue, or releases a lock that was just granted. The call
   * waits at most 250 ms for that, even during an outage. It does not end a hold, but `using` then
   * waits only that long for its release.
   */
  readonly signal?: AbortSignal;
};

/** For a candidate, which treats errors differently once the cluster has queued it. */
export type ObservedOptions = AcquireOptions & { readonly onQueued?: () => void };
