// Made from keyhold.yaml by generate.ts. Do not edit.
export interface paths {
    readonly "/v1/config": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List keys under a prefix
         * @description Keys in byte order of their UTF-8. All pages of one list are read at the revision of the first. When that revision was
         *     compacted meanwhile, the next page answers 410, and the client begins the list again.
         */
        readonly get: operations["listConfig"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/config/{key}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        /**
         * Read a key
         * @description With `raw` the answer is the value as it was written, byte for byte, under its own content type.
         */
        readonly get: operations["getConfig"];
        /**
         * Write a key
         * @description The body is the value, kept byte for byte with its content type, at most 1 MiB. A JSON type (`application/json`, `*+json`)
         *     must parse; `text/*` must be UTF-8; no `Content-Type` means `application/octet-stream`. Form types and content
         *     encodings are refused with 415: curl sends `application/x-www-form-urlencoded` unless it is told otherwise, which is hardly ever meant.
         *     `If-Match` and `If-None-Match` together are refused. JSON of more than 64 KiB takes turns with batches, and is refused as `overloaded` where one would be.
         *
         *     A key that begins with `_schemas/` has a JSON Schema (2020-12) as its value: that of `_schemas/payments/` is for the values of all keys that begin with
         *     `payments/`. What breaks one is refused with `schema_violation`, by whatever way it is written; and so is a schema that values break
         *     which are there already, unless `force` is given. Setting one takes the right to read what it is for.
         *
         *     In the same way the value of `_policies/payments/` is a policy (`Policy`): whether writes must be conditional (428) or have a comment, and how
         *     many keys and bytes there may be (507).
         */
        readonly put: operations["putConfig"];
        readonly post?: never;
        /**
         * Delete a key
         * @description Without `If-Match` a key that does not exist answers 404; with it 412 (`actual` null).
         */
        readonly delete: operations["deleteConfig"];
        readonly options?: never;
        readonly head?: never;
        /**
         * Change a part of a JSON value
         * @description A JSON merge patch (RFC 7396): members of objects take the place of those that are there, and null takes one away. It is merged with the newest
         *     version and written only over that one, again if somebody else wrote meanwhile. What says nothing new makes no
         *     version. An `Idempotency-Key` needs the ETag of a version in `If-Match`: that one is what a repeat is merged with, too. Numbers keep all of their digits. A key that is on a lease stays on it, whoever has that lease.
         *     A node does the patches of one key one after the other; one that has waited for half its time is refused as `overloaded`, and nothing of it is written.
         */
        readonly patch: operations["patchConfig"];
        readonly trace?: never;
    };
    readonly "/v1/leases": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List leases
         * @description Leases in the order of their grant. Each page is read at its own revision.
         */
        readonly get: operations["listLeases"];
        readonly put?: never;
        /**
         * Grant a lease
         * @description Locks and config keys can be attached to it; all of them end with it.
         */
        readonly post: operations["grantLease"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/leases/{id}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                /** @description The lease. */
                readonly id: components["parameters"]["LeaseIdInPath"];
            };
            readonly cookie?: never;
        };
        /** Inspect a lease */
        readonly get: operations["getLease"];
        readonly put?: never;
        readonly post?: never;
        /**
         * End a lease now
         * @description Its locks are released to the next waiters and its keys deleted, at most 64 of them in a revision.
         */
        readonly delete: operations["revokeLease"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/leases/{id}/keepalive": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                /** @description The lease. */
                readonly id: components["parameters"]["LeaseIdInPath"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Renew a lease
         * @description The full TTL counts again from a moment after this request was sent. It needs no `Idempotency-Key`, because renewing twice
         *     does the same as renewing once. A lease that has ended stays ended.
         */
        readonly post: operations["keepAliveLease"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/locks": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List locks that are held or waited for
         * @description Names in byte order of their UTF-8. Each page is read at its own revision and shows no waiters; `getLock` shows them.
         */
        readonly get: operations["listLocks"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/locks/{name}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        /**
         * Inspect a lock
         * @description A free lock, also one that nobody ever held, has no holders and no queue. Shows at most 100 waiters.
         */
        readonly get: operations["getLock"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/locks/{name}/acquire": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Acquire a lock, waiting in its queue if asked to
         * @description With `ttlMs` the hold gets a lease of its own; with `leaseId` it is attached to that lease. With `waitMs` 0 the request
         *     tries once (409 `lock_held`); otherwise it joins the FIFO queue for at most `waitMs`, and the answer is held back for up to
         *     `holdMs`. A request that is still in the queue then is answered 202. To go on waiting, repeat the very same request with
         *     the `idempotencyKey` of the 202; the place in the queue stays.
         *
         *     A place in the queue needs a lease that has not ended. A lease of its own begins with the wait, and its full TTL counts
         *     again from the grant. While a response is held back, its node renews the lease as long as the connection is open; every
         *     repeat of the request renews it as well. Between them, keep it alive yourself (`POST /v1/leases/{id}/keepalive`) if
         *     that takes longer than the TTL. So a waiter whose client is gone leaves the queue within one TTL after its connection
         *     ended, and does not keep others waiting for longer; a later repeat answers 410 `lease_gone`. A client that still wants the
         *     lock joins again, at the end of the queue, with a new `Idempotency-Key`. The end of `waitMs` and a cancel also end a wait.
         *
         *     With a `limit` above 1 others may hold the lock as well. Nobody passes the queue: while somebody waits who must be alone, everybody
         *     who comes later waits, too.
         */
        readonly post: operations["acquireLock"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/locks/{name}/release": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Release a hold
         * @description The next waiter is granted in the same log entry, at a revision of its own. A hold's own lease ends with it. A hold that was entered several times ends with as many releases, so give each an `Idempotency-Key`.
         */
        readonly post: operations["releaseLock"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/locks/{name}/verify": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Ask whether a fence still holds the lock
         * @description A linearizable read. The answer may be out of date when it arrives; what protects a resource is that it compares fences itself.
         */
        readonly post: operations["verifyLock"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/locks/{name}/queue/{ticket}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
                /** @description The ticket that a 202 returned, or that the lock's queue shows. */
                readonly ticket: components["schemas"]["Ticket"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        readonly post?: never;
        /**
         * Take a waiter out of the queue
         * @description Answers 404 `ticket_not_found` when nobody waits under this ticket (any more), also when it was granted meanwhile.
         */
        readonly delete: operations["cancelWait"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/locks/{name}/holder": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        readonly post?: never;
        /**
         * End a hold without its holder
         * @description For administrators. Of several holders it ends the one who has had the lock for longest. The old holder may still believe for a while that it holds the lock; only fences protect against
         *     that. A free lock answers 409 `not_holder`.
         */
        readonly delete: operations["breakLock"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/locks/{name}/ask": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Ask the holder to let go
         * @description For whoever could also break the lock, and would rather wait. Everybody who holds it is told with the next renewal of their lease (`releaseAsked`), and at once over Socket.IO
         *     (`lock:asked`). Nothing else happens: the hold goes on for as long as its holder likes. A free lock answers 409 `not_holder`.
         */
        readonly post: operations["askForRelease"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/batch": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Many operations in one request
         * @description Up to 512 operations in at most 1 MiB, each with its own answer, in the same order. Each is what a request of its own would be, for much
         *     less work: an operation that fails does not affect the others, and **nothing is atomic**. An operation that does not fit its schema is
         *     answered with `invalid_request` in its place; only a body that is no batch at all, or is beyond the bounds of any JSON body, is refused as a whole.
         *
         *     Operations on the same key, lock name or lease are carried out one after the other, in the order of the batch; one that names a lease for
         *     its key or lock also keeps its place among the renewals and revocations of that lease. With `inOrder: false` all
         *     begin together, like requests that are sent at the same moment, which takes less time when keys repeat.
         *
         *     The answer comes when the last operation has ended; `Keyhold-Timeout-Ms` is the time for all of them. One whose turn comes later is not
         *     begun, and answers 503 `overloaded` with the limit `batchTimeoutMs`. Answers to reads have 1 MiB together: a read beyond that answers 503
         *     `overloaded` with the limit `batchAnswerBytes`. Send these again.
         */
        readonly post: operations["runBatch"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/add/{key}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Count
         * @description Adds `by` to the whole number that a key has, and answers the sum. A key that does not exist counts as 0, and is created. However many add at once, each
         *     has a sum of its own, and none is lost. With `min` or `max` a sum beyond it is refused (`out_of_range`) and nothing is written: so `{"by":-1,"min":0}` takes one of what is left.
         *
         *     The content type of the key stays, and so does its lease unless `leaseId` names another one. Schemas and policies count as for a `PUT`; an addition meets what a policy asks for with
         *     `preconditionRequired` by itself, since it overwrites nothing.
         */
        readonly post: operations["addConfig"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/check/{key}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Ask whether a value could be written
         * @description Holds the body against the schemas of the key as a `PUT` would, and writes nothing. With a schema as the value, for a key that begins with
         *     `_schemas/`, it tells which values that are there would break it. Whether the version is as expected, and whether there is room, is decided when something is written.
         */
        readonly post: operations["checkConfig"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/policies": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * The policies that count, and how much room they leave
         * @description Those for prefixes of which the caller may read everything. A policy is set as the value of a key: `PUT /v1/config/_policies/payments/`.
         */
        readonly get: operations["getPolicies"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/resolve/{key}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        /**
         * Read a key with the values that it refers to
         * @description An object such as `{"$ref":"keyhold:payments/db/host"}` in a JSON value refers to another key. The answer has the value of that key in its place, and all of them are
         *     as they were at `revision`. References may be in values that were referred to. At most 256 are followed, 8 one after the other, and all values have together as many bytes as one may have.
         *     It takes the right to read every key on the way.
         */
        readonly get: operations["resolveConfig"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/history/{key}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        /**
         * The versions that a key had
         * @description The newest first, as far back as they are kept; who wrote each, when and why, and the revision that replaced or deleted it. A key that does not
         *     exist any more has a history; one that never existed has an empty one.
         */
        readonly get: operations["getConfigHistory"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/watch": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Changes as they are committed, as server-sent events
         * @description One event for each revision that changes something under `prefix`, in order, none left out and none twice: `id` is the revision, `event` is
         *     `change`, and `data` a `WatchBatch`. Now and then a `progress` event says up to which revision there was nothing more. An `EventSource` goes on by itself
         *     at any node where it was, since it sends the last `id` as `Last-Event-ID`. The last event may be `end`, with a `WatchError` that says why.
         *     Where nodes ask for tokens, use `fetch` or the SDK: an `EventSource` cannot send one.
         *
         *     With `kind=audit` each `event` is `audit`, with an `AuditRecord` as `data`; `id` and `from` are numbers of records then, not revisions.
         *
         *     Other kinds than config take the right to read those. Whoever watches a lot, or wants the present first, uses the Socket.IO protocol (`x-socket-io`), as the SDK does.
         */
        readonly get: operations["streamChanges"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/txn": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Write several keys together, if conditions hold
         * @description Makes all of `writes` at one revision when every condition holds, and all of `otherwise` when one does not; which is decided at the moment
         *     when they are written. Watchers get them as one batch. With a `lock` and its `fence` among the conditions, a write counts only while its
         *     author still holds that lock: whoever was paused, and lost it, changes nothing.
         *
         *     `reads` are answered as the keys are at the `revision` of the transaction, after its writes, each as `getConfig` would be: one that fails undoes nothing.
         *
         *     A schema and the values that it asks for can be written together: they are checked against the schemas as they will be.
         *
         *     Up to 64 conditions and 64 writes in at most 1 MiB; a list writes each key once. A write that is refused (an unknown lease, no room)
         *     refuses all of them. It takes the rights for everything that is named: `config:read` and `lock:read` for conditions, `config:write` and
         *     `config:delete` for writes.
         */
        readonly post: operations["runTransaction"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/acquire": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Acquire several locks, all or none
         * @description Tries once, in one log entry: either all locks are granted, each with a fence of its own, or none is, and `lock_held` names the first that is taken.
         *     It never holds one lock while it waits for another, so it cannot deadlock; to wait, queue for the lock that was named, and ask for the others with its lease.
         *     While hundreds of expired holds of these locks are still being ended, it can answer `lock_held` with `remainingMs` 0: ask again.
         *
         *     With `ttlMs`, or with the lease that a hold owns, the locks also end together: releasing or breaking any of them ends all, and the lease.
         */
        readonly post: operations["acquireLocks"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/keepalive": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Renew many leases
         * @description Up to 1,000 leases in one log entry. One that has ended does not affect the others.
         */
        readonly post: operations["keepAliveLeases"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/elections/{name}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        /**
         * Who leads
         * @description An election is the lock of the same name: its holder leads, its waiters are the other candidates. To observe it, watch the target `election`, over Socket.IO or
         *     with `GET /v1/watch?kind=election&key=`.
         */
        readonly get: operations["getElection"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/elections/{name}/campaign": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Stand for election
         * @description Waits in the queue as `acquireLock` does, by default for a day, and is repeated in the same way after a 202. The leader keeps its lease alive.
         */
        readonly post: operations["campaign"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/elections/{name}/proclaim": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Change the leader's value
         * @description The leader and its fence stay; observers get `lockUpdated`. It gives any hold of a lock another `owner` in the same way.
         */
        readonly post: operations["proclaim"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/elections/{name}/resign": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Stop leading
         * @description The next candidate leads from the same log entry on.
         */
        readonly post: operations["resign"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/groups/{name}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        /**
         * Who is in a group
         * @description A member is whoever holds the lock `{name}/{member}`, so it is gone with its lease. To follow a group, watch the target `group`, over Socket.IO or with
         *     `GET /v1/watch?kind=group&key=`.
         */
        readonly get: operations["listGroup"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/groups/{name}/join": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Join a group
         * @description A name that another member has answers 409 `lock_held`. The member keeps its lease alive.
         */
        readonly post: operations["joinGroup"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/groups/{name}/leave": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Leave a group
         * @description Takes what the join answered.
         */
        readonly post: operations["leaveGroup"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/barriers/{key}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Wait until all parties have arrived
         * @description A barrier is a counter of arrivals under `key`: each `parties` of them are a round, and pass together. It can be used again at once, so arriving a second time
         *     waits until all are done. All parties name the same number. A party that has arrived counts for good, even if it dies; deleting the key resets the barrier, and
         *     answers those who still wait with 404.
         *
         *     The answer is held back for up to `holdMs`. After a 202, ask again with its `ticket`, which only waits; a request without one is another arrival.
         */
        readonly post: operations["arriveAtBarrier"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/diff/{key}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        /**
         * What changed between two revisions
         * @description The difference as a JSON Patch (RFC 6902), in which each operation also says what was there `before`. Objects are compared member by member; lists, text and bytes
         *     (in base64) as a whole, and so are values with more than 1,000 differences, or 256 KiB together. A key that existed at neither revision is not found.
         */
        readonly get: operations["diffConfig"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/rollback/{key}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Bring an old version back
         * @description Writes a new version with the value and the content type that the key had at `toRevision`; history loses nothing. It is a `PUT` in all other respects: the key is on no
         *     lease afterwards, and schemas and policies count. 404 when the key did not exist then.
         */
        readonly post: operations["rollbackConfig"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/rollback": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Bring all keys under a prefix back to a revision
         * @description Undoes what happened to them between `toRevision` and `fromRevision` (by default the newest), in one transaction: keys that were changed or deleted get their old values, and those
         *     that were created are deleted, which takes `config:write` and `config:delete` for each of them. If one of these has changed since `fromRevision`, nothing is written (412). Keys on leases, staged changes, and
         *     keys that the caller may not read are left alone. As in any transaction, at most 64 keys and 1 MiB may differ (413).
         *
         *     `dryRun` only says what would be done. An `Idempotency-Key` needs `fromRevision`, such as that of a dry run, so that a repeat is the same transaction.
         */
        readonly post: operations["rollbackPrefix"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/rollouts/{key}/start": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Give a new value to some clients first
         * @description The key keeps its value and gets a `rollout` beside it, which every read and every watch shows; each client decides by `Rollout` which of the two is its own, as `config.live` does. The start, each step and
         *     the end are versions of the key. When the last step is over the value is promoted. Starting again replaces a rollout that is under way, and any other write to the key ends it.
         *
         *     The value is JSON, and is checked against schemas and policies now. `healthKey`, which takes the right to read it, must be `true` now (409 `rollout_unhealthy`); once it is anything else, or gone, the rollout is aborted.
         */
        readonly post: operations["startRollout"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/rollouts/{key}/promote": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Give the value of a rollout to all clients
         * @description It becomes the value of the key, whatever step the rollout is at.
         */
        readonly post: operations["promoteRollout"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/rollouts/{key}/abort": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Take a rollout back
         * @description All clients use the value of the key again. No policy and no quota refuses this.
         */
        readonly post: operations["abortRollout"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/approve/{key}": {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: never;
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Make a change that somebody else has staged
         * @description Under a policy with `approvalRequired` one principal writes the new value to `_staged/{key}`, or `null` with the content type `application/vnd.keyhold.deletion+json` for a deletion. Another one
         *     approves it, and names the modRevision of what it has reviewed: the key is changed and the staged change deleted, in one transaction. To reject a change, delete it.
         *
         *     It takes the rights to read and delete the staged change, and to read and write (or delete) the key.
         */
        readonly post: operations["approveChange"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/dump": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * All keys under a prefix in one answer
         * @description One entry on each line, all at one revision, made while they are sent. The last line has no key: it says `revision` and `count`, and an answer without it is not complete.
         */
        readonly get: operations["dumpConfig"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/compact": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Drop old revisions now
         * @description History is compacted by itself; this is for what must not stay readable, such as a secret that was overwritten. `revision` becomes the oldest that can be read, whatever watchers still need; versions that a policy
         *     keeps stay. It takes a log entry for each 128 revisions: `compactRevision` of `GET /v1/cluster` shows how far it is.
         */
        readonly post: operations["compactHistory"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/cluster": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * The state of the answering node and of its cluster
         * @description The node that was asked answers from what it knows. No leader is needed.
         */
        readonly get: operations["getCluster"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/cluster/nodes": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * How every node sees itself
         * @description The node that was asked asks the other members, and waits for a second at most. A learner that has not joined yet is not asked. Answers may be half a second old.
         */
        readonly get: operations["listNodes"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/cluster/members": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Add a node as a learner
         * @description A learner receives all entries and has no vote. The node may be started before or after this request (`keyhold server --join`).
         *     Adding a learner again under the same addresses changes nothing, and is answered once a majority has agreed. The id of a
         *     removed member is refused for ever; a cluster has at most 8,192 ids, those of removed members included.
         */
        readonly post: operations["addMember"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/cluster/members/{id}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                /** @description The member. */
                readonly id: components["parameters"]["MemberId"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        readonly post?: never;
        /**
         * Remove a member
         * @description A voter leaves through a joint phase, and the answer comes when that is over. A leader that removes itself steps down
         *     afterwards. The removed node stops by itself. Removing it again changes nothing.
         */
        readonly delete: operations["removeMember"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/cluster/members/{id}/promote": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                /** @description The member. */
                readonly id: components["parameters"]["MemberId"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Make a learner a voter
         * @description Refused while the learner lags, with the number of entries that it lacks. Promoting a voter changes nothing.
         */
        readonly post: operations["promoteMember"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/cluster/members/{id}/replace": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                /** @description The member. */
                readonly id: components["parameters"]["MemberId"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Put a learner in the place of a voter
         * @description Removes the voter and promotes the learner `by` in one joint change, so that the number of voters stays the same; the
         *     voter may be dead. Repeating a replacement that was made changes nothing.
         */
        readonly post: operations["replaceMember"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/cluster/transfer": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        /**
         * Hand leadership over
         * @description To the voter `to`, or to the one with the longest log. Writes wait for some milliseconds meanwhile. Handing over to the node
         *     that leads already changes nothing.
         */
        readonly post: operations["transferLeadership"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/snapshot": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Save the whole store
         * @description Everything that the store holds at one revision, while writes go on: one JSON object a line, as the schema `SnapshotLine` says. First comes
         *     the head, last the end, with a checksum of all that precedes it. **Without its end a snapshot is incomplete**: the node breaks the
         *     connection off when it cannot go on, among others when history was compacted before the client had read it all.
         *
         *     Locks and leases are there to be looked at. `keyhold snapshot restore` makes a new cluster of the keys that belong to no lease.
         *     A node without a leader answers with `consistency=stale`.
         */
        readonly get: operations["getSnapshot"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/identity/self": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Who the caller is, and what it may do
         * @description With identity off there is no principal, and everything is allowed.
         */
        readonly get: operations["getSelf"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/identity/permission": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Whether the caller may do something
         * @description Asks without doing it. Without `name` and `prefix` it is asked for everything of the kind.
         */
        readonly get: operations["getPermission"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/identity/roles": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List roles
         * @description In byte order of their names. `admin` is built in and grants everything.
         */
        readonly get: operations["listRoles"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/identity/roles/{role}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                /** @description The role. */
                readonly role: components["schemas"]["IdentityName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        /**
         * Make a role, or replace what it grants
         * @description It counts at once, for every principal that has the role. There are no grants that forbid; what is not granted is refused.
         */
        readonly put: operations["putRole"];
        readonly post?: never;
        /** Delete a role that nobody has */
        readonly delete: operations["deleteRole"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/identity/principals": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List principals
         * @description People and programs with their roles, in byte order of their names.
         */
        readonly get: operations["listPrincipals"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/identity/principals/{principal}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                /** @description The principal. */
                readonly principal: components["schemas"]["IdentityName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        /** Make a principal, or replace its roles */
        readonly put: operations["putPrincipal"];
        readonly post?: never;
        /**
         * Delete a principal with all its tokens
         * @description What it holds stays until its leases end. Nobody renews them any more.
         */
        readonly delete: operations["deletePrincipal"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/identity/principals/{principal}/limits": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                /** @description The principal. */
                readonly principal: components["schemas"]["IdentityName"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        /**
         * Say how many leases a principal may have
         * @description Each hold and each wait has a lease, unless it names one. One more is answered 429 `limit_reached`; renewals and releases never are. Leases from before there was a limit
         *     count from their next renewal on.
         */
        readonly put: operations["limitPrincipal"];
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/identity/tokens": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List tokens
         * @description In byte order of their ids. The secret in a token is shown once, when it is created.
         */
        readonly get: operations["listTokens"];
        readonly put?: never;
        /**
         * Create a token for a principal
         * @description Its older tokens go on to count, so that a new one can take their place without a gap: create, distribute, revoke. The answer is the
         *     only one with the whole token. With an `Idempotency-Key` a repeat creates no second one: it is answered 422 `request_mismatch` with the id of
         *     the first. Revoke that, and create another one under a new key.
         */
        readonly post: operations["createToken"];
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/identity/tokens/{token}": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path: {
                /** @description The id of the token; never the token itself. */
                readonly token: components["schemas"]["TokenId"];
            };
            readonly cookie?: never;
        };
        readonly get?: never;
        readonly put?: never;
        readonly post?: never;
        /**
         * Revoke a token
         * @description From the moment of the answer no node takes a write with it, nor answers a linearizable read. Its watches end.
         */
        readonly delete: operations["revokeToken"];
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/v1/audit": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * List who did what
         * @description One record for each thing that was done to identity, to members, or to the lock of somebody else, the newest first. There are no values in
         *     it. The last 10,000 of broken locks are kept, and the last 10,000 of everything else, so that neither displaces the other. Numbers rise
         *     by one over both, so that whoever collects them (`after`) sees whether one is missing. What was refused changed nothing, and is in the log of
         *     the node that refused it.
         */
        readonly get: operations["listAudit"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/livez": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Whether the process serves requests */
        readonly get: operations["getLiveness"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/readyz": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /**
         * Whether the node should get traffic
         * @description A node is ready when it knows a leader, lags at most 1,000 entries in applying what is committed, does not lack a part of its log that was lost, and is not shutting down.
         */
        readonly get: operations["getReadiness"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/metrics": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** Prometheus metrics */
        readonly get: operations["getMetrics"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
    readonly "/openapi.json": {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        /** This document as JSON */
        readonly get: operations["getOpenApi"];
        readonly put?: never;
        readonly post?: never;
        readonly delete?: never;
        readonly options?: never;
        readonly head?: never;
        readonly patch?: never;
        readonly trace?: never;
    };
}
export type webhooks = Record<string, never>;
export interface components {
    schemas: {
        /**
         * @description The store's counter; 0 is the empty store.
         * @example 42
         */
        readonly Revision: number;
        /**
         * @description The revision at which a hold was granted.
         * @example 44
         */
        readonly Fence: number;
        /**
         * @description The revision at which a waiter joined a queue.
         * @example 46
         */
        readonly Ticket: number;
        /**
         * @description Never reused.
         * @example l44
         */
        readonly LeaseId: string;
        /**
         * @description 1 to 480 bytes of UTF-8, no control characters, no `.` or `..` between slashes.
         * @example payments/db/pool
         */
        readonly Key: string;
        /** @example 3f0c5f1e-6a57-4a43-9d7a-9d1c5f7f4f10 */
        readonly IdempotencyKey: string;
        /**
         * @description A `StoreId`, a dot, and an index of its log.
         * @example 0b8b3a52-6c0e-4f5e-9f57-6a3c1d2e4f50.1042
         */
        readonly Position: string;
        /**
         * @description A modRevision in quotes; in requests the quotes may be left out.
         * @example "41"
         */
        readonly EntityTag: string;
        /**
         * @default linearizable
         * @enum {string}
         */
        readonly Consistency: "linearizable" | "stale";
        /**
         * @description What the lease has left as this answer is made; count it from when the request was sent, never from when the answer came: the node may have been paused.
         *     When a long wait leaves nothing that way, renew the lease before using the lock. Less than `ttlMs` on a lease that was there before,
         *     and in the answer to a repeat, of which it is the one field that is not remembered. 0 when the lease or the hold has ended since. Nodes of older versions leave it out.
         */
        readonly GrantRemainingMs: number;
        /**
         * @description 500 ms to 24 h.
         * @example 15000
         */
        readonly TtlMs: number;
        /**
         * @description The longest time in the queue; 0 tries once.
         * @default 0
         */
        readonly WaitMs: number;
        /**
         * @description Who holds, waits or renews, for people; it decides nothing. At most 256 bytes of UTF-8.
         * @example worker-1
         */
        readonly Owner: string;
        /** @description Cluster time that was left at the moment of the answer. */
        readonly RemainingMs: number;
        readonly ConfigItem: {
            readonly key: components["schemas"]["Key"];
            /**
             * @description Of a JSON content type: the JSON. Of `text/*`: a string. Of anything else: the bytes in base64, and `encoding` says so.
             *     Absent from lists of keys only.
             */
            readonly value?: unknown;
            /**
             * @description Present when `value` is base64.
             * @constant
             */
            readonly encoding?: "base64";
            /** @example application/json */
            readonly contentType: string;
            /** @description 1, 2, ... since the key was created. */
            readonly version: number;
            readonly createRevision: components["schemas"]["Revision"];
            readonly modRevision: components["schemas"]["Revision"];
            /** @description The key is deleted when this lease ends; null when it has none. */
            readonly leaseId: components["schemas"]["LeaseId"] | null;
            readonly rollout?: components["schemas"]["Rollout"];
            readonly author: string | null;
            readonly comment: string | null;
            /**
             * Format: date-time
             * @description By the wall clock of the leader, for people.
             */
            readonly updatedAt: string;
        };
        readonly ConfigEntry: components["schemas"]["ConfigItem"] & {
            readonly value: unknown;
        };
        readonly ConfigPage: {
            readonly items: readonly components["schemas"]["ConfigItem"][];
            /** @description For the next page, also after one with few items or none; null after the last. */
            readonly cursor: string | null;
            readonly revision: components["schemas"]["Revision"];
        };
        readonly ConfigVersion: components["schemas"]["ConfigEntry"] & {
            /** @description The revision that replaced or deleted this version; null while it is the newest. */
            readonly endRevision: components["schemas"]["Revision"] | null;
        };
        readonly ConfigHistoryPage: {
            readonly items: readonly components["schemas"]["ConfigVersion"][];
            /** @description For the next page, also after one with few items or none; null after the last. */
            readonly cursor: string | null;
            readonly revision: components["schemas"]["Revision"];
        };
        readonly ConfigWritten: {
            readonly key: components["schemas"]["Key"];
            readonly created: boolean;
            readonly version: number;
            readonly createRevision: components["schemas"]["Revision"];
            readonly modRevision: components["schemas"]["Revision"];
        };
        readonly AddRequest: {
            /** @description What is added; 1 by default. */
            readonly by?: number;
            /** @description The least that the sum may be. */
            readonly min?: number;
            /** @description The most that the sum may be. */
            readonly max?: number;
            /** @description `absent` only creates, `exists` only adds to what is there, a number is the modRevision that the key must have. */
            readonly expect?: ("absent" | "exists") | components["schemas"]["Revision"];
            readonly leaseId?: components["schemas"]["LeaseId"];
            readonly comment?: string;
        };
        readonly ConfigAdded: {
            readonly key: components["schemas"]["Key"];
            /** @description The sum. */
            readonly value: number;
            readonly created: boolean;
            readonly version: number;
            readonly createRevision: components["schemas"]["Revision"];
            readonly modRevision: components["schemas"]["Revision"];
        };
        readonly ConfigDeleted: {
            readonly key: components["schemas"]["Key"];
            readonly revision: components["schemas"]["Revision"];
        };
        /**
         * @description What the keys under a prefix ask of their writers. What is left out is not asked for.
         * @example {
         *       "preconditionRequired": true,
         *       "keysMax": 1000
         *     }
         */
        readonly Policy: {
            /** @description A write says which version it expects, or, in a transaction, which lock its author holds. */
            readonly preconditionRequired?: boolean;
            /** @description A put has a comment, for the history. */
            readonly commentRequired?: boolean;
            /** @description A change is staged by one principal and made by another: `approveChange`. */
            readonly approvalRequired?: boolean;
            /** @description Keys that there may be. Deleting always passes. */
            readonly keysMax?: number;
            /** @description Bytes of all values together. Deleting passes, and a value that becomes no larger. */
            readonly bytesMax?: number;
            /** @description So many versions stay in the history of a key when they leave the window of old revisions, which all keys have. With `keptMsMax`, versions stay as long as both allow it. */
            readonly keptVersionsMax?: number;
            /** @description For so many ms they stay after they left the window. */
            readonly keptMsMax?: number;
        };
        readonly Policies: {
            readonly items: readonly {
                /** @description What the keys begin with that it is for. */
                readonly prefix: string;
                readonly policy: components["schemas"]["Policy"];
                readonly keys: number;
                /** @description Of all their values. */
                readonly bytes: number;
                /** @description Keys that were there before the policy are still being counted. */
                readonly counting: boolean;
            }[];
        };
        readonly ConfigResolved: {
            readonly key: components["schemas"]["Key"];
            /** @description Any JSON. */
            readonly value: unknown;
            readonly revision: components["schemas"]["Revision"];
            /** @description The modRevision of each key that was referred to. */
            readonly references: {
                readonly [key: string]: components["schemas"]["Revision"];
            };
        };
        readonly ConfigChecked: {
            readonly key: components["schemas"]["Key"];
            /** @constant */
            readonly valid: true;
        };
        readonly SchemaViolation: {
            /** @description Whose value it is. */
            readonly key: string;
            /** @description What the keys begin with that the schema is for; `_schemas/` when the value is no schema itself. */
            readonly prefix: string;
            /** @description The place in the value as a JSON pointer; empty for all of it. */
            readonly path: string;
            /** @description What is wrong there. */
            readonly message: string;
        };
        readonly LeaseRequest: {
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly owner?: components["schemas"]["Owner"];
        };
        readonly LeaseGranted: {
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly remainingMs?: components["schemas"]["GrantRemainingMs"];
            readonly revision: components["schemas"]["Revision"];
        };
        readonly LeaseRenewed: {
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly releaseAsked?: components["schemas"]["ReleaseAsked"];
        };
        /** @description The last time that somebody asked for a lock of this lease; absent while nobody has. It names the fence of the hold, which may have ended since. */
        readonly ReleaseAsked: {
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
            readonly revision: components["schemas"]["Revision"];
            /** @description Who asks: the principal, where nodes ask for tokens. */
            readonly by: string | null;
            readonly reason: string | null;
        };
        readonly LeaseRevoked: {
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly revision: components["schemas"]["Revision"];
        };
        /**
         * @example {
         *       "leaseId": "l44",
         *       "ttlMs": 15000,
         *       "remainingMs": 9000,
         *       "owner": "worker-1",
         *       "grantRevision": 44,
         *       "ownedByLock": "orders/42",
         *       "holdings": [
         *         {
         *           "kind": "lock",
         *           "name": "orders/42"
         *         }
         *       ]
         *     }
         */
        readonly Lease: {
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly remainingMs: components["schemas"]["RemainingMs"];
            readonly owner: string | null;
            readonly grantRevision: components["schemas"]["Revision"];
            /** @description The lock whose wait or hold owns this lease; it ends with that. */
            readonly ownedByLock: string | null;
            readonly holdings: readonly components["schemas"]["LeaseHolding"][];
        };
        readonly LeaseHolding: {
            /** @constant */
            readonly kind: "lock";
            readonly name: components["schemas"]["Key"];
        } | {
            /** @constant */
            readonly kind: "waiter";
            readonly name: components["schemas"]["Key"];
            readonly ticket: components["schemas"]["Ticket"];
        } | {
            /** @constant */
            readonly kind: "config";
            readonly key: components["schemas"]["Key"];
        };
        readonly LeasePage: {
            readonly items: readonly components["schemas"]["Lease"][];
            /** @description For the next page, also after one with few items or none; null after the last. */
            readonly cursor: string | null;
            readonly revision: components["schemas"]["Revision"];
        };
        /** @description The name of a role or a principal. */
        readonly IdentityName: string;
        /** @description Names a token; it is no secret. */
        readonly TokenId: string;
        /** @enum {string} */
        readonly Verb: "read" | "write" | "delete" | "acquire" | "break" | "manage";
        /** @enum {string} */
        readonly ResourceKind: "config" | "lock" | "lease" | "cluster" | "identity" | "audit";
        /**
         * @description What may be done to what. Only `config` and `lock` take a name or a prefix; without one the grant is for everything of its kind. Leases and
         *     holds belong to the principal that began them; `read` and `manage` on leases are for those of others.
         */
        readonly Grant: {
            readonly kind: components["schemas"]["ResourceKind"];
            readonly verbs: readonly components["schemas"]["Verb"][];
            readonly prefix?: string;
            readonly exact?: components["schemas"]["Key"];
        };
        readonly Role: {
            readonly name: components["schemas"]["IdentityName"];
            readonly grants: readonly components["schemas"]["Grant"][];
        };
        readonly RoleRequest: {
            readonly grants: readonly components["schemas"]["Grant"][];
        };
        readonly RolePage: {
            readonly items: readonly components["schemas"]["Role"][];
            /** @description For the next page, also after one with few items or none; null after the last. */
            readonly cursor: string | null;
            readonly revision: components["schemas"]["Revision"];
        };
        readonly Principal: {
            readonly name: components["schemas"]["IdentityName"];
            readonly roles: readonly components["schemas"]["IdentityName"][];
            /** @description How many leases it may have, and has. Absent while nobody limits them. */
            readonly leases?: {
                readonly max: number;
                readonly count: number;
            };
        };
        readonly PrincipalLimits: {
            /** @description Null: as many as there can be. */
            readonly leasesMax: number | null;
        };
        readonly PrincipalRequest: {
            readonly roles: readonly components["schemas"]["IdentityName"][];
        };
        readonly PrincipalPage: {
            readonly items: readonly components["schemas"]["Principal"][];
            /** @description For the next page, also after one with few items or none; null after the last. */
            readonly cursor: string | null;
            readonly revision: components["schemas"]["Revision"];
        };
        readonly Token: {
            readonly id: components["schemas"]["TokenId"];
            readonly principal: components["schemas"]["IdentityName"];
            readonly label: string | null;
            /**
             * Format: date-time
             * @description Null when it does not expire.
             */
            readonly expiresAt: string | null;
            /** Format: date-time */
            readonly createdAt: string;
        };
        readonly TokenRequest: {
            readonly principal: components["schemas"]["IdentityName"];
            /** @description How long it counts from now on. Without it the token does not expire. */
            readonly expiresInMs?: number;
            /** @description For people: where it is used. */
            readonly label?: string;
        };
        readonly TokenCreated: {
            readonly id: components["schemas"]["TokenId"];
            /** @description For `Authorization: Bearer`. It is not shown again. */
            readonly token: string;
            readonly principal: components["schemas"]["IdentityName"];
            /** Format: date-time */
            readonly expiresAt: string | null;
        };
        readonly TokenPage: {
            readonly items: readonly components["schemas"]["Token"][];
            /** @description For the next page, also after one with few items or none; null after the last. */
            readonly cursor: string | null;
            readonly revision: components["schemas"]["Revision"];
        };
        /** @enum {string} */
        readonly AuditAction: "rolePut" | "roleDeleted" | "principalPut" | "principalLimited" | "principalDeleted" | "tokenCreated" | "tokenRevoked" | "adminCreated" | "identityRecovered" | "lockBroken" | "holdReleased" | "waitCancelled" | "leaseRevoked" | "memberAdded" | "memberPromoted" | "memberRemoved" | "storeRestored";
        readonly AuditRecord: {
            readonly number: number;
            /** Format: date-time */
            readonly at: string;
            readonly action: components["schemas"]["AuditAction"];
            /** @description The name of the role, principal or lock, or the id of the token, lease, member or store. */
            readonly target: string;
            /** @description Other names that it is about: the roles that a principal was given, the principal of a token, the store that was saved, the members that approved a recovery, why a lock was broken, whose lease, hold or wait was ended, the lock that owned a revoked lease. */
            readonly about: readonly string[];
            /** @description Who did it. Null when identity was off, or when a node did it by itself. */
            readonly principal: string | null;
            /** @description The id of the token that proved it; never the token itself. */
            readonly tokenId: string | null;
            /**
             * @description From where it was asked for. When a node forwarded the request to the leader: what that node says, and then its own address. Only the last one is
             *     what the leader has seen itself. Null for `holdReleased` and `waitCancelled`.
             */
            readonly address: string | null;
            /** @description `Keyhold-Request-Id` of the request. */
            readonly requestId: string | null;
        };
        readonly AuditPage: {
            readonly items: readonly components["schemas"]["AuditRecord"][];
            /** @description For the next page, also after one with few items or none; null after the last. */
            readonly cursor: string | null;
            readonly revision: components["schemas"]["Revision"];
        };
        readonly IdentityWritten: {
            /** @description There was none of that name before. */
            readonly created: boolean;
        };
        readonly IdentityDeleted: {
            /** @constant */
            readonly deleted: true;
        };
        readonly Self: {
            /** @description Null when identity is off. */
            readonly principal: string | null;
            readonly roles: readonly components["schemas"]["IdentityName"][];
            readonly grants: readonly components["schemas"]["Grant"][];
            readonly token: components["schemas"]["Token"] | null;
        };
        readonly Permission: {
            readonly allowed: boolean;
        };
        readonly LockRequest: components["schemas"]["LockRequestWithTtl"] | components["schemas"]["LockRequestWithLease"];
        /**
         * @description How many may hold the lock at once, this one included. A lock is granted when everybody who holds it allows one more. So 1 is alone; readers
         *     that say 100 share a lock that a writer has alone; and if all say 3, it is a semaphore.
         * @default 1
         */
        readonly HolderLimit: number;
        readonly LockRequestWithTtl: {
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly waitMs?: components["schemas"]["WaitMs"];
            readonly owner?: components["schemas"]["Owner"];
            readonly limit?: components["schemas"]["HolderLimit"];
            readonly reentryKey?: components["schemas"]["ReentryKey"];
            readonly lockDelayMs?: components["schemas"]["LockDelayMs"];
        };
        readonly LockRequestWithLease: {
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly waitMs?: components["schemas"]["WaitMs"];
            readonly owner?: components["schemas"]["Owner"];
            readonly limit?: components["schemas"]["HolderLimit"];
            readonly reentryKey?: components["schemas"]["ReentryKey"];
            readonly lockDelayMs?: components["schemas"]["LockDelayMs"];
        };
        /** @description Names one store: made at random when a cluster begins, and never again, also not for a new cluster on the same addresses. Fences grow within one store, so a resource that is guarded against stale holders keeps the store's id beside the highest fence. */
        readonly StoreId: string;
        readonly LockGranted: {
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
            readonly count?: components["schemas"]["HoldCount"];
            readonly storeId: components["schemas"]["StoreId"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly remainingMs?: components["schemas"]["GrantRemainingMs"];
            /** @description The ticket under which it waited; null when the lock was free. */
            readonly ticket: components["schemas"]["Ticket"] | null;
        };
        readonly LockQueued: {
            readonly name: components["schemas"]["Key"];
            readonly ticket: components["schemas"]["Ticket"];
            /** @description The place in the queue, 1 for the next; may count waiters before it whose end is due. */
            readonly position: number;
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly remainingMs?: components["schemas"]["GrantRemainingMs"];
            readonly idempotencyKey: components["schemas"]["IdempotencyKey"];
        };
        readonly ReleaseRequest: {
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly fence: components["schemas"]["Fence"];
        };
        readonly VerifyRequest: {
            readonly fence: components["schemas"]["Fence"];
        };
        readonly LockVerified: {
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
            readonly storeId: components["schemas"]["StoreId"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly owner: string | null;
            readonly remainingMs: components["schemas"]["RemainingMs"];
        };
        readonly LockReleased: {
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
            readonly count?: components["schemas"]["HoldCount"];
            readonly revision: components["schemas"]["Revision"];
        };
        readonly AskRequest: {
            /** @description Who asks, for people. Where nodes ask for tokens, the principal counts. */
            readonly by?: components["schemas"]["Owner"];
            readonly reason?: string;
        };
        readonly HoldersAsked: {
            readonly name: components["schemas"]["Key"];
            readonly revision: components["schemas"]["Revision"];
            readonly fences: readonly components["schemas"]["Fence"][];
        };
        readonly WaitCancelled: {
            readonly name: components["schemas"]["Key"];
            readonly ticket: components["schemas"]["Ticket"];
            readonly revision: components["schemas"]["Revision"];
        };
        readonly LockHolder: {
            readonly fence: components["schemas"]["Fence"];
            readonly count?: components["schemas"]["HoldCount"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly owner: string | null;
            readonly limit: components["schemas"]["HolderLimit"];
            /**
             * Format: date-time
             * @description By the wall clock of the leader, for people.
             */
            readonly grantedAt: string;
        };
        readonly LockWaiter: {
            readonly ticket: components["schemas"]["Ticket"];
            readonly position: number;
            readonly owner: string | null;
            readonly remainingMs: components["schemas"]["RemainingMs"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly ttlMs: components["schemas"]["TtlMs"];
        };
        readonly Lock: {
            readonly name: components["schemas"]["Key"];
            /** @description In grant order; empty when the lock is free. */
            readonly holders: readonly (components["schemas"]["LockHolder"] & {
                readonly ttlMs: components["schemas"]["TtlMs"];
                readonly remainingMs: components["schemas"]["RemainingMs"];
                readonly releaseAsked?: components["schemas"]["ReleaseAsked"];
            })[];
            /** @description What is left of a lock-delay, in which nobody is granted the lock; absent without one. */
            readonly delayMs?: number;
            readonly queueLength: number;
            /** @description The first waiters in order. */
            readonly queue: readonly components["schemas"]["LockWaiter"][];
        };
        readonly LockPage: {
            readonly items: readonly components["schemas"]["Lock"][];
            /** @description For the next page, also after one with few items or none; null after the last. */
            readonly cursor: string | null;
            readonly revision: components["schemas"]["Revision"];
        };
        /**
         * @description Names one line of work, and is best random. While a hold of the same principal with this key has the lock, the acquire enters that hold once more, at once: same fence, same lease
         *     (which is renewed), and `count` one higher. A request that waits already is not entered.
         */
        readonly ReentryKey: string;
        /** @description When this hold ends without a release, nobody is granted the lock for so many ms. It gives late writes time to drain where a resource cannot compare fences. */
        readonly LockDelayMs: number;
        /** @description How often the hold is acquired and not released. Absent unless it was entered again. */
        readonly HoldCount: number;
        /**
         * @description Present when it ended with a lease whose time was up, and not with one that somebody ended.
         * @constant
         */
        readonly Expired: true;
        readonly LocksRequest: {
            readonly names: readonly components["schemas"]["Key"][];
            readonly ttlMs?: components["schemas"]["TtlMs"];
            readonly leaseId?: components["schemas"]["LeaseId"];
            readonly owner?: components["schemas"]["Owner"];
        } & ({
            readonly ttlMs: components["schemas"]["TtlMs"];
        } | {
            readonly leaseId: components["schemas"]["LeaseId"];
        });
        readonly LockFence: {
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
        };
        readonly LocksGranted: {
            readonly locks: readonly components["schemas"]["LockFence"][];
            readonly storeId: components["schemas"]["StoreId"];
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly remainingMs?: components["schemas"]["GrantRemainingMs"];
            readonly leaseId: components["schemas"]["LeaseId"];
        };
        /**
         * @description One of many. A lease that is named more than once has `releaseAsked` only the first time. After the first 32 of an answer, `by` and `reason`
         *     are null: renew such a lease alone to learn them.
         */
        readonly LeaseRenewal: {
            readonly leaseId: components["schemas"]["LeaseId"];
            /** @description The time that the lease has from now on; null when it does not exist (any more). */
            readonly ttlMs: components["schemas"]["TtlMs"] | null;
            readonly releaseAsked?: components["schemas"]["ReleaseAsked"];
        };
        readonly LeasesRenewed: {
            readonly renewals: readonly components["schemas"]["LeaseRenewal"][];
        };
        readonly Participant: {
            readonly value: string | null;
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly fence: components["schemas"]["Fence"];
            readonly remainingMs: components["schemas"]["RemainingMs"];
        };
        readonly Election: {
            readonly name: components["schemas"]["Key"];
            readonly leader: components["schemas"]["Participant"] | null;
            /** @description Other candidates. */
            readonly waiting: number;
        };
        readonly CampaignRequest: {
            readonly ttlMs?: components["schemas"]["TtlMs"];
            readonly leaseId?: components["schemas"]["LeaseId"];
            readonly value?: components["schemas"]["Owner"];
            /** @description The longest stay in the queue; by default a day. */
            readonly waitMs?: number;
            readonly lockDelayMs?: components["schemas"]["LockDelayMs"];
        } & ({
            readonly ttlMs: components["schemas"]["TtlMs"];
        } | {
            readonly leaseId: components["schemas"]["LeaseId"];
        });
        readonly ProclaimRequest: {
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly fence: components["schemas"]["Fence"];
            readonly value: components["schemas"]["Owner"];
        };
        readonly Proclaimed: {
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
            readonly revision: components["schemas"]["Revision"];
        };
        readonly GroupPage: {
            readonly items: readonly (components["schemas"]["Participant"] & {
                readonly member: string;
            })[];
            /** @description For the next page, also after one with few items or none; null after the last. */
            readonly cursor: string | null;
            readonly revision: components["schemas"]["Revision"];
        };
        readonly JoinRequest: {
            readonly member: components["schemas"]["Key"];
            readonly ttlMs?: components["schemas"]["TtlMs"];
            readonly leaseId?: components["schemas"]["LeaseId"];
            readonly value?: components["schemas"]["Owner"];
        } & ({
            readonly ttlMs: components["schemas"]["TtlMs"];
        } | {
            readonly leaseId: components["schemas"]["LeaseId"];
        });
        readonly LeaveRequest: {
            readonly member: components["schemas"]["Key"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly fence: components["schemas"]["Fence"];
        };
        readonly BarrierRequest: {
            readonly parties: number;
            readonly ticket?: components["schemas"]["BarrierTicket"];
        };
        /** @description Names an arrival, for as long as it waits. */
        readonly BarrierTicket: string;
        readonly BarrierArrival: {
            readonly key: components["schemas"]["Key"];
            readonly passed: boolean;
            readonly round: number;
            /** @description From 1 to `parties`, in the order of arrival. */
            readonly position: number;
            readonly ticket: components["schemas"]["BarrierTicket"];
        };
        readonly ValueChange: {
            /** @enum {string} */
            readonly op: "add" | "remove" | "replace";
            /** @description A JSON pointer; empty for the whole value. */
            readonly path: string;
            readonly before?: unknown;
            readonly value?: unknown;
        };
        readonly ConfigDiff: {
            readonly key: components["schemas"]["Key"];
            readonly from: components["schemas"]["Revision"] | null;
            readonly to: components["schemas"]["Revision"] | null;
            readonly changes: readonly components["schemas"]["ValueChange"][];
        };
        readonly RollbackRequest: {
            readonly toRevision: components["schemas"]["Revision"];
            /** @description `absent`, `exists`, or the modRevision that the key must have. */
            readonly expect?: ("absent" | "exists") | components["schemas"]["Revision"];
            readonly comment?: string;
        };
        readonly PrefixRollbackRequest: {
            readonly prefix: string;
            readonly toRevision: components["schemas"]["Revision"];
            readonly fromRevision?: components["schemas"]["Revision"];
            readonly dryRun?: boolean;
            readonly comment?: string;
        };
        readonly PrefixRolledBack: {
            readonly fromRevision: components["schemas"]["Revision"];
            readonly revision: components["schemas"]["Revision"] | null;
            readonly restored: readonly components["schemas"]["Key"][];
            readonly deleted: readonly components["schemas"]["Key"][];
        };
        readonly RolloutStep: {
            readonly percent: number;
            /** @description How long it lasts. Only the last step may leave it out, and then lasts until somebody decides. */
            readonly forMs?: number;
        };
        /** @description Clients that have all of these, if there are any, use the new value in every step. */
        readonly RolloutLabels: {
            readonly [key: string]: string;
        };
        readonly RolloutRequest: {
            /** @description Any JSON. */
            readonly value: unknown;
            readonly steps: readonly components["schemas"]["RolloutStep"][];
            readonly labels?: components["schemas"]["RolloutLabels"];
            readonly healthKey?: components["schemas"]["Key"];
            /** @description The modRevision that the key must have. */
            readonly expect?: components["schemas"]["Revision"];
            readonly comment?: string;
        };
        readonly RolloutEndRequest: {
            /** @description The modRevision that the key must have. */
            readonly expect?: components["schemas"]["Revision"];
        };
        /**
         * @description A value that some clients use instead of that of the key: those with all `labels`, and those whose bucket is below `percent`. A client's bucket is `h * 100 / 2^32`, where `h` is the 32-bit FNV-1a
         *     hash of the UTF-8 of the key, a line feed and the client's id, mixed by MurmurHash3's `fmix32`. So a client that has the value keeps it while the percentage grows.
         */
        readonly Rollout: {
            readonly value: unknown;
            /** @description Of the present step. */
            readonly percent: number;
            /** @description Its index. */
            readonly step: number;
            readonly steps: readonly components["schemas"]["RolloutStep"][];
            readonly labels: components["schemas"]["RolloutLabels"];
            readonly healthKey: string | null;
        };
        readonly ApproveRequest: {
            readonly revision: components["schemas"]["Revision"];
        };
        readonly ChangeApproved: {
            readonly key: components["schemas"]["Key"];
            readonly stagedBy: string | null;
            readonly revision: components["schemas"]["Revision"];
        };
        readonly DumpLine: components["schemas"]["ConfigEntry"] | {
            readonly revision: components["schemas"]["Revision"];
            readonly count: number;
        };
        readonly Compaction: {
            readonly revision: components["schemas"]["Revision"];
        };
        readonly BatchRequest: {
            readonly operations: readonly components["schemas"]["BatchOperation"][];
            /**
             * @description Whether operations on the same key, lock name or lease wait for each other.
             * @default true
             */
            readonly inOrder?: boolean;
        };
        /** @description An operation of this document by its `operationId`, with what it takes. `idempotencyKey` and `requestSince` are the headers of these names. */
        readonly BatchOperation: components["schemas"]["GetConfigOperation"] | components["schemas"]["PutConfigOperation"] | components["schemas"]["DeleteConfigOperation"] | components["schemas"]["AddConfigOperation"] | components["schemas"]["AcquireLockOperation"] | components["schemas"]["ReleaseLockOperation"] | components["schemas"]["VerifyLockOperation"] | components["schemas"]["GrantLeaseOperation"] | components["schemas"]["KeepAliveLeaseOperation"] | components["schemas"]["RevokeLeaseOperation"];
        /** @description Reads a key. */
        readonly GetConfigOperation: {
            /** @constant */
            readonly operation: "getConfig";
            readonly key: components["schemas"]["Key"];
            readonly revision?: components["schemas"]["Revision"];
            readonly consistency?: components["schemas"]["Consistency"];
            readonly minRevision?: components["schemas"]["Revision"];
        };
        /** @description Writes a key. The value is sent as `getConfig` shows it. */
        readonly PutConfigOperation: {
            /** @constant */
            readonly operation: "putConfig";
            readonly key: components["schemas"]["Key"];
            /**
             * @description Of a JSON content type: the JSON, which is kept by its meaning and not byte for byte; numbers keep all of their digits. Of `text/*`: a string. With
             *     `encoding: base64`: the bytes, whatever the content type.
             */
            readonly value: unknown;
            /** @constant */
            readonly encoding?: "base64";
            /** @default application/json */
            readonly contentType?: string;
            /** @description `absent` only creates, `exists` only overwrites, a number is the modRevision that the key must have. */
            readonly expect?: ("absent" | "exists") | components["schemas"]["Revision"];
            readonly leaseId?: components["schemas"]["LeaseId"];
            readonly comment?: string;
            readonly idempotencyKey?: components["schemas"]["IdempotencyKey"];
            readonly requestSince?: components["schemas"]["Position"];
        };
        /** @description Deletes a key. */
        readonly DeleteConfigOperation: {
            /** @constant */
            readonly operation: "deleteConfig";
            readonly key: components["schemas"]["Key"];
            /** @description `exists`, or the modRevision that the key must have; either answers 412 where there is no key. */
            readonly expect?: "exists" | components["schemas"]["Revision"];
            readonly idempotencyKey?: components["schemas"]["IdempotencyKey"];
            readonly requestSince?: components["schemas"]["Position"];
        };
        /** @description Adds to the number that a key has. */
        readonly AddConfigOperation: {
            /** @constant */
            readonly operation: "addConfig";
            readonly key: components["schemas"]["Key"];
            /** @description What is added; 1 by default. */
            readonly by?: number;
            /** @description The least that the sum may be. */
            readonly min?: number;
            /** @description The most that the sum may be. */
            readonly max?: number;
            /** @description `absent` only creates, `exists` only adds to what is there, a number is the modRevision that the key must have. */
            readonly expect?: ("absent" | "exists") | components["schemas"]["Revision"];
            readonly leaseId?: components["schemas"]["LeaseId"];
            readonly comment?: string;
            readonly idempotencyKey?: components["schemas"]["IdempotencyKey"];
            readonly requestSince?: components["schemas"]["Position"];
        };
        /**
         * @description Acquires a lock, with either `ttlMs` or `leaseId`. A batch does not wait in queues: with `waitMs` a lock that is taken is answered 202
         *     at once, with the place in its queue. To wait for the grant, send the same as a request of its own, with the same `idempotencyKey`.
         */
        readonly AcquireLockOperation: {
            /** @constant */
            readonly operation: "acquireLock";
            readonly name: components["schemas"]["Key"];
            readonly ttlMs?: components["schemas"]["TtlMs"];
            readonly leaseId?: components["schemas"]["LeaseId"];
            readonly waitMs?: components["schemas"]["WaitMs"];
            readonly owner?: components["schemas"]["Owner"];
            readonly limit?: components["schemas"]["HolderLimit"];
            readonly reentryKey?: components["schemas"]["ReentryKey"];
            readonly lockDelayMs?: components["schemas"]["LockDelayMs"];
            readonly idempotencyKey?: components["schemas"]["IdempotencyKey"];
            readonly requestSince?: components["schemas"]["Position"];
        } & ({
            readonly ttlMs: components["schemas"]["TtlMs"];
        } | {
            readonly leaseId: components["schemas"]["LeaseId"];
        });
        /** @description Releases a lock. */
        readonly ReleaseLockOperation: {
            /** @constant */
            readonly operation: "releaseLock";
            readonly name: components["schemas"]["Key"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly fence: components["schemas"]["Fence"];
            readonly idempotencyKey?: components["schemas"]["IdempotencyKey"];
            readonly requestSince?: components["schemas"]["Position"];
        };
        /** @description Asks whether a fence holds a lock. */
        readonly VerifyLockOperation: {
            /** @constant */
            readonly operation: "verifyLock";
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
        };
        /** @description Grants a lease. */
        readonly GrantLeaseOperation: {
            /** @constant */
            readonly operation: "grantLease";
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly owner?: components["schemas"]["Owner"];
            readonly idempotencyKey?: components["schemas"]["IdempotencyKey"];
            readonly requestSince?: components["schemas"]["Position"];
        };
        /** @description Renews a lease. */
        readonly KeepAliveLeaseOperation: {
            /** @constant */
            readonly operation: "keepAliveLease";
            readonly leaseId: components["schemas"]["LeaseId"];
        };
        /** @description Ends a lease. */
        readonly RevokeLeaseOperation: {
            /** @constant */
            readonly operation: "revokeLease";
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly idempotencyKey?: components["schemas"]["IdempotencyKey"];
            readonly requestSince?: components["schemas"]["Position"];
        };
        readonly BatchAnswers: {
            readonly answers: readonly components["schemas"]["BatchAnswer"][];
        };
        /** @description What a request of its own would have been answered. */
        readonly BatchAnswer: {
            readonly status: number;
            /** @description The JSON that the operation documents for this status, a problem included. */
            readonly body: unknown;
        };
        readonly TransactionRequest: {
            readonly conditions?: readonly components["schemas"]["TransactionCondition"][];
            readonly writes?: readonly components["schemas"]["TransactionWrite"][];
            readonly reads?: readonly components["schemas"]["Key"][];
            /** @description What is written when a condition does not hold. */
            readonly otherwise?: readonly components["schemas"]["TransactionWrite"][];
        };
        /** @description Of a key, with one of `expect`, `version` and `value`; or of a lock, which the hold with `fence` must have. */
        readonly TransactionCondition: {
            readonly key?: components["schemas"]["Key"];
            /** @description `absent`, `exists`, or the modRevision that the key must have. */
            readonly expect?: ("absent" | "exists") | components["schemas"]["Revision"];
            /** @description The version that the key must have; 0 when it must not exist. */
            readonly version?: number;
            /** @description The key must have the very bytes that a write with this `value`, `encoding` and `contentType` stores; JSON is stored without white space there. */
            readonly value?: unknown;
            /** @constant */
            readonly encoding?: "base64";
            readonly contentType?: string;
            readonly lock?: components["schemas"]["Key"];
            readonly fence?: components["schemas"]["Fence"];
        };
        /** @description A put, with a value as in a batch; or a deletion, which changes nothing where there is no key. */
        readonly TransactionWrite: {
            readonly key: components["schemas"]["Key"];
            /** @description As in `PutConfigOperation`. */
            readonly value?: unknown;
            /** @constant */
            readonly delete?: true;
            /** @constant */
            readonly encoding?: "base64";
            /** @default application/json */
            readonly contentType?: string;
            readonly leaseId?: components["schemas"]["LeaseId"];
            readonly comment?: string;
        } & (unknown | unknown);
        readonly TransactionAnswer: {
            /** @description Whether all conditions held. */
            readonly succeeded: boolean;
            /** @description The first condition that did not hold, counted from 0. */
            readonly unmet: number | null;
            /** @description Present when there were any. Their answers have 1 MiB together, as in a batch. */
            readonly reads?: readonly components["schemas"]["BatchAnswer"][];
            readonly revision: components["schemas"]["Revision"];
        };
        readonly SnapshotLine: components["schemas"]["SnapshotHead"] | components["schemas"]["SnapshotKey"] | components["schemas"]["SnapshotLock"] | components["schemas"]["SnapshotLease"] | components["schemas"]["SnapshotEnd"];
        /**
         * @example {
         *       "kind": "keyhold",
         *       "format": 1,
         *       "storeId": "5f1d0c2b9a7e4d36",
         *       "clusterId": "0b8b3a526c0e4f5e9f576a3c1d2e4f50",
         *       "clusterVersion": 1,
         *       "revision": 42,
         *       "nodeId": "n1"
         *     }
         */
        readonly SnapshotHead: {
            /** @constant */
            readonly kind: "keyhold";
            /** @constant */
            readonly format: 1;
            readonly storeId: string;
            readonly clusterId: string;
            readonly clusterVersion: number;
            readonly revision: components["schemas"]["Revision"];
            /** @description The node that answered. */
            readonly nodeId: string;
        };
        /**
         * @description A key. Its value is text as it was written, whatever its type; what is no UTF-8 has the encoding `base64`.
         * @example {
         *       "kind": "config",
         *       "key": "payments/db/pool",
         *       "value": "{\"size\":20}",
         *       "contentType": "application/json",
         *       "version": 3,
         *       "createRevision": 7,
         *       "modRevision": 41,
         *       "leaseId": null,
         *       "author": null,
         *       "comment": "more load",
         *       "updatedAt": "2026-11-21T08:00:00.000Z"
         *     }
         */
        readonly SnapshotKey: {
            /** @constant */
            readonly kind: "config";
            readonly key: components["schemas"]["Key"];
            readonly value: string;
            /** @constant */
            readonly encoding?: "base64";
            readonly contentType: string;
            readonly version: number;
            readonly createRevision: components["schemas"]["Revision"];
            readonly modRevision: components["schemas"]["Revision"];
            readonly leaseId: string | null;
            readonly author: string | null;
            readonly comment: string | null;
            /** Format: date-time */
            readonly updatedAt: string;
        };
        readonly SnapshotLock: components["schemas"]["Lock"] & {
            /** @constant */
            readonly kind: "lock";
        };
        readonly SnapshotLease: components["schemas"]["Lease"] & {
            /** @constant */
            readonly kind: "lease";
        };
        /**
         * @example {
         *       "kind": "end",
         *       "lines": 2,
         *       "sha256": "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"
         *     }
         */
        readonly SnapshotEnd: {
            /** @constant */
            readonly kind: "end";
            /** @description How many lines precede this one, the head included. */
            readonly lines: number;
            /** @description Of all bytes before this line. */
            readonly sha256: string;
        };
        readonly ClusterNodes: {
            readonly nodes: readonly {
                readonly id: string;
                /** @enum {string} */
                readonly kind: "voter" | "learner" | "leaving";
                readonly apiUrl: string;
                /** @description Null when the node does not answer, or when what answers there is no node of this cluster. */
                readonly status: components["schemas"]["ClusterStatus"] | null;
            }[];
        };
        /**
         * @example {
         *       "clusterId": "c1",
         *       "storeId": "s1",
         *       "nodeId": "n1",
         *       "role": "leader",
         *       "term": 4,
         *       "leaderId": "n1",
         *       "commitIndex": 90,
         *       "appliedIndex": 90,
         *       "firstIndex": 1,
         *       "lastIndex": 90,
         *       "revision": 42,
         *       "compactRevision": 0,
         *       "clusterTimeMs": 120000,
         *       "clusterVersion": 1,
         *       "stateBytes": 4096,
         *       "stateBytesMax": 2147483648,
         *       "quarantined": false,
         *       "joint": false,
         *       "removed": [],
         *       "snapshotsSending": [],
         *       "snapshotReceiving": null,
         *       "members": [
         *         {
         *           "id": "n1",
         *           "kind": "voter",
         *           "apiUrl": "http://127.0.0.1:7001",
         *           "peerUrl": "http://127.0.0.1:7101",
         *           "matchIndex": 90,
         *           "lagEntries": 0,
         *           "version": 1
         *         }
         *       ],
         *       "pendingProposals": 0,
         *       "pendingReads": 0,
         *       "watches": 0,
         *       "certificateDaysLeft": null
         *     }
         */
        readonly ClusterStatus: {
            readonly clusterId: string;
            /** @description Random, made when the cluster began; revisions and fences of two stores are not comparable. */
            readonly storeId: string;
            readonly nodeId: string;
            /** @enum {string} */
            readonly role: "follower" | "preCandidate" | "candidate" | "leader";
            readonly term: number;
            readonly leaderId: string | null;
            readonly commitIndex: number;
            readonly appliedIndex: number;
            readonly firstIndex: number;
            readonly lastIndex: number;
            readonly revision: components["schemas"]["Revision"];
            readonly compactRevision: components["schemas"]["Revision"];
            readonly clusterTimeMs: number;
            /** @description Commands up to this version may be written; it rises when every member supports the next. */
            readonly clusterVersion: number;
            /** @description What the state counts for towards its quota, history included; the same on every node. */
            readonly stateBytes: number;
            /** @description The quota: the smallest of what the members can hold. Beyond it writes are refused with `quota_exceeded`. */
            readonly stateBytesMax: number;
            /** @description Its disk lost part of the log; until a leader has sent that again it votes for nobody, and answers stale reads with `recovering`. */
            readonly quarantined: boolean;
            /** @description A change of voters is under way: decisions need a majority of the old voters and one of the new. */
            readonly joint: boolean;
            /** @description Ids that were members once; they are refused for ever. */
            readonly removed: readonly string[];
            /** @description Snapshots of the whole state that this node is sending to other members. */
            readonly snapshotsSending: readonly components["schemas"]["SnapshotProgress"][];
            /** @description The snapshot that this node is receiving; null when there is none. */
            readonly snapshotReceiving: components["schemas"]["SnapshotProgress"] | null;
            readonly members: readonly components["schemas"]["Member"][];
            readonly pendingProposals: number;
            readonly pendingReads: number;
            readonly watches: number;
            /** @description Whole days until a certificate of this node expires, negative when it has; null when it has none. */
            readonly certificateDaysLeft: number | null;
        };
        readonly Member: {
            readonly id: string;
            /** @enum {string} */
            readonly kind: "voter" | "learner" | "leaving";
            readonly apiUrl: string;
            readonly peerUrl: string;
            /** @description Up to which index its log is known to match the leader's; null unless the leader was asked. */
            readonly matchIndex: number | null;
            /** @description How many entries of the leader's log it is not known to hold; null unless the leader was asked. */
            readonly lagEntries: number | null;
            /** @description The newest cluster version that it supports; null until it has published one. */
            readonly version: number | null;
        };
        /** @description How much of it the receiver has. */
        readonly SnapshotProgress: {
            /** @description The node at the other end. */
            readonly peer: string;
            readonly chunks: number;
            readonly bytes: number;
        };
        readonly NodeId: string;
        /** @description `http://host:port`, without a path; the host in ASCII, an international name as `xn--`. */
        readonly NodeUrl: string;
        readonly AddMemberRequest: {
            /** @description An id that no member ever had. */
            readonly id: components["schemas"]["NodeId"];
            /** @description Where other nodes reach it; https where the nodes have certificates. */
            readonly peerUrl: components["schemas"]["NodeUrl"];
            /** @description Where clients reach it. */
            readonly apiUrl: components["schemas"]["NodeUrl"];
        };
        readonly ReplaceMemberRequest: {
            /** @description A learner that has caught up. */
            readonly by: components["schemas"]["NodeId"];
        };
        readonly TransferRequest: {
            /** @description A voter that was heard within an election timeout; by default the one of these with the longest log. */
            readonly to?: components["schemas"]["NodeId"];
        };
        /**
         * @example {
         *       "changed": true,
         *       "members": [
         *         {
         *           "id": "n1",
         *           "kind": "voter",
         *           "apiUrl": "http://127.0.0.1:7001",
         *           "peerUrl": "http://127.0.0.1:7101",
         *           "matchIndex": 90,
         *           "lagEntries": 0,
         *           "version": 1
         *         }
         *       ]
         *     }
         */
        readonly MembershipChanged: {
            /** @description False when nothing had to be changed. */
            readonly changed: boolean;
            readonly members: readonly components["schemas"]["Member"][];
        };
        /**
         * @example {
         *       "leaderId": "n2",
         *       "term": 5
         *     }
         */
        readonly LeadershipTransferred: {
            readonly leaderId: string;
            readonly term: number;
        };
        readonly Health: {
            /** @constant */
            readonly status: "ok";
            /** @description With `verbose`. */
            readonly checks?: readonly components["schemas"]["HealthCheck"][];
        };
        readonly HealthCheck: {
            readonly name: string;
            readonly ok: boolean;
            readonly detail: string;
        };
        /** @enum {string} */
        readonly ErrorCode: "invalid_request" | "unauthenticated" | "permission_denied" | "role_not_found" | "principal_not_found" | "token_not_found" | "role_in_use" | "role_fixed" | "last_admin" | "future_revision" | "key_not_found" | "out_of_range" | "lease_not_found" | "ticket_not_found" | "not_found" | "method_not_allowed" | "lock_held" | "already_held" | "wait_timeout" | "wait_cancelled" | "not_holder" | "lease_gone" | "compacted" | "revision_mismatch" | "too_large" | "unsupported_media_type" | "request_mismatch" | "limit_reached" | "schema_violation" | "reference_broken" | "precondition_required" | "approval_required" | "rollout_not_found" | "rollout_unhealthy" | "prefix_full" | "quota_exceeded" | "internal" | "no_leader" | "overloaded" | "shutting_down" | "not_ready" | "outcome_unknown" | "revision_not_reached" | "already_member" | "id_reused" | "too_many_members" | "membership_limit" | "not_member" | "not_learner" | "not_caught_up" | "instance_unknown" | "last_voter" | "change_in_progress" | "transfer_in_progress" | "no_transfer_target" | "transfer_timed_out" | "upgrade_in_progress" | "forward_loop" | "recovering" | "origin_not_allowed" | "rate_limited" | "request_timeout" | "expectation_failed" | "store_changed" | "misdirected_request" | "header_too_large";
        readonly Problem: {
            /** @description `urn:keyhold:problem:` and the code. */
            readonly type: string;
            /** @description The same for every problem of a code. */
            readonly title: string;
            readonly status: number;
            /** @description Describes this case, for people. */
            readonly detail: string;
            readonly code: components["schemas"]["ErrorCode"];
        };
        readonly InvalidRequestProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "invalid_request";
            /** @constant */
            readonly status?: 400;
            /** @constant */
            readonly title?: "The request is malformed";
            /** @description Each fault with its place. */
            readonly errors?: readonly {
                readonly path: string;
                readonly message: string;
            }[];
        };
        readonly FutureRevisionProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "future_revision";
            /** @constant */
            readonly status?: 400;
            /** @constant */
            readonly title?: "The revision does not exist yet";
            /** @description The newest revision. */
            readonly revision: components["schemas"]["Revision"];
        };
        readonly KeyNotFoundProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "key_not_found";
            /** @constant */
            readonly status?: 404;
            /** @constant */
            readonly title?: "The key does not exist";
        };
        readonly OutOfRangeProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "out_of_range";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The sum would be out of its bounds";
            /** @description What the key has. */
            readonly value: number;
            readonly min: number;
            readonly max: number;
        };
        readonly LeaseNotFoundProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "lease_not_found";
            /** @constant */
            readonly status?: 404;
            /** @constant */
            readonly title?: "The lease does not exist or has ended";
            readonly leaseId: components["schemas"]["LeaseId"];
        };
        readonly TicketNotFoundProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "ticket_not_found";
            /** @constant */
            readonly status?: 404;
            /** @constant */
            readonly title?: "Nobody waits under this ticket";
            readonly ticket: components["schemas"]["Ticket"];
        };
        readonly NotFoundProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "not_found";
            /** @constant */
            readonly status?: 404;
            /** @constant */
            readonly title?: "There is nothing at this path";
        };
        readonly MethodNotAllowedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "method_not_allowed";
            /** @constant */
            readonly status?: 405;
            /** @constant */
            readonly title?: "The path does not know this verb";
            readonly allow: readonly string[];
        };
        readonly LockHeldProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "lock_held";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "Somebody holds the lock";
            /** @description Which lock, when several were asked for. */
            readonly name?: string;
            /**
             * @description The hold has ended, and `remainingMs` are those of its lock-delay.
             * @constant
             */
            readonly delayed?: true;
            readonly holder: components["schemas"]["LockHolder"];
            readonly remainingMs: components["schemas"]["RemainingMs"];
            readonly queueLength: number;
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
        };
        readonly UnauthenticatedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "unauthenticated";
            /** @constant */
            readonly status?: 401;
            /** @constant */
            readonly title?: "A valid token is needed";
        };
        readonly PermissionDeniedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "permission_denied";
            /** @constant */
            readonly status?: 403;
            /** @constant */
            readonly title?: "The caller may not do this";
            readonly verb: components["schemas"]["Verb"];
            readonly kind: components["schemas"]["ResourceKind"];
            /** @description The name, or the beginning of names, that was asked for, whether or not it exists. */
            readonly name: string;
        };
        readonly RoleNotFoundProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "role_not_found";
            /** @constant */
            readonly status?: 404;
            /** @constant */
            readonly title?: "There is no such role";
        };
        readonly PrincipalNotFoundProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "principal_not_found";
            /** @constant */
            readonly status?: 404;
            /** @constant */
            readonly title?: "There is no such principal";
        };
        readonly TokenNotFoundProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "token_not_found";
            /** @constant */
            readonly status?: 404;
            /** @constant */
            readonly title?: "There is no such token";
        };
        readonly RoleInUseProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "role_in_use";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "A principal still has the role";
            readonly principal: components["schemas"]["IdentityName"];
        };
        readonly RoleFixedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "role_fixed";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The role is built in";
        };
        readonly LastAdminProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "last_admin";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "Nobody could manage identity any more";
        };
        readonly AlreadyHeldProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "already_held";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "This lease holds the lock or waits for it";
            readonly leaseId: components["schemas"]["LeaseId"];
        };
        readonly WaitTimeoutProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "wait_timeout";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The wait ended before the lock was free";
            readonly ticket: components["schemas"]["Ticket"];
        };
        readonly WaitCancelledProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "wait_cancelled";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "Somebody took the waiter out of the queue";
            readonly ticket: components["schemas"]["Ticket"];
        };
        readonly NotHolderProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "not_holder";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "This fence does not hold the lock";
            /** @description The fence that holds the lock instead; null when it is free. */
            readonly holderFence: components["schemas"]["Fence"] | null;
        };
        readonly LeaseGoneProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "lease_gone";
            /** @constant */
            readonly status?: 410;
            /** @constant */
            readonly title?: "The lease ended while its owner waited";
            readonly leaseId: components["schemas"]["LeaseId"];
        };
        readonly CompactedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "compacted";
            /** @constant */
            readonly status?: 410;
            /** @constant */
            readonly title?: "The revision is no longer kept";
            /** @description The oldest revision that is kept. */
            readonly compactRevision: components["schemas"]["Revision"];
        };
        readonly RevisionMismatchProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "revision_mismatch";
            /** @constant */
            readonly status?: 412;
            /** @constant */
            readonly title?: "The key has another revision";
            /** @description The key's modRevision; null when it does not exist. */
            readonly actual: components["schemas"]["Revision"] | null;
        };
        readonly TooLargeProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "too_large";
            /** @constant */
            readonly status?: 413;
            /** @constant */
            readonly title?: "The body is too large";
            readonly bytesMax: number;
        };
        readonly UnsupportedMediaTypeProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "unsupported_media_type";
            /** @constant */
            readonly status?: 415;
            /** @constant */
            readonly title?: "The content type or encoding is not accepted here";
        };
        readonly RequestMismatchProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "request_mismatch";
            /** @constant */
            readonly status?: 422;
            /** @constant */
            readonly title?: "The Idempotency-Key named another request before";
        };
        readonly SchemaViolationProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "schema_violation";
            /** @constant */
            readonly status?: 422;
            /** @constant */
            readonly title?: "A value is not what its schema takes";
            /** @description The first ones. There are none in the answer to a repeated request that was refused before. */
            readonly violations: readonly components["schemas"]["SchemaViolation"][];
        };
        readonly ReferenceBrokenProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "reference_broken";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "A reference cannot be resolved";
            /** @description Whose value has the reference. */
            readonly key: string;
            /** @description The key that it names. */
            readonly reference: string;
        };
        readonly PreconditionRequiredProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "precondition_required";
            /** @constant */
            readonly status?: 428;
            /** @constant */
            readonly title?: "The write must say what it expects";
        };
        readonly ApprovalRequiredProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "approval_required";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The change takes a second principal";
            readonly prefix: string;
        };
        readonly RolloutNotFoundProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "rollout_not_found";
            /** @constant */
            readonly status?: 404;
            /** @constant */
            readonly title?: "The key has no rollout";
        };
        readonly RolloutUnhealthyProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "rollout_unhealthy";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The health key is not true";
            readonly healthKey: string;
        };
        readonly PrefixFullProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "prefix_full";
            /** @constant */
            readonly status?: 507;
            /** @constant */
            readonly title?: "The policy of the prefix leaves no room";
            /** @description What the keys begin with that the policy is for. */
            readonly prefix: string;
            /** @enum {string} */
            readonly unit: "keys" | "bytes";
            readonly used: number;
            readonly limit: number;
        };
        readonly LimitReachedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "limit_reached";
            /** @constant */
            readonly status?: 429;
            /** @constant */
            readonly title?: "A limit of the store or the node is reached";
            /** @enum {string} */
            readonly limit: "leases" | "leasesPerPrincipal" | "queueLength" | "holdingsPerLease" | "holdCount" | "rollouts" | "waitersPerNode" | "roles" | "principals" | "tokens" | "waitersPerPrincipal" | "watchesPerPrincipal" | "watchesPerNode";
            readonly max: number;
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
        };
        readonly QuotaExceededProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "quota_exceeded";
            /** @constant */
            readonly status?: 507;
            /** @constant */
            readonly title?: "The store is full";
            /** @description Bytes that the state counts for. */
            readonly used: number;
            /** @description What the smallest member can hold. */
            readonly limit: number;
        };
        readonly InternalProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "internal";
            /** @constant */
            readonly status?: 500;
            /** @constant */
            readonly title?: "The node failed";
        };
        readonly NoLeaderProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "no_leader";
            /** @constant */
            readonly status?: 503;
            /** @constant */
            readonly title?: "No leader could be reached";
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
        };
        readonly OverloadedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "overloaded";
            /** @constant */
            readonly status?: 503;
            /** @constant */
            readonly title?: "A queue of the node is full";
            /** @description Which bound of the node is reached. `schemaRestMs`: not a queue, but a schema that was not done with a value in time, and rests. */
            readonly limit: string;
            readonly max: number;
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
        };
        readonly ShuttingDownProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "shutting_down";
            /** @constant */
            readonly status?: 503;
            /** @constant */
            readonly title?: "The node is shutting down";
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
        };
        readonly RecoveringProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "recovering";
            /** @constant */
            readonly status?: 503;
            /** @constant */
            readonly title?: "The node has not got its data back yet";
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
        };
        readonly OriginNotAllowedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "origin_not_allowed";
            /** @constant */
            readonly status?: 403;
            /** @constant */
            readonly title?: "The page may not use this node";
        };
        readonly RateLimitedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "rate_limited";
            /** @constant */
            readonly status?: 429;
            /** @constant */
            readonly title?: "The principal asks for too much at once";
            /** @enum {string} */
            readonly limit: "requestsPerSecond" | "bytesPerSecond";
            readonly max: number;
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
        };
        readonly RequestTimeoutProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "request_timeout";
            /** @constant */
            readonly status?: 408;
            /** @constant */
            readonly title?: "The request did not arrive in time";
        };
        readonly ExpectationFailedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "expectation_failed";
            /** @constant */
            readonly status?: 417;
            /** @constant */
            readonly title?: "The expectation cannot be met";
        };
        readonly StoreChangedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "store_changed";
            /** @constant */
            readonly status?: 412;
            /** @constant */
            readonly title?: "The store is another one";
        };
        readonly MisdirectedRequestProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "misdirected_request";
            /** @constant */
            readonly status?: 421;
            /** @constant */
            readonly title?: "The request is for another host";
        };
        readonly HeaderTooLargeProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "header_too_large";
            /** @constant */
            readonly status?: 431;
            /** @constant */
            readonly title?: "The head of the request is too large";
        };
        readonly NotReadyProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "not_ready";
            /** @constant */
            readonly status?: 503;
            /** @constant */
            readonly title?: "The node should not get traffic";
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
            /** @description With `verbose`. */
            readonly checks?: readonly components["schemas"]["HealthCheck"][];
        };
        readonly OutcomeUnknownProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "outcome_unknown";
            /** @constant */
            readonly status?: 504;
            /** @constant */
            readonly title?: "The write may or may not happen";
            /**
             * @description Nothing was done now, and no repeat under this `Idempotency-Key` and `Keyhold-Request-Since` will be carried out or answered with an outcome; an earlier attempt may have been carried out.
             * @constant
             */
            readonly forgotten?: true;
        };
        readonly RevisionNotReachedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "revision_not_reached";
            /** @constant */
            readonly status?: 504;
            /** @constant */
            readonly title?: "The node did not reach the revision in time";
            readonly wanted: components["schemas"]["Revision"];
            readonly actual: components["schemas"]["Revision"];
        };
        readonly AlreadyMemberProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "already_member";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The id or the address is a member's";
        };
        readonly IdReusedProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "id_reused";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The id was a member once";
        };
        readonly TooManyMembersProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "too_many_members";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The cluster has as many members as it can have";
            readonly max: number;
        };
        readonly MembershipLimitProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "membership_limit";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The cluster remembers as many ids as it can";
            readonly max: number;
        };
        readonly NotMemberProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "not_member";
            /** @constant */
            readonly status?: 404;
            /** @constant */
            readonly title?: "No member has this id";
        };
        readonly NotLearnerProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "not_learner";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The member is no learner";
        };
        readonly NotCaughtUpProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "not_caught_up";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The learner is behind";
            readonly lagEntries: number;
        };
        readonly InstanceUnknownProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "instance_unknown";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The learner has not said which data folder it runs on";
        };
        readonly LastVoterProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "last_voter";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The last voter cannot leave";
        };
        readonly ChangeInProgressProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "change_in_progress";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "Another change is under way";
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
        };
        readonly TransferInProgressProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "transfer_in_progress";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "Leadership is being handed over";
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
        };
        readonly NoTransferTargetProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "no_transfer_target";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "Nobody can take the leadership";
        };
        readonly TransferTimedOutProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "transfer_timed_out";
            /** @constant */
            readonly status?: 409;
            /** @constant */
            readonly title?: "The leadership was not taken in time";
        };
        readonly UpgradeInProgressProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "upgrade_in_progress";
            /** @constant */
            readonly status?: 503;
            /** @constant */
            readonly title?: "The cluster is being upgraded";
            /** @description The cluster version that this write needs. */
            readonly needs: number;
            readonly clusterVersion: number;
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
        };
        readonly ForwardLoopProblem: components["schemas"]["Problem"] & {
            /** @constant */
            readonly code?: "forward_loop";
            /** @constant */
            readonly status?: 508;
            /** @constant */
            readonly title?: "The request was forwarded already";
            readonly retryAfterMs: components["schemas"]["RetryAfterMs"];
        };
        /** @description When to try again at the earliest; Retry-After is the same in whole seconds, rounded up. */
        readonly RetryAfterMs: number;
        /** @description Chosen by the client; unique among the watches of its socket. */
        readonly WatchId: string;
        /** @description An empty `prefix` selects everything of the kind. */
        readonly WatchTarget: {
            /** @enum {string} */
            readonly kind: "config" | "lock" | "lease";
            /** @description A key, a lock name or a lease id. */
            readonly key: string;
            readonly events?: components["schemas"]["EventFilter"];
            /** @description Changes of config come with the version that they ended. */
            readonly previous?: boolean;
        } | {
            /** @enum {string} */
            readonly kind: "config" | "lock" | "lease";
            readonly prefix: string;
            readonly events?: components["schemas"]["EventFilter"];
            /** @description Changes of config come with the version that they ended. */
            readonly previous?: boolean;
        } | {
            /** @enum {string} */
            readonly kind: "election" | "group";
            readonly key: components["schemas"]["Key"];
        } | {
            /** @constant */
            readonly kind: "member";
            readonly events?: components["schemas"]["EventFilter"];
        };
        /** @description Only events of these kinds. A snapshot is not filtered. */
        readonly EventFilter: readonly ("configPut" | "configDeleted" | "lockGranted" | "lockUpdated" | "lockReleased" | "lockReleaseAsked" | "lockQueued" | "lockDequeued" | "leaseGranted" | "leaseEnded" | "memberAdded" | "memberPromoted" | "memberRemoved")[];
        /** @description For targets with `previous`: the version that the change ended, null when there was none. Once those of a revision have 1 MiB, the others are `omitted`; read them at the revision before. */
        readonly PreviousVersion: components["schemas"]["ConfigEntry"] | null | "omitted";
        readonly Hello: {
            readonly storeId: string;
            readonly node: string;
            readonly term: number;
            readonly revision: components["schemas"]["Revision"];
            readonly compactRevision: components["schemas"]["Revision"];
            readonly limits: {
                /** @description Open watches of one socket. */
                readonly watchesMax: number;
                /** @description Targets of one watch. */
                readonly targetsMax: number;
                /** @description Messages of one watch that are sent ahead of what was acknowledged. */
                readonly unackedMax: number;
                /** @description A message ends after the revision with which its values pass this size. */
                readonly messageBytesMax: number;
                /** @description A watch that is sent nothing else is sent `watch:progress` this often. */
                readonly progressMs: number;
            };
        };
        readonly WatchOpen: {
            readonly watchId: components["schemas"]["WatchId"];
            readonly targets: readonly components["schemas"]["WatchTarget"][];
            /** @description `snapshot`: the present, then changes. `now`: changes from now on. A revision: the first one of interest, at most one beyond the present. */
            readonly from: ("snapshot" | "now") | {
                readonly revision: components["schemas"]["Revision"];
            };
            /** @description A revision that is larger than `messageBytesMax` comes in several messages, between its events. */
            readonly fragments?: boolean;
            /** @description The store that `from.revision` belongs to; with that of another store the watch is refused with `store_changed`. */
            readonly storeId?: string;
            /** @description For how many ms the client waits for the answer. A node that has not reached `from.revision` waits for it until a little earlier, and for 5 s at most. */
            readonly timeoutMs?: number;
        };
        readonly WatchOpenAck: {
            /** @constant */
            readonly ok: true;
            /** @description The first revision whose changes will be sent. */
            readonly startRevision: components["schemas"]["Revision"];
        } | {
            /** @constant */
            readonly ok: false;
            readonly error: components["schemas"]["WatchError"];
        };
        /** @description A part of the present of the targets, all parts at one revision. There is none when nothing matches. */
        readonly WatchSnapshot: {
            readonly watchId: components["schemas"]["WatchId"];
            readonly ack?: components["schemas"]["WatchAsksAck"];
            readonly revision: components["schemas"]["Revision"];
            readonly config: readonly components["schemas"]["ConfigEntry"][];
            readonly locks: readonly components["schemas"]["Lock"][];
            readonly leases: readonly components["schemas"]["Lease"][];
        };
        /**
         * @description When this is there, the client sends one `watch:ack` as soon as it has handled the message, and with it all before it. A node
         *     sends a bounded amount ahead of that, and asks at every few small messages or at each large one.
         * @constant
         */
        readonly WatchAsksAck: true;
        /** @description Sent exactly once, also when nothing matched. Everything up to `revision` was sent; what follows are new changes. */
        readonly WatchSynced: {
            readonly watchId: components["schemas"]["WatchId"];
            readonly revision: components["schemas"]["Revision"];
        };
        readonly WatchEvents: {
            readonly watchId: components["schemas"]["WatchId"];
            readonly ack?: components["schemas"]["WatchAsksAck"];
            readonly batches: readonly components["schemas"]["WatchBatch"][];
        };
        /** @description All matching changes of one revision, in order. Split only for a watch with `fragments`. */
        readonly WatchBatch: {
            readonly revision: components["schemas"]["Revision"];
            /** @description Unix time of the leader, for people. */
            readonly wallTimeMs: number;
            /**
             * @description The next message of this watch has more events of the same revision.
             * @constant
             */
            readonly more?: true;
            readonly events: readonly components["schemas"]["WatchEvent"][];
        };
        readonly WatchEvent: components["schemas"]["ConfigPutEvent"] | components["schemas"]["ConfigDeletedEvent"] | components["schemas"]["LockGrantedEvent"] | components["schemas"]["LockReleasedEvent"] | components["schemas"]["LockReleaseAskedEvent"] | components["schemas"]["LockUpdatedEvent"] | components["schemas"]["LockQueuedEvent"] | components["schemas"]["LockDequeuedEvent"] | components["schemas"]["LeaseGrantedEvent"] | components["schemas"]["LeaseEndedEvent"] | components["schemas"]["MemberAddedEvent"] | components["schemas"]["MemberPromotedEvent"] | components["schemas"]["MemberRemovedEvent"];
        /** @description The entry as it was written. */
        readonly ConfigPutEvent: components["schemas"]["ConfigEntry"] & {
            /** @constant */
            readonly kind: "configPut";
            readonly previous?: components["schemas"]["PreviousVersion"];
        };
        readonly ConfigDeletedEvent: {
            /** @constant */
            readonly kind: "configDeleted";
            readonly key: components["schemas"]["Key"];
            /** @enum {string} */
            readonly reason: "deleted" | "leaseEnded";
            readonly expired?: components["schemas"]["Expired"];
            readonly previous?: components["schemas"]["PreviousVersion"];
        };
        readonly LockGrantedEvent: {
            /** @constant */
            readonly kind: "lockGranted";
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly ticket: components["schemas"]["Ticket"] | null;
            readonly owner: string | null;
        };
        readonly LockReleasedEvent: {
            /** @constant */
            readonly kind: "lockReleased";
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
            readonly leaseId: components["schemas"]["LeaseId"];
            /** @enum {string} */
            readonly reason: "released" | "broken" | "leaseEnded";
            readonly expired?: components["schemas"]["Expired"];
            /** @description Why it was broken. */
            readonly comment?: string;
        };
        /** @description A hold goes on with another owner, or was entered or left once more. */
        readonly LockUpdatedEvent: {
            /** @constant */
            readonly kind: "lockUpdated";
            readonly name: components["schemas"]["Key"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly fence: components["schemas"]["Fence"];
            readonly owner: string | null;
            readonly count: number;
        };
        /** @description Somebody asked the holder to let go; the hold goes on. */
        readonly LockReleaseAskedEvent: components["schemas"]["LockAskedMessage"] & {
            /** @constant */
            readonly kind: "lockReleaseAsked";
        };
        readonly LockQueuedEvent: {
            /** @constant */
            readonly kind: "lockQueued";
            readonly name: components["schemas"]["Key"];
            readonly ticket: components["schemas"]["Ticket"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly owner: string | null;
        };
        readonly LockDequeuedEvent: {
            /** @constant */
            readonly kind: "lockDequeued";
            readonly name: components["schemas"]["Key"];
            readonly ticket: components["schemas"]["Ticket"];
            /** @enum {string} */
            readonly reason: "cancelled" | "waitTimeout" | "leaseEnded";
        };
        readonly LeaseGrantedEvent: {
            /** @constant */
            readonly kind: "leaseGranted";
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly owner: string | null;
        };
        readonly LeaseEndedEvent: {
            /** @constant */
            readonly kind: "leaseEnded";
            readonly leaseId: components["schemas"]["LeaseId"];
            /** @enum {string} */
            readonly reason: "expired" | "revoked" | "holdEnded" | "waitEnded";
        };
        readonly MemberAddedEvent: {
            /** @constant */
            readonly kind: "memberAdded";
            readonly id: string;
            readonly apiUrl: string;
            readonly peerUrl: string;
            readonly learner: boolean;
        };
        readonly MemberPromotedEvent: {
            /** @constant */
            readonly kind: "memberPromoted";
            readonly id: string;
        };
        readonly MemberRemovedEvent: {
            /** @constant */
            readonly kind: "memberRemoved";
            readonly id: string;
        };
        /** @description The client has handled the next message that had `ack`, and all before it, and may be sent as much again. */
        readonly WatchAck: {
            readonly watchId: components["schemas"]["WatchId"];
        };
        /** @description All changes up to `revision` were sent; it is sent in order with the events. */
        readonly WatchProgress: {
            readonly watchId: components["schemas"]["WatchId"];
            readonly revision: components["schemas"]["Revision"];
        };
        /** @enum {string} */
        readonly WatchErrorCode: "invalid_request" | "unauthenticated" | "permission_denied" | "limit_reached" | "rate_limited" | "compacted" | "future_revision" | "store_changed" | "slow_consumer" | "shutting_down" | "recovering" | "internal";
        /** @description The watch has ended or, as an answer to `watch:open`, was not opened. */
        readonly WatchError: {
            readonly watchId: components["schemas"]["WatchId"];
            readonly code: components["schemas"]["WatchErrorCode"];
            readonly detail: string;
            /** @description With `compacted`. */
            readonly compactRevision?: components["schemas"]["Revision"];
            /** @description With `future_revision`: the newest revision. */
            readonly revision?: components["schemas"]["Revision"];
            /** @description With `store_changed`: the store of this node. */
            readonly storeId?: string;
            /** @description With `limit_reached` and `rate_limited`. */
            readonly limit?: string;
            /** @description With `limit_reached` and `rate_limited`. */
            readonly max?: number;
            /** @description With `rate_limited`. */
            readonly retryAfterMs?: number;
        };
        readonly WatchClose: {
            readonly watchId: components["schemas"]["WatchId"];
        };
        /** @description Nothing more is sent under this watchId. A `watch:open` that was not answered yet is answered `invalid_request` before. Closing an unknown watch is no error. */
        readonly WatchCloseAck: {
            /** @constant */
            readonly ok: true;
        };
        /** @description Renews the leases, and over Socket.IO asks the node to send `lock:granted` and `lock:lost` of these leases to this socket, for as long as its caller has some right to their locks. */
        readonly LeaseKeepalive: {
            readonly leaseIds: readonly components["schemas"]["LeaseId"][];
        };
        readonly LeaseKeepaliveAck: {
            /** @constant */
            readonly ok: true;
            /** @description In the order of the request. */
            readonly renewals: readonly components["schemas"]["LeaseRenewal"][];
        } | {
            /** @constant */
            readonly ok: false;
            readonly error: components["schemas"]["Problem"];
        };
        /**
         * @description `acquireLock`, or a campaign, over Socket.IO. It is acknowledged when the wait is over, however long that takes; until then the node renews a lease of its own, as long as the socket lives. After a
         *     lost connection, the same message with the same `idempotencyKey` goes on waiting in the same place, on any node.
         */
        readonly LockAcquireMessage: {
            readonly name: components["schemas"]["Key"];
            readonly ttlMs?: components["schemas"]["TtlMs"];
            readonly leaseId?: components["schemas"]["LeaseId"];
            readonly waitMs?: components["schemas"]["WaitMs"];
            readonly owner?: components["schemas"]["Owner"];
            readonly limit?: components["schemas"]["HolderLimit"];
            readonly reentryKey?: components["schemas"]["ReentryKey"];
            readonly lockDelayMs?: components["schemas"]["LockDelayMs"];
            readonly idempotencyKey?: components["schemas"]["IdempotencyKey"];
            readonly requestSince?: components["schemas"]["Position"];
            readonly storeId?: components["schemas"]["StoreId"];
        } & ({
            readonly ttlMs: components["schemas"]["TtlMs"];
        } | {
            readonly leaseId: components["schemas"]["LeaseId"];
        });
        readonly LockReleaseMessage: {
            readonly name: components["schemas"]["Key"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly fence: components["schemas"]["Fence"];
            readonly idempotencyKey?: components["schemas"]["IdempotencyKey"];
            readonly requestSince?: components["schemas"]["Position"];
            readonly storeId?: components["schemas"]["StoreId"];
        };
        readonly LockProclaimMessage: {
            readonly name: components["schemas"]["Key"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly fence: components["schemas"]["Fence"];
            readonly value: components["schemas"]["Owner"];
            readonly idempotencyKey?: components["schemas"]["IdempotencyKey"];
            readonly requestSince?: components["schemas"]["Position"];
            readonly storeId?: components["schemas"]["StoreId"];
        };
        /** @description What the same operation answers over REST. */
        readonly LockAck: {
            /** @constant */
            readonly ok: true;
            readonly value: components["schemas"]["LockGranted"] | components["schemas"]["LockReleased"] | components["schemas"]["Proclaimed"];
        } | {
            /** @constant */
            readonly ok: false;
            readonly error: components["schemas"]["Problem"];
        };
        /** @description A wait under a lease that this socket keeps alive was granted. */
        readonly LockGrantedMessage: {
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
            readonly storeId: components["schemas"]["StoreId"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly ttlMs: components["schemas"]["TtlMs"];
            readonly ticket: components["schemas"]["Ticket"] | null;
        };
        /** @description Somebody asked for a lock that is held under a lease which this socket keeps alive. */
        readonly LockAskedMessage: {
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
            readonly leaseId: components["schemas"]["LeaseId"];
            readonly by: string | null;
            readonly reason: string | null;
        };
        /** @description A hold under a lease that this socket keeps alive ended, other than by its release. */
        readonly LockLostMessage: {
            readonly name: components["schemas"]["Key"];
            readonly fence: components["schemas"]["Fence"];
            readonly leaseId: components["schemas"]["LeaseId"];
            /** @enum {string} */
            readonly reason: "broken" | "leaseEnded";
        };
    };
    responses: {
        /** @description `unauthenticated`: the node asks for an identity, and there is no token, or none that counts. */
        readonly Unauthenticated: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                /** @description `Bearer` */
                readonly "WWW-Authenticate": "Bearer";
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["UnauthenticatedProblem"];
            };
        };
        /** @description `permission_denied` */
        readonly PermissionDenied: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["PermissionDeniedProblem"];
            };
        };
        /** @description `role_not_found` */
        readonly RoleNotFound: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["RoleNotFoundProblem"];
            };
        };
        /** @description `role_fixed` */
        readonly RoleFixed: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["RoleFixedProblem"];
            };
        };
        /** @description `role_fixed`, `role_in_use` */
        readonly RoleKept: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["RoleFixedProblem"] | components["schemas"]["RoleInUseProblem"];
            };
        };
        /** @description `principal_not_found` */
        readonly PrincipalNotFound: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["PrincipalNotFoundProblem"];
            };
        };
        /** @description `token_not_found` */
        readonly TokenNotFound: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["TokenNotFoundProblem"];
            };
        };
        /** @description `last_admin` */
        readonly LastAdmin: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["LastAdminProblem"];
            };
        };
        /** @description `invalid_request` */
        readonly InvalidRequest: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["InvalidRequestProblem"];
            };
        };
        /** @description `invalid_request`, `future_revision` */
        readonly InvalidReadRequest: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["InvalidRequestProblem"] | components["schemas"]["FutureRevisionProblem"];
            };
        };
        /** @description `key_not_found` */
        readonly KeyNotFound: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["KeyNotFoundProblem"];
            };
        };
        /** @description `lease_not_found` */
        readonly LeaseNotFound: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["LeaseNotFoundProblem"];
            };
        };
        /** @description `ticket_not_found` */
        readonly TicketNotFound: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["TicketNotFoundProblem"];
            };
        };
        /** @description `not_found`: no operation has this path. */
        readonly NotFound: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["NotFoundProblem"];
            };
        };
        /** @description `method_not_allowed`: the path exists, but not with this method. */
        readonly MethodNotAllowed: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                /** @description The methods of the path. */
                readonly Allow: string;
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["MethodNotAllowedProblem"];
            };
        };
        /** @description `lock_held`, `already_held`, `wait_timeout`, `wait_cancelled` */
        readonly NotAcquired: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                /** @description With `lock_held`: whole seconds until the hold ends, unless it is renewed or released. */
                readonly "Retry-After"?: number;
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["LockHeldProblem"] | components["schemas"]["AlreadyHeldProblem"] | components["schemas"]["WaitTimeoutProblem"] | components["schemas"]["WaitCancelledProblem"];
            };
        };
        /** @description `not_holder` */
        readonly NotHolder: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["NotHolderProblem"];
            };
        };
        /** @description `lease_gone` */
        readonly LeaseGone: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["LeaseGoneProblem"];
            };
        };
        /** @description `compacted` */
        readonly Compacted: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["CompactedProblem"];
            };
        };
        /** @description `revision_mismatch`; the answer has an ETag when the key exists. */
        readonly RevisionMismatch: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                /** @description The ETag that the key has. */
                readonly ETag?: components["schemas"]["EntityTag"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["RevisionMismatchProblem"];
            };
        };
        /** @description `too_large` */
        readonly TooLarge: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["TooLargeProblem"];
            };
        };
        /** @description `unsupported_media_type` */
        readonly UnsupportedMediaType: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["UnsupportedMediaTypeProblem"];
            };
        };
        /** @description `request_mismatch` */
        readonly RequestMismatch: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["RequestMismatchProblem"];
            };
        };
        /** @description `out_of_range`, `approval_required`: nothing was written. */
        readonly NotAddedTo: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["OutOfRangeProblem"] | components["schemas"]["ApprovalRequiredProblem"];
            };
        };
        /** @description `approval_required`: nothing was written. */
        readonly ApprovalRequired: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["ApprovalRequiredProblem"];
            };
        };
        /** @description `not_holder`, `approval_required`: nothing was written. */
        readonly WriteRefused: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["NotHolderProblem"] | components["schemas"]["ApprovalRequiredProblem"];
            };
        };
        /** @description `rollout_unhealthy`, `approval_required`: nothing was written. */
        readonly RolloutRefused: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["RolloutUnhealthyProblem"] | components["schemas"]["ApprovalRequiredProblem"];
            };
        };
        /** @description `rollout_not_found`: nothing was written. */
        readonly RolloutNotFound: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["RolloutNotFoundProblem"];
            };
        };
        /** @description `lock_held`, `already_held`: nothing was written. */
        readonly NotFree: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["LockHeldProblem"] | components["schemas"]["AlreadyHeldProblem"];
            };
        };
        /** @description `reference_broken` */
        readonly ReferenceBroken: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["ReferenceBrokenProblem"];
            };
        };
        /** @description `precondition_required`: nothing was written. */
        readonly PreconditionRequired: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["PreconditionRequiredProblem"];
            };
        };
        /** @description `quota_exceeded`, `prefix_full`: nothing was written. Deletes, releases, renewals and puts that make their key no larger are never refused for lack of room. */
        readonly NoRoom: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["QuotaExceededProblem"] | components["schemas"]["PrefixFullProblem"];
            };
        };
        /** @description `schema_violation`: nothing was written. */
        readonly SchemaViolation: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["SchemaViolationProblem"];
            };
        };
        /** @description `request_mismatch`, `schema_violation`: nothing was written. */
        readonly RefusedWrite: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["RequestMismatchProblem"] | components["schemas"]["SchemaViolationProblem"];
            };
        };
        /** @description `limit_reached` */
        readonly LimitReached: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly "Retry-After": components["headers"]["Retry-After"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["LimitReachedProblem"];
            };
        };
        /** @description `quota_exceeded`: nothing was written. Deletes, releases, renewals and puts that make their key no larger are never refused for lack of room. */
        readonly QuotaExceeded: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["QuotaExceededProblem"];
            };
        };
        /** @description `invalid_request`: not HTTP/1.1 as this server reads it, or without one Host header. */
        readonly Malformed: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["InvalidRequestProblem"];
            };
        };
        /** @description `origin_not_allowed`: sent by a page of another origin. */
        readonly OriginNotAllowed: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["OriginNotAllowedProblem"];
            };
        };
        /** @description `store_changed`: `Keyhold-Store` names another store than that of this node. Nothing was done. */
        readonly StoreChanged: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["StoreChangedProblem"];
            };
        };
        /** @description `request_timeout`: the head or the body did not arrive in time; the connection is closed. */
        readonly RequestTimeout: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["RequestTimeoutProblem"];
            };
        };
        /** @description `expectation_failed`: `Expect` asks for something else than `100-continue`. */
        readonly ExpectationFailed: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["ExpectationFailedProblem"];
            };
        };
        /** @description `misdirected_request`: `Host` is not a name of this node. */
        readonly MisdirectedRequest: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["MisdirectedRequestProblem"];
            };
        };
        /** @description `header_too_large`: more than 16 KiB or 100 headers; the connection is closed. */
        readonly HeaderTooLarge: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["HeaderTooLargeProblem"];
            };
        };
        /** @description `rate_limited`: the principal has used up what it may use each second on this node. Nothing was done. Renewals and releases are refused for it only when they name no lease, hold or wait that the caller has. */
        readonly RateLimited: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly "Retry-After": components["headers"]["Retry-After"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["RateLimitedProblem"];
            };
        };
        /** @description `overloaded`: the node has as many connections as it takes. */
        readonly TooManyConnections: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly "Retry-After": components["headers"]["Retry-After"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["OverloadedProblem"];
            };
        };
        /** @description `overloaded`: nothing was done. */
        readonly Overloaded: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly "Retry-After": components["headers"]["Retry-After"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["OverloadedProblem"];
            };
        };
        /** @description `internal` */
        readonly Internal: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["InternalProblem"];
            };
        };
        /** @description `no_leader`, `overloaded`, `shutting_down`; `recovering`: this node lost data and does not have it back yet; another one can answer. */
        readonly Unavailable: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly "Retry-After": components["headers"]["Retry-After"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["NoLeaderProblem"] | components["schemas"]["OverloadedProblem"] | components["schemas"]["ShuttingDownProblem"] | components["schemas"]["RecoveringProblem"];
            };
        };
        /** @description `no_leader`, `overloaded`, `shutting_down`, `upgrade_in_progress`: nothing was written. */
        readonly WriteUnavailable: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly "Retry-After": components["headers"]["Retry-After"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["NoLeaderProblem"] | components["schemas"]["OverloadedProblem"] | components["schemas"]["ShuttingDownProblem"] | components["schemas"]["UpgradeInProgressProblem"];
            };
        };
        /** @description `no_leader`, `shutting_down`: nothing was changed. */
        readonly AdminUnavailable: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly "Retry-After": components["headers"]["Retry-After"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["NoLeaderProblem"] | components["schemas"]["ShuttingDownProblem"];
            };
        };
        /** @description `already_member`, `id_reused`, `too_many_members`, `membership_limit`, `change_in_progress`, `transfer_in_progress` */
        readonly NotAdded: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                /** @description With `change_in_progress` and `transfer_in_progress`. */
                readonly "Retry-After"?: number;
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["AlreadyMemberProblem"] | components["schemas"]["IdReusedProblem"] | components["schemas"]["TooManyMembersProblem"] | components["schemas"]["MembershipLimitProblem"] | components["schemas"]["ChangeInProgressProblem"] | components["schemas"]["TransferInProgressProblem"];
            };
        };
        /** @description `last_voter`, `change_in_progress`, `transfer_in_progress` */
        readonly NotRemoved: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                /** @description With `change_in_progress` and `transfer_in_progress`. */
                readonly "Retry-After"?: number;
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["LastVoterProblem"] | components["schemas"]["ChangeInProgressProblem"] | components["schemas"]["TransferInProgressProblem"];
            };
        };
        /** @description `not_caught_up`, `instance_unknown`, `change_in_progress`, `transfer_in_progress` */
        readonly NotPromoted: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                /** @description With `instance_unknown`, `change_in_progress` and `transfer_in_progress`. */
                readonly "Retry-After"?: number;
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["NotCaughtUpProblem"] | components["schemas"]["InstanceUnknownProblem"] | components["schemas"]["ChangeInProgressProblem"] | components["schemas"]["TransferInProgressProblem"];
            };
        };
        /** @description `already_member`, `not_learner`, `not_caught_up`, `instance_unknown`, `change_in_progress`, `transfer_in_progress` */
        readonly NotReplaced: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                /** @description With `instance_unknown`, `change_in_progress` and `transfer_in_progress`. */
                readonly "Retry-After"?: number;
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["AlreadyMemberProblem"] | components["schemas"]["NotLearnerProblem"] | components["schemas"]["NotCaughtUpProblem"] | components["schemas"]["InstanceUnknownProblem"] | components["schemas"]["ChangeInProgressProblem"] | components["schemas"]["TransferInProgressProblem"];
            };
        };
        /** @description `no_transfer_target`, `transfer_timed_out`, `transfer_in_progress` */
        readonly NotTransferred: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                /** @description With `change_in_progress` and `transfer_in_progress`. */
                readonly "Retry-After"?: number;
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["NoTransferTargetProblem"] | components["schemas"]["TransferTimedOutProblem"] | components["schemas"]["TransferInProgressProblem"];
            };
        };
        /** @description `not_member` */
        readonly NotMember: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["NotMemberProblem"];
            };
        };
        /** @description `forward_loop`: another node forwarded the request to this one as the leader, which it is not (any more). */
        readonly ForwardLoop: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly "Retry-After": components["headers"]["Retry-After"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["ForwardLoopProblem"];
            };
        };
        /** @description `not_ready` */
        readonly NotReady: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly "Retry-After": components["headers"]["Retry-After"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["NotReadyProblem"];
            };
        };
        /** @description `outcome_unknown` */
        readonly OutcomeUnknown: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["OutcomeUnknownProblem"];
            };
        };
        /** @description `revision_not_reached` */
        readonly RevisionNotReached: {
            headers: {
                readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                readonly [name: string]: unknown;
            };
            content: {
                readonly "application/problem+json": components["schemas"]["RevisionNotReachedProblem"];
            };
        };
    };
    parameters: {
        /** @description The key. Slashes raw or as `%2F`. */
        readonly Key: components["schemas"]["Key"];
        /** @description The lock's name. Slashes raw or as `%2F`. */
        readonly LockName: components["schemas"]["Key"];
        /**
         * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
         *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
         */
        readonly KeyInQuery: components["schemas"]["Key"];
        /**
         * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
         *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
         */
        readonly LockNameInQuery: components["schemas"]["Key"];
        /** @description The member. */
        readonly MemberId: components["schemas"]["NodeId"];
        /** @description The lease. */
        readonly LeaseIdInPath: components["schemas"]["LeaseId"];
        /** @description How long the answer may be held back. It may differ between repeats under one `Idempotency-Key`. */
        readonly HoldMs: number;
        /** @description With `fence`, the write counts only while that hold has this lock; else 409 `not_holder`. It takes the right to read the lock. */
        readonly GuardLock: components["schemas"]["Key"];
        /** @description See `lock`. */
        readonly GuardFence: components["schemas"]["Fence"];
        /** @description Only names that start with it; an empty prefix selects all. */
        readonly Prefix: string;
        /**
         * @description The most items of a page. The work for a page is bounded as well (rows looked at, and about 1 MiB of keys and values), so a
         *     page may hold fewer items, or none, although more follow. Only a null cursor says that a list is over.
         */
        readonly Limit: number;
        /** @description The cursor that the previous page returned; opaque. */
        readonly Cursor: string;
        /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
        readonly Consistency: components["schemas"]["Consistency"];
        /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
        readonly MinRevision: components["schemas"]["Revision"];
        /**
         * @description The key must have one of these ETags, or exist if the value is `*`. Otherwise the response is 412. Comparison is strong, so a weak tag
         *     (`W/"41"`) never matches. A single revision may omit its quotes. With an `Idempotency-Key`, send `*` or a single tag.
         */
        readonly IfMatch: string;
        /**
         * @description The key must have none of these ETags, or not exist if the value is `*`. Otherwise a read returns 304 and a write returns 412.
         *     Comparison is weak. A write cannot combine this header with `If-Match`, and with an `Idempotency-Key` it accepts only `*`.
         */
        readonly IfNoneMatch: string;
        /**
         * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
         *     different request under it answers 422. Each principal has names of its own.
         */
        readonly IdempotencyKey: components["schemas"]["IdempotencyKey"];
        /**
         * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
         *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
         */
        readonly RequestSince: components["schemas"]["Position"];
        /**
         * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
         *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
         */
        readonly Store: components["schemas"]["StoreId"];
        /**
         * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
         *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
         *     own settings say (5 s by default).
         */
        readonly Timeout: number;
        /** @description Also list the single checks. The value does not matter, and may be left out. */
        readonly Verbose: string;
    };
    requestBodies: never;
    headers: {
        /** @description The revision that the answering node had reached. For a GET of one key, lock or lease it is the one at which that was read, so a watch from the next revision misses nothing. After a write it can be later than the revision of the write, which the body has. */
        readonly "Keyhold-Revision": components["schemas"]["Revision"];
        /** @description The Raft term of the answering node. */
        readonly "Keyhold-Term": number;
        /** @description The node that answered. */
        readonly "Keyhold-Served-By": string;
        /** @description Where clients reach the leader, when that is another node than the one that answered. A write sent there is not passed on from node to node, and so takes less time. */
        readonly "Keyhold-Leader": string;
        /** @description A random name of this store, which another store never has. Revisions and fences of two stores are not comparable. */
        readonly "Keyhold-Store": components["schemas"]["StoreId"];
        /** @description The store and the last applied index of the answering node, for `Keyhold-Request-Since`. */
        readonly "Keyhold-Position": components["schemas"]["Position"];
        /** @description How the read was done. */
        readonly "Keyhold-Consistency": components["schemas"]["Consistency"];
        /** @description On stale reads: how long ago the node last heard a leader; 0 on the leader. What it shows may be that old, and older while it catches up. Absent when it has heard no leader since it started. */
        readonly "Keyhold-Staleness-Ms": number;
        /** @description The key's modRevision in quotes. */
        readonly ETag: components["schemas"]["EntityTag"];
        /** @description Seconds, at least 1. */
        readonly "Retry-After": number;
    };
    pathItems: never;
}
export type Revision = components['schemas']['Revision'];
export type Fence = components['schemas']['Fence'];
export type Ticket = components['schemas']['Ticket'];
export type LeaseId = components['schemas']['LeaseId'];
export type Key = components['schemas']['Key'];
export type IdempotencyKey = components['schemas']['IdempotencyKey'];
export type Position = components['schemas']['Position'];
export type EntityTag = components['schemas']['EntityTag'];
export type Consistency = components['schemas']['Consistency'];
export type GrantRemainingMs = components['schemas']['GrantRemainingMs'];
export type TtlMs = components['schemas']['TtlMs'];
export type WaitMs = components['schemas']['WaitMs'];
export type Owner = components['schemas']['Owner'];
export type RemainingMs = components['schemas']['RemainingMs'];
export type ConfigItem = components['schemas']['ConfigItem'];
export type ConfigEntry = components['schemas']['ConfigEntry'];
export type ConfigPage = components['schemas']['ConfigPage'];
export type ConfigVersion = components['schemas']['ConfigVersion'];
export type ConfigHistoryPage = components['schemas']['ConfigHistoryPage'];
export type ConfigWritten = components['schemas']['ConfigWritten'];
export type AddRequest = components['schemas']['AddRequest'];
export type ConfigAdded = components['schemas']['ConfigAdded'];
export type ConfigDeleted = components['schemas']['ConfigDeleted'];
export type Policy = components['schemas']['Policy'];
export type Policies = components['schemas']['Policies'];
export type ConfigResolved = components['schemas']['ConfigResolved'];
export type ConfigChecked = components['schemas']['ConfigChecked'];
export type SchemaViolation = components['schemas']['SchemaViolation'];
export type LeaseRequest = components['schemas']['LeaseRequest'];
export type LeaseGranted = components['schemas']['LeaseGranted'];
export type LeaseRenewed = components['schemas']['LeaseRenewed'];
export type ReleaseAsked = components['schemas']['ReleaseAsked'];
export type LeaseRevoked = components['schemas']['LeaseRevoked'];
export type Lease = components['schemas']['Lease'];
export type LeaseHolding = components['schemas']['LeaseHolding'];
export type LeasePage = components['schemas']['LeasePage'];
export type IdentityName = components['schemas']['IdentityName'];
export type TokenId = components['schemas']['TokenId'];
export type Verb = components['schemas']['Verb'];
export type ResourceKind = components['schemas']['ResourceKind'];
export type Grant = components['schemas']['Grant'];
export type Role = components['schemas']['Role'];
export type RoleRequest = components['schemas']['RoleRequest'];
export type RolePage = components['schemas']['RolePage'];
export type Principal = components['schemas']['Principal'];
export type PrincipalLimits = components['schemas']['PrincipalLimits'];
export type PrincipalRequest = components['schemas']['PrincipalRequest'];
export type PrincipalPage = components['schemas']['PrincipalPage'];
export type Token = components['schemas']['Token'];
export type TokenRequest = components['schemas']['TokenRequest'];
export type TokenCreated = components['schemas']['TokenCreated'];
export type TokenPage = components['schemas']['TokenPage'];
export type AuditAction = components['schemas']['AuditAction'];
export type AuditRecord = components['schemas']['AuditRecord'];
export type AuditPage = components['schemas']['AuditPage'];
export type IdentityWritten = components['schemas']['IdentityWritten'];
export type IdentityDeleted = components['schemas']['IdentityDeleted'];
export type Self = components['schemas']['Self'];
export type Permission = components['schemas']['Permission'];
export type LockRequest = components['schemas']['LockRequest'];
export type HolderLimit = components['schemas']['HolderLimit'];
export type LockRequestWithTtl = components['schemas']['LockRequestWithTtl'];
export type LockRequestWithLease = components['schemas']['LockRequestWithLease'];
export type StoreId = components['schemas']['StoreId'];
export type LockGranted = components['schemas']['LockGranted'];
export type LockQueued = components['schemas']['LockQueued'];
export type ReleaseRequest = components['schemas']['ReleaseRequest'];
export type VerifyRequest = components['schemas']['VerifyRequest'];
export type LockVerified = components['schemas']['LockVerified'];
export type LockReleased = components['schemas']['LockReleased'];
export type AskRequest = components['schemas']['AskRequest'];
export type HoldersAsked = components['schemas']['HoldersAsked'];
export type WaitCancelled = components['schemas']['WaitCancelled'];
export type LockHolder = components['schemas']['LockHolder'];
export type LockWaiter = components['schemas']['LockWaiter'];
export type Lock = components['schemas']['Lock'];
export type LockPage = components['schemas']['LockPage'];
export type ReentryKey = components['schemas']['ReentryKey'];
export type LockDelayMs = components['schemas']['LockDelayMs'];
export type HoldCount = components['schemas']['HoldCount'];
export type Expired = components['schemas']['Expired'];
export type LocksRequest = components['schemas']['LocksRequest'];
export type LockFence = components['schemas']['LockFence'];
export type LocksGranted = components['schemas']['LocksGranted'];
export type LeaseRenewal = components['schemas']['LeaseRenewal'];
export type LeasesRenewed = components['schemas']['LeasesRenewed'];
export type Participant = components['schemas']['Participant'];
export type Election = components['schemas']['Election'];
export type CampaignRequest = components['schemas']['CampaignRequest'];
export type ProclaimRequest = components['schemas']['ProclaimRequest'];
export type Proclaimed = components['schemas']['Proclaimed'];
export type GroupPage = components['schemas']['GroupPage'];
export type JoinRequest = components['schemas']['JoinRequest'];
export type LeaveRequest = components['schemas']['LeaveRequest'];
export type BarrierRequest = components['schemas']['BarrierRequest'];
export type BarrierTicket = components['schemas']['BarrierTicket'];
export type BarrierArrival = components['schemas']['BarrierArrival'];
export type ValueChange = components['schemas']['ValueChange'];
export type ConfigDiff = components['schemas']['ConfigDiff'];
export type RollbackRequest = components['schemas']['RollbackRequest'];
export type PrefixRollbackRequest = components['schemas']['PrefixRollbackRequest'];
export type PrefixRolledBack = components['schemas']['PrefixRolledBack'];
export type RolloutStep = components['schemas']['RolloutStep'];
export type RolloutLabels = components['schemas']['RolloutLabels'];
export type RolloutRequest = components['schemas']['RolloutRequest'];
export type RolloutEndRequest = components['schemas']['RolloutEndRequest'];
export type Rollout = components['schemas']['Rollout'];
export type ApproveRequest = components['schemas']['ApproveRequest'];
export type ChangeApproved = components['schemas']['ChangeApproved'];
export type DumpLine = components['schemas']['DumpLine'];
export type Compaction = components['schemas']['Compaction'];
export type BatchRequest = components['schemas']['BatchRequest'];
export type BatchOperation = components['schemas']['BatchOperation'];
export type GetConfigOperation = components['schemas']['GetConfigOperation'];
export type PutConfigOperation = components['schemas']['PutConfigOperation'];
export type DeleteConfigOperation = components['schemas']['DeleteConfigOperation'];
export type AddConfigOperation = components['schemas']['AddConfigOperation'];
export type AcquireLockOperation = components['schemas']['AcquireLockOperation'];
export type ReleaseLockOperation = components['schemas']['ReleaseLockOperation'];
export type VerifyLockOperation = components['schemas']['VerifyLockOperation'];
export type GrantLeaseOperation = components['schemas']['GrantLeaseOperation'];
export type KeepAliveLeaseOperation = components['schemas']['KeepAliveLeaseOperation'];
export type RevokeLeaseOperation = components['schemas']['RevokeLeaseOperation'];
export type BatchAnswers = components['schemas']['BatchAnswers'];
export type BatchAnswer = components['schemas']['BatchAnswer'];
export type TransactionRequest = components['schemas']['TransactionRequest'];
export type TransactionCondition = components['schemas']['TransactionCondition'];
export type TransactionWrite = components['schemas']['TransactionWrite'];
export type TransactionAnswer = components['schemas']['TransactionAnswer'];
export type SnapshotLine = components['schemas']['SnapshotLine'];
export type SnapshotHead = components['schemas']['SnapshotHead'];
export type SnapshotKey = components['schemas']['SnapshotKey'];
export type SnapshotLock = components['schemas']['SnapshotLock'];
export type SnapshotLease = components['schemas']['SnapshotLease'];
export type SnapshotEnd = components['schemas']['SnapshotEnd'];
export type ClusterNodes = components['schemas']['ClusterNodes'];
export type ClusterStatus = components['schemas']['ClusterStatus'];
export type Member = components['schemas']['Member'];
export type SnapshotProgress = components['schemas']['SnapshotProgress'];
export type NodeId = components['schemas']['NodeId'];
export type NodeUrl = components['schemas']['NodeUrl'];
export type AddMemberRequest = components['schemas']['AddMemberRequest'];
export type ReplaceMemberRequest = components['schemas']['ReplaceMemberRequest'];
export type TransferRequest = components['schemas']['TransferRequest'];
export type MembershipChanged = components['schemas']['MembershipChanged'];
export type LeadershipTransferred = components['schemas']['LeadershipTransferred'];
export type Health = components['schemas']['Health'];
export type HealthCheck = components['schemas']['HealthCheck'];
export type ErrorCode = components['schemas']['ErrorCode'];
export type Problem = components['schemas']['Problem'];
export type InvalidRequestProblem = components['schemas']['InvalidRequestProblem'];
export type FutureRevisionProblem = components['schemas']['FutureRevisionProblem'];
export type KeyNotFoundProblem = components['schemas']['KeyNotFoundProblem'];
export type OutOfRangeProblem = components['schemas']['OutOfRangeProblem'];
export type LeaseNotFoundProblem = components['schemas']['LeaseNotFoundProblem'];
export type TicketNotFoundProblem = components['schemas']['TicketNotFoundProblem'];
export type NotFoundProblem = components['schemas']['NotFoundProblem'];
export type MethodNotAllowedProblem = components['schemas']['MethodNotAllowedProblem'];
export type LockHeldProblem = components['schemas']['LockHeldProblem'];
export type UnauthenticatedProblem = components['schemas']['UnauthenticatedProblem'];
export type PermissionDeniedProblem = components['schemas']['PermissionDeniedProblem'];
export type RoleNotFoundProblem = components['schemas']['RoleNotFoundProblem'];
export type PrincipalNotFoundProblem = components['schemas']['PrincipalNotFoundProblem'];
export type TokenNotFoundProblem = components['schemas']['TokenNotFoundProblem'];
export type RoleInUseProblem = components['schemas']['RoleInUseProblem'];
export type RoleFixedProblem = components['schemas']['RoleFixedProblem'];
export type LastAdminProblem = components['schemas']['LastAdminProblem'];
export type AlreadyHeldProblem = components['schemas']['AlreadyHeldProblem'];
export type WaitTimeoutProblem = components['schemas']['WaitTimeoutProblem'];
export type WaitCancelledProblem = components['schemas']['WaitCancelledProblem'];
export type NotHolderProblem = components['schemas']['NotHolderProblem'];
export type LeaseGoneProblem = components['schemas']['LeaseGoneProblem'];
export type CompactedProblem = components['schemas']['CompactedProblem'];
export type RevisionMismatchProblem = components['schemas']['RevisionMismatchProblem'];
export type TooLargeProblem = components['schemas']['TooLargeProblem'];
export type UnsupportedMediaTypeProblem = components['schemas']['UnsupportedMediaTypeProblem'];
export type RequestMismatchProblem = components['schemas']['RequestMismatchProblem'];
export type SchemaViolationProblem = components['schemas']['SchemaViolationProblem'];
export type ReferenceBrokenProblem = components['schemas']['ReferenceBrokenProblem'];
export type PreconditionRequiredProblem = components['schemas']['PreconditionRequiredProblem'];
export type ApprovalRequiredProblem = components['schemas']['ApprovalRequiredProblem'];
export type RolloutNotFoundProblem = components['schemas']['RolloutNotFoundProblem'];
export type RolloutUnhealthyProblem = components['schemas']['RolloutUnhealthyProblem'];
export type PrefixFullProblem = components['schemas']['PrefixFullProblem'];
export type LimitReachedProblem = components['schemas']['LimitReachedProblem'];
export type QuotaExceededProblem = components['schemas']['QuotaExceededProblem'];
export type InternalProblem = components['schemas']['InternalProblem'];
export type NoLeaderProblem = components['schemas']['NoLeaderProblem'];
export type OverloadedProblem = components['schemas']['OverloadedProblem'];
export type ShuttingDownProblem = components['schemas']['ShuttingDownProblem'];
export type RecoveringProblem = components['schemas']['RecoveringProblem'];
export type OriginNotAllowedProblem = components['schemas']['OriginNotAllowedProblem'];
export type RateLimitedProblem = components['schemas']['RateLimitedProblem'];
export type RequestTimeoutProblem = components['schemas']['RequestTimeoutProblem'];
export type ExpectationFailedProblem = components['schemas']['ExpectationFailedProblem'];
export type StoreChangedProblem = components['schemas']['StoreChangedProblem'];
export type MisdirectedRequestProblem = components['schemas']['MisdirectedRequestProblem'];
export type HeaderTooLargeProblem = components['schemas']['HeaderTooLargeProblem'];
export type NotReadyProblem = components['schemas']['NotReadyProblem'];
export type OutcomeUnknownProblem = components['schemas']['OutcomeUnknownProblem'];
export type RevisionNotReachedProblem = components['schemas']['RevisionNotReachedProblem'];
export type AlreadyMemberProblem = components['schemas']['AlreadyMemberProblem'];
export type IdReusedProblem = components['schemas']['IdReusedProblem'];
export type TooManyMembersProblem = components['schemas']['TooManyMembersProblem'];
export type MembershipLimitProblem = components['schemas']['MembershipLimitProblem'];
export type NotMemberProblem = components['schemas']['NotMemberProblem'];
export type NotLearnerProblem = components['schemas']['NotLearnerProblem'];
export type NotCaughtUpProblem = components['schemas']['NotCaughtUpProblem'];
export type InstanceUnknownProblem = components['schemas']['InstanceUnknownProblem'];
export type LastVoterProblem = components['schemas']['LastVoterProblem'];
export type ChangeInProgressProblem = components['schemas']['ChangeInProgressProblem'];
export type TransferInProgressProblem = components['schemas']['TransferInProgressProblem'];
export type NoTransferTargetProblem = components['schemas']['NoTransferTargetProblem'];
export type TransferTimedOutProblem = components['schemas']['TransferTimedOutProblem'];
export type UpgradeInProgressProblem = components['schemas']['UpgradeInProgressProblem'];
export type ForwardLoopProblem = components['schemas']['ForwardLoopProblem'];
export type RetryAfterMs = components['schemas']['RetryAfterMs'];
export type WatchId = components['schemas']['WatchId'];
export type WatchTarget = components['schemas']['WatchTarget'];
export type EventFilter = components['schemas']['EventFilter'];
export type PreviousVersion = components['schemas']['PreviousVersion'];
export type Hello = components['schemas']['Hello'];
export type WatchOpen = components['schemas']['WatchOpen'];
export type WatchOpenAck = components['schemas']['WatchOpenAck'];
export type WatchSnapshot = components['schemas']['WatchSnapshot'];
export type WatchAsksAck = components['schemas']['WatchAsksAck'];
export type WatchSynced = components['schemas']['WatchSynced'];
export type WatchEvents = components['schemas']['WatchEvents'];
export type WatchBatch = components['schemas']['WatchBatch'];
export type WatchEvent = components['schemas']['WatchEvent'];
export type ConfigPutEvent = components['schemas']['ConfigPutEvent'];
export type ConfigDeletedEvent = components['schemas']['ConfigDeletedEvent'];
export type LockGrantedEvent = components['schemas']['LockGrantedEvent'];
export type LockReleasedEvent = components['schemas']['LockReleasedEvent'];
export type LockUpdatedEvent = components['schemas']['LockUpdatedEvent'];
export type LockReleaseAskedEvent = components['schemas']['LockReleaseAskedEvent'];
export type LockQueuedEvent = components['schemas']['LockQueuedEvent'];
export type LockDequeuedEvent = components['schemas']['LockDequeuedEvent'];
export type LeaseGrantedEvent = components['schemas']['LeaseGrantedEvent'];
export type LeaseEndedEvent = components['schemas']['LeaseEndedEvent'];
export type MemberAddedEvent = components['schemas']['MemberAddedEvent'];
export type MemberPromotedEvent = components['schemas']['MemberPromotedEvent'];
export type MemberRemovedEvent = components['schemas']['MemberRemovedEvent'];
export type WatchAck = components['schemas']['WatchAck'];
export type WatchProgress = components['schemas']['WatchProgress'];
export type WatchErrorCode = components['schemas']['WatchErrorCode'];
export type WatchError = components['schemas']['WatchError'];
export type WatchClose = components['schemas']['WatchClose'];
export type WatchCloseAck = components['schemas']['WatchCloseAck'];
export type LeaseKeepalive = components['schemas']['LeaseKeepalive'];
export type LeaseKeepaliveAck = components['schemas']['LeaseKeepaliveAck'];
export type LockAcquireMessage = components['schemas']['LockAcquireMessage'];
export type LockReleaseMessage = components['schemas']['LockReleaseMessage'];
export type LockProclaimMessage = components['schemas']['LockProclaimMessage'];
export type LockAck = components['schemas']['LockAck'];
export type LockGrantedMessage = components['schemas']['LockGrantedMessage'];
export type LockAskedMessage = components['schemas']['LockAskedMessage'];
export type LockLostMessage = components['schemas']['LockLostMessage'];
export type ResponseUnauthenticated = components['responses']['Unauthenticated'];
export type ResponsePermissionDenied = components['responses']['PermissionDenied'];
export type ResponseRoleNotFound = components['responses']['RoleNotFound'];
export type ResponseRoleFixed = components['responses']['RoleFixed'];
export type ResponseRoleKept = components['responses']['RoleKept'];
export type ResponsePrincipalNotFound = components['responses']['PrincipalNotFound'];
export type ResponseTokenNotFound = components['responses']['TokenNotFound'];
export type ResponseLastAdmin = components['responses']['LastAdmin'];
export type ResponseInvalidRequest = components['responses']['InvalidRequest'];
export type ResponseInvalidReadRequest = components['responses']['InvalidReadRequest'];
export type ResponseKeyNotFound = components['responses']['KeyNotFound'];
export type ResponseLeaseNotFound = components['responses']['LeaseNotFound'];
export type ResponseTicketNotFound = components['responses']['TicketNotFound'];
export type ResponseNotFound = components['responses']['NotFound'];
export type ResponseMethodNotAllowed = components['responses']['MethodNotAllowed'];
export type ResponseNotAcquired = components['responses']['NotAcquired'];
export type ResponseNotHolder = components['responses']['NotHolder'];
export type ResponseLeaseGone = components['responses']['LeaseGone'];
export type ResponseCompacted = components['responses']['Compacted'];
export type ResponseRevisionMismatch = components['responses']['RevisionMismatch'];
export type ResponseTooLarge = components['responses']['TooLarge'];
export type ResponseUnsupportedMediaType = components['responses']['UnsupportedMediaType'];
export type ResponseRequestMismatch = components['responses']['RequestMismatch'];
export type ResponseNotAddedTo = components['responses']['NotAddedTo'];
export type ResponseApprovalRequired = components['responses']['ApprovalRequired'];
export type ResponseWriteRefused = components['responses']['WriteRefused'];
export type ResponseRolloutRefused = components['responses']['RolloutRefused'];
export type ResponseRolloutNotFound = components['responses']['RolloutNotFound'];
export type ResponseNotFree = components['responses']['NotFree'];
export type ResponseReferenceBroken = components['responses']['ReferenceBroken'];
export type ResponsePreconditionRequired = components['responses']['PreconditionRequired'];
export type ResponseNoRoom = components['responses']['NoRoom'];
export type ResponseSchemaViolation = components['responses']['SchemaViolation'];
export type ResponseRefusedWrite = components['responses']['RefusedWrite'];
export type ResponseLimitReached = components['responses']['LimitReached'];
export type ResponseQuotaExceeded = components['responses']['QuotaExceeded'];
export type ResponseMalformed = components['responses']['Malformed'];
export type ResponseOriginNotAllowed = components['responses']['OriginNotAllowed'];
export type ResponseStoreChanged = components['responses']['StoreChanged'];
export type ResponseRequestTimeout = components['responses']['RequestTimeout'];
export type ResponseExpectationFailed = components['responses']['ExpectationFailed'];
export type ResponseMisdirectedRequest = components['responses']['MisdirectedRequest'];
export type ResponseHeaderTooLarge = components['responses']['HeaderTooLarge'];
export type ResponseRateLimited = components['responses']['RateLimited'];
export type ResponseTooManyConnections = components['responses']['TooManyConnections'];
export type ResponseOverloaded = components['responses']['Overloaded'];
export type ResponseInternal = components['responses']['Internal'];
export type ResponseUnavailable = components['responses']['Unavailable'];
export type ResponseWriteUnavailable = components['responses']['WriteUnavailable'];
export type ResponseAdminUnavailable = components['responses']['AdminUnavailable'];
export type ResponseNotAdded = components['responses']['NotAdded'];
export type ResponseNotRemoved = components['responses']['NotRemoved'];
export type ResponseNotPromoted = components['responses']['NotPromoted'];
export type ResponseNotReplaced = components['responses']['NotReplaced'];
export type ResponseNotTransferred = components['responses']['NotTransferred'];
export type ResponseNotMember = components['responses']['NotMember'];
export type ResponseForwardLoop = components['responses']['ForwardLoop'];
export type ResponseNotReady = components['responses']['NotReady'];
export type ResponseOutcomeUnknown = components['responses']['OutcomeUnknown'];
export type ResponseRevisionNotReached = components['responses']['RevisionNotReached'];
export type ParameterKey = components['parameters']['Key'];
export type ParameterLockName = components['parameters']['LockName'];
export type ParameterKeyInQuery = components['parameters']['KeyInQuery'];
export type ParameterLockNameInQuery = components['parameters']['LockNameInQuery'];
export type ParameterMemberId = components['parameters']['MemberId'];
export type ParameterLeaseIdInPath = components['parameters']['LeaseIdInPath'];
export type ParameterHoldMs = components['parameters']['HoldMs'];
export type ParameterGuardLock = components['parameters']['GuardLock'];
export type ParameterGuardFence = components['parameters']['GuardFence'];
export type ParameterPrefix = components['parameters']['Prefix'];
export type ParameterLimit = components['parameters']['Limit'];
export type ParameterCursor = components['parameters']['Cursor'];
export type ParameterConsistency = components['parameters']['Consistency'];
export type ParameterMinRevision = components['parameters']['MinRevision'];
export type ParameterIfMatch = components['parameters']['IfMatch'];
export type ParameterIfNoneMatch = components['parameters']['IfNoneMatch'];
export type ParameterIdempotencyKey = components['parameters']['IdempotencyKey'];
export type ParameterRequestSince = components['parameters']['RequestSince'];
export type ParameterStore = components['parameters']['Store'];
export type ParameterTimeout = components['parameters']['Timeout'];
export type ParameterVerbose = components['parameters']['Verbose'];
export type HeaderKeyholdRevision = components['headers']['Keyhold-Revision'];
export type HeaderKeyholdTerm = components['headers']['Keyhold-Term'];
export type HeaderKeyholdServedBy = components['headers']['Keyhold-Served-By'];
export type HeaderKeyholdLeader = components['headers']['Keyhold-Leader'];
export type HeaderKeyholdStore = components['headers']['Keyhold-Store'];
export type HeaderKeyholdPosition = components['headers']['Keyhold-Position'];
export type HeaderKeyholdConsistency = components['headers']['Keyhold-Consistency'];
export type HeaderKeyholdStalenessMs = components['headers']['Keyhold-Staleness-Ms'];
export type HeaderETag = components['headers']['ETag'];
export type HeaderRetryAfter = components['headers']['Retry-After'];
export type $defs = Record<string, never>;
export interface operations {
    readonly listConfig: {
        readonly parameters: {
            readonly query?: {
                /** @description Only names that start with it; an empty prefix selects all. */
                readonly prefix?: components["parameters"]["Prefix"];
                /**
                 * @description The most items of a page. The work for a page is bounded as well (rows looked at, and about 1 MiB of keys and values), so a
                 *     page may hold fewer items, or none, although more follow. Only a null cursor says that a list is over.
                 */
                readonly limit?: components["parameters"]["Limit"];
                /** @description The cursor that the previous page returned; opaque. */
                readonly cursor?: components["parameters"]["Cursor"];
                /** @description Leave the values out. */
                readonly keysOnly?: boolean;
                /** @description List the keys as they were at this revision. A cursor has its own. */
                readonly revision?: components["schemas"]["Revision"];
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description One page. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "revision": 42,
                     *       "cursor": null,
                     *       "items": [
                     *         {
                     *           "key": "payments/db/pool",
                     *           "value": {
                     *             "size": 20
                     *           },
                     *           "contentType": "application/json",
                     *           "version": 3,
                     *           "createRevision": 7,
                     *           "modRevision": 41,
                     *           "leaseId": null,
                     *           "author": null,
                     *           "comment": "more load",
                     *           "updatedAt": "2026-11-21T08:00:00.000Z"
                     *         }
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigPage"];
                };
            };
            readonly 400: components["responses"]["InvalidReadRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 410: components["responses"]["Compacted"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly getConfig: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
                /** @description The bytes of the value instead of the entry. */
                readonly raw?: boolean;
                /** @description Read the key as it was at this revision. */
                readonly revision?: components["schemas"]["Revision"];
                /** @description A long poll. For up to so many ms the answer is held back while it would be 304, or, without `If-None-Match`, 404. Not with `revision`. */
                readonly waitMs?: number;
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
                /**
                 * @description The key must have one of these ETags, or exist if the value is `*`. Otherwise the response is 412. Comparison is strong, so a weak tag
                 *     (`W/"41"`) never matches. A single revision may omit its quotes. With an `Idempotency-Key`, send `*` or a single tag.
                 */
                readonly "If-Match"?: components["parameters"]["IfMatch"];
                /**
                 * @description The key must have none of these ETags, or not exist if the value is `*`. Otherwise a read returns 304 and a write returns 412.
                 *     Comparison is weak. A write cannot combine this header with `If-Match`, and with an `Idempotency-Key` it accepts only `*`.
                 */
                readonly "If-None-Match"?: components["parameters"]["IfNoneMatch"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The entry, or with `raw` its bytes. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "value": {
                     *         "size": 20
                     *       },
                     *       "contentType": "application/json",
                     *       "version": 3,
                     *       "createRevision": 7,
                     *       "modRevision": 41,
                     *       "leaseId": null,
                     *       "author": null,
                     *       "comment": "more load",
                     *       "updatedAt": "2026-11-21T08:00:00.000Z"
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigEntry"];
                    readonly "*/*": unknown;
                };
            };
            /** @description The key still has the ETag that was asked for. */
            readonly 304: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content?: never;
            };
            readonly 400: components["responses"]["InvalidReadRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["KeyNotFound"];
            readonly 410: components["responses"]["Compacted"];
            readonly 412: components["responses"]["RevisionMismatch"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly putConfig: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
                /** @description Delete the key when this lease ends. */
                readonly lease?: components["schemas"]["LeaseId"];
                /** @description Set a schema whatever the values are that are there. They stay, and must keep it when they are written again. */
                readonly force?: boolean;
                /** @description With `fence`, the write counts only while that hold has this lock; else 409 `not_holder`. It takes the right to read the lock. */
                readonly lock?: components["parameters"]["GuardLock"];
                /** @description See `lock`. */
                readonly fence?: components["parameters"]["GuardFence"];
            };
            readonly header?: {
                /**
                 * @description The key must have one of these ETags, or exist if the value is `*`. Otherwise the response is 412. Comparison is strong, so a weak tag
                 *     (`W/"41"`) never matches. A single revision may omit its quotes. With an `Idempotency-Key`, send `*` or a single tag.
                 */
                readonly "If-Match"?: components["parameters"]["IfMatch"];
                /**
                 * @description The key must have none of these ETags, or not exist if the value is `*`. Otherwise a read returns 304 and a write returns 412.
                 *     Comparison is weak. A write cannot combine this header with `If-Match`, and with an `Idempotency-Key` it accepts only `*`.
                 */
                readonly "If-None-Match"?: components["parameters"]["IfNoneMatch"];
                /** @description The reason for the change, for people. UTF-8, percent-encoded where a header cannot carry it (and `%` itself as `%25`). */
                readonly "Keyhold-Comment"?: string;
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "size": 20
                 *     }
                 */
                readonly "application/json": unknown;
                readonly "*/*": unknown;
            };
        };
        readonly responses: {
            /** @description The key was overwritten. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "created": false,
                     *       "version": 3,
                     *       "createRevision": 7,
                     *       "modRevision": 41
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigWritten"];
                };
            };
            /** @description The key was created. */
            readonly 201: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "created": true,
                     *       "version": 1,
                     *       "createRevision": 7,
                     *       "modRevision": 7
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigWritten"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["LeaseNotFound"];
            readonly 409: components["responses"]["WriteRefused"];
            readonly 412: components["responses"]["RevisionMismatch"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RefusedWrite"];
            readonly 428: components["responses"]["PreconditionRequired"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["NoRoom"];
        };
    };
    readonly deleteConfig: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
                /** @description With `fence`, the write counts only while that hold has this lock; else 409 `not_holder`. It takes the right to read the lock. */
                readonly lock?: components["parameters"]["GuardLock"];
                /** @description See `lock`. */
                readonly fence?: components["parameters"]["GuardFence"];
            };
            readonly header?: {
                /**
                 * @description The key must have one of these ETags, or exist if the value is `*`. Otherwise the response is 412. Comparison is strong, so a weak tag
                 *     (`W/"41"`) never matches. A single revision may omit its quotes. With an `Idempotency-Key`, send `*` or a single tag.
                 */
                readonly "If-Match"?: components["parameters"]["IfMatch"];
                /**
                 * @description The key must have none of these ETags, or not exist if the value is `*`. Otherwise a read returns 304 and a write returns 412.
                 *     Comparison is weak. A write cannot combine this header with `If-Match`, and with an `Idempotency-Key` it accepts only `*`.
                 */
                readonly "If-None-Match"?: components["parameters"]["IfNoneMatch"];
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The key is gone. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "revision": 43
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigDeleted"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["KeyNotFound"];
            readonly 409: components["responses"]["WriteRefused"];
            readonly 412: components["responses"]["RevisionMismatch"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 428: components["responses"]["PreconditionRequired"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly patchConfig: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: {
                /**
                 * @description The key must have one of these ETags, or exist if the value is `*`. Otherwise the response is 412. Comparison is strong, so a weak tag
                 *     (`W/"41"`) never matches. A single revision may omit its quotes. With an `Idempotency-Key`, send `*` or a single tag.
                 */
                readonly "If-Match"?: components["parameters"]["IfMatch"];
                /**
                 * @description The key must have none of these ETags, or not exist if the value is `*`. Otherwise a read returns 304 and a write returns 412.
                 *     Comparison is weak. A write cannot combine this header with `If-Match`, and with an `Idempotency-Key` it accepts only `*`.
                 */
                readonly "If-None-Match"?: components["parameters"]["IfNoneMatch"];
                /** @description As in a `PUT`. */
                readonly "Keyhold-Comment"?: string;
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "size": 24,
                 *       "idle": null
                 *     }
                 */
                readonly "application/merge-patch+json": unknown;
            };
        };
        readonly responses: {
            /** @description The key has the merged value. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "created": false,
                     *       "version": 4,
                     *       "createRevision": 7,
                     *       "modRevision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigWritten"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["KeyNotFound"];
            readonly 409: components["responses"]["ApprovalRequired"];
            readonly 412: components["responses"]["RevisionMismatch"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RefusedWrite"];
            readonly 428: components["responses"]["PreconditionRequired"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["NoRoom"];
        };
    };
    readonly listLeases: {
        readonly parameters: {
            readonly query?: {
                /** @description Only those with this owner. */
                readonly owner?: components["schemas"]["Owner"];
                /**
                 * @description The most items of a page. The work for a page is bounded as well (rows looked at, and about 1 MiB of keys and values), so a
                 *     page may hold fewer items, or none, although more follow. Only a null cursor says that a list is over.
                 */
                readonly limit?: components["parameters"]["Limit"];
                /** @description The cursor that the previous page returned; opaque. */
                readonly cursor?: components["parameters"]["Cursor"];
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description One page. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "revision": 50,
                     *       "cursor": null,
                     *       "items": [
                     *         {
                     *           "leaseId": "l44",
                     *           "ttlMs": 15000,
                     *           "remainingMs": 9000,
                     *           "owner": "worker-1",
                     *           "grantRevision": 44,
                     *           "ownedByLock": "orders/42",
                     *           "holdings": [
                     *             {
                     *               "kind": "lock",
                     *               "name": "orders/42"
                     *             }
                     *           ]
                     *         }
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LeasePage"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly grantLease: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "ttlMs": 15000,
                 *       "owner": "worker-1"
                 *     }
                 */
                readonly "application/json": components["schemas"]["LeaseRequest"];
            };
        };
        readonly responses: {
            /** @description The lease was granted; its TTL counts from now. */
            readonly 201: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "leaseId": "l44",
                     *       "ttlMs": 15000,
                     *       "remainingMs": 14998,
                     *       "revision": 44
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LeaseGranted"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["QuotaExceeded"];
        };
    };
    readonly getLease: {
        readonly parameters: {
            readonly query?: {
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lease. */
                readonly id: components["parameters"]["LeaseIdInPath"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The lease and what is attached to it. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["Lease"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 404: components["responses"]["LeaseNotFound"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly revokeLease: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lease. */
                readonly id: components["parameters"]["LeaseIdInPath"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The lease has ended. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "leaseId": "l44",
                     *       "revision": 51
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LeaseRevoked"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 404: components["responses"]["LeaseNotFound"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly keepAliveLease: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lease. */
                readonly id: components["parameters"]["LeaseIdInPath"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Renewed. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "leaseId": "l44",
                     *       "ttlMs": 15000
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LeaseRenewed"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 404: components["responses"]["LeaseNotFound"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly listLocks: {
        readonly parameters: {
            readonly query?: {
                /** @description Only names that start with it; an empty prefix selects all. */
                readonly prefix?: components["parameters"]["Prefix"];
                /**
                 * @description The most items of a page. The work for a page is bounded as well (rows looked at, and about 1 MiB of keys and values), so a
                 *     page may hold fewer items, or none, although more follow. Only a null cursor says that a list is over.
                 */
                readonly limit?: components["parameters"]["Limit"];
                /** @description The cursor that the previous page returned; opaque. */
                readonly cursor?: components["parameters"]["Cursor"];
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description One page. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "items": [
                     *         {
                     *           "name": "orders/42",
                     *           "holders": [
                     *             {
                     *               "fence": 44,
                     *               "leaseId": "l44",
                     *               "owner": "worker-1",
                     *               "limit": 1,
                     *               "grantedAt": "2026-11-21T08:00:00.000Z",
                     *               "ttlMs": 15000,
                     *               "remainingMs": 9000
                     *             }
                     *           ],
                     *           "queueLength": 0,
                     *           "queue": []
                     *         }
                     *       ],
                     *       "cursor": null,
                     *       "revision": 44
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LockPage"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly getLock: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Who holds it and who waits. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "orders/42",
                     *       "holders": [
                     *         {
                     *           "fence": 44,
                     *           "leaseId": "l44",
                     *           "owner": "worker-1",
                     *           "limit": 1,
                     *           "grantedAt": "2026-11-21T08:00:00.000Z",
                     *           "ttlMs": 15000,
                     *           "remainingMs": 9000
                     *         }
                     *       ],
                     *       "queueLength": 1,
                     *       "queue": [
                     *         {
                     *           "ticket": 46,
                     *           "position": 1,
                     *           "owner": "worker-2",
                     *           "remainingMs": 20000,
                     *           "leaseId": "l46",
                     *           "ttlMs": 15000
                     *         }
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["Lock"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly acquireLock: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
                /** @description How long the answer may be held back. It may differ between repeats under one `Idempotency-Key`. */
                readonly holdMs?: components["parameters"]["HoldMs"];
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                readonly "application/json": components["schemas"]["LockRequest"];
            };
        };
        readonly responses: {
            /** @description The lock is held. The fence is the revision of the grant; for one name it only ever increases. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "orders/42",
                     *       "fence": 44,
                     *       "storeId": "926a1b0dabd4396d",
                     *       "leaseId": "l44",
                     *       "ttlMs": 15000,
                     *       "remainingMs": 14998,
                     *       "ticket": null
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LockGranted"];
                };
            };
            /** @description Still in the queue. */
            readonly 202: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "orders/42",
                     *       "ticket": 46,
                     *       "position": 1,
                     *       "leaseId": "l46",
                     *       "ttlMs": 15000,
                     *       "remainingMs": 14998,
                     *       "idempotencyKey": "3f0c5f1e-6a57-4a43-9d7a-9d1c5f7f4f10"
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LockQueued"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["LeaseNotFound"];
            readonly 409: components["responses"]["NotAcquired"];
            readonly 410: components["responses"]["LeaseGone"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["QuotaExceeded"];
        };
    };
    readonly releaseLock: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "leaseId": "l44",
                 *       "fence": 44
                 *     }
                 */
                readonly "application/json": components["schemas"]["ReleaseRequest"];
            };
        };
        readonly responses: {
            /** @description Released. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "orders/42",
                     *       "fence": 44,
                     *       "revision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LockReleased"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 409: components["responses"]["NotHolder"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly verifyLock: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: {
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "fence": 44
                 *     }
                 */
                readonly "application/json": components["schemas"]["VerifyRequest"];
            };
        };
        readonly responses: {
            /** @description It held the lock when it was asked. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "orders/42",
                     *       "fence": 44,
                     *       "storeId": "926a1b0dabd4396d",
                     *       "leaseId": "l44",
                     *       "owner": "worker-1",
                     *       "remainingMs": 9000
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LockVerified"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 409: components["responses"]["NotHolder"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
        };
    };
    readonly cancelWait: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
                /** @description The ticket that a 202 returned, or that the lock's queue shows. */
                readonly ticket: components["schemas"]["Ticket"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The waiter has left the queue. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "orders/42",
                     *       "ticket": 46,
                     *       "revision": 53
                     *     }
                     */
                    readonly "application/json": components["schemas"]["WaitCancelled"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["TicketNotFound"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly breakLock: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
                /** @description Why. The audit trail records it, and watchers get it as the `comment` of the release. */
                readonly reason?: string;
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The hold with this fence has ended. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "orders/42",
                     *       "fence": 44,
                     *       "revision": 54
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LockReleased"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 409: components["responses"]["NotHolder"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly askForRelease: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "by": "ann",
                 *       "reason": "a new release is waiting"
                 *     }
                 */
                readonly "application/json": components["schemas"]["AskRequest"];
            };
        };
        readonly responses: {
            /** @description The holds with these fences are told. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "orders/42",
                     *       "revision": 52,
                     *       "fences": [
                     *         44
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["HoldersAsked"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 409: components["responses"]["NotHolder"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["QuotaExceeded"];
        };
    };
    readonly runBatch: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "operations": [
                 *         {
                 *           "operation": "putConfig",
                 *           "key": "payments/db/pool",
                 *           "value": {
                 *             "size": 24
                 *           },
                 *           "expect": 41,
                 *           "idempotencyKey": "3f0c5f1e-6a57-4a43-9d7a-9d1c5f7f4f10"
                 *         },
                 *         {
                 *           "operation": "getConfig",
                 *           "key": "payments/db/host"
                 *         },
                 *         {
                 *           "operation": "acquireLock",
                 *           "name": "orders/42",
                 *           "ttlMs": 15000,
                 *           "owner": "worker-1"
                 *         },
                 *         {
                 *           "operation": "keepAliveLease",
                 *           "leaseId": "l44"
                 *         }
                 *       ]
                 *     }
                 */
                readonly "application/json": components["schemas"]["BatchRequest"];
            };
        };
        readonly responses: {
            /** @description The answers, in the order of the operations. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "answers": [
                     *         {
                     *           "status": 200,
                     *           "body": {
                     *             "key": "payments/db/pool",
                     *             "created": false,
                     *             "version": 4,
                     *             "createRevision": 7,
                     *             "modRevision": 52
                     *           }
                     *         },
                     *         {
                     *           "status": 404,
                     *           "body": {
                     *             "type": "urn:keyhold:problem:key_not_found",
                     *             "title": "The key does not exist",
                     *             "status": 404,
                     *             "code": "key_not_found",
                     *             "detail": "There is no such key at the revision that was read."
                     *           }
                     *         },
                     *         {
                     *           "status": 200,
                     *           "body": {
                     *             "name": "orders/42",
                     *             "fence": 53,
                     *             "storeId": "0b8b3a52-6c0e-4f5e-9f57-6a3c1d2e4f50",
                     *             "leaseId": "l53",
                     *             "ttlMs": 15000,
                     *             "remainingMs": 14998,
                     *             "ticket": null
                     *           }
                     *         },
                     *         {
                     *           "status": 200,
                     *           "body": {
                     *             "leaseId": "l44",
                     *             "ttlMs": 15000
                     *           }
                     *         }
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["BatchAnswers"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 503: components["responses"]["Overloaded"];
        };
    };
    readonly addConfig: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: {
                /**
                 * @description The key must have one of these ETags, or exist if the value is `*`. Otherwise the response is 412. Comparison is strong, so a weak tag
                 *     (`W/"41"`) never matches. A single revision may omit its quotes. With an `Idempotency-Key`, send `*` or a single tag.
                 */
                readonly "If-Match"?: components["parameters"]["IfMatch"];
                /**
                 * @description The key must have none of these ETags, or not exist if the value is `*`. Otherwise a read returns 304 and a write returns 412.
                 *     Comparison is weak. A write cannot combine this header with `If-Match`, and with an `Idempotency-Key` it accepts only `*`.
                 */
                readonly "If-None-Match"?: components["parameters"]["IfNoneMatch"];
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "by": -1,
                 *       "min": 0
                 *     }
                 */
                readonly "application/json": components["schemas"]["AddRequest"];
            };
        };
        readonly responses: {
            /** @description The sum, which is the value of the key now. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/number",
                     *       "value": 41,
                     *       "created": false,
                     *       "version": 3,
                     *       "createRevision": 7,
                     *       "modRevision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigAdded"];
                };
            };
            /** @description The key was created, with `by` as its value. */
            readonly 201: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/number",
                     *       "value": 1,
                     *       "created": true,
                     *       "version": 1,
                     *       "createRevision": 7,
                     *       "modRevision": 7
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigAdded"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["LeaseNotFound"];
            readonly 409: components["responses"]["NotAddedTo"];
            readonly 412: components["responses"]["RevisionMismatch"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RefusedWrite"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["NoRoom"];
        };
    };
    readonly checkConfig: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "size": 20
                 *     }
                 */
                readonly "application/json": unknown;
                readonly "*/*": unknown;
            };
        };
        readonly responses: {
            /** @description No schema speaks against it. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "valid": true
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigChecked"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["SchemaViolation"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
        };
    };
    readonly getPolicies: {
        readonly parameters: {
            readonly query?: {
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description All of them. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "items": [
                     *         {
                     *           "prefix": "payments/",
                     *           "policy": {
                     *             "keysMax": 1000
                     *           },
                     *           "keys": 42,
                     *           "bytes": 1964,
                     *           "counting": false
                     *         }
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["Policies"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly resolveConfig: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
                /** @description Read everything as it was at this revision. */
                readonly revision?: components["schemas"]["Revision"];
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The value without references. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/app",
                     *       "value": {
                     *         "host": "db-2",
                     *         "size": 20
                     *       },
                     *       "revision": 52,
                     *       "references": {
                     *         "payments/db/host": 41
                     *       }
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigResolved"];
                };
            };
            readonly 400: components["responses"]["InvalidReadRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["KeyNotFound"];
            readonly 409: components["responses"]["ReferenceBroken"];
            readonly 410: components["responses"]["Compacted"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly getConfigHistory: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
                /**
                 * @description The most items of a page. The work for a page is bounded as well (rows looked at, and about 1 MiB of keys and values), so a
                 *     page may hold fewer items, or none, although more follow. Only a null cursor says that a list is over.
                 */
                readonly limit?: components["parameters"]["Limit"];
                /** @description The cursor that the previous page returned; opaque. */
                readonly cursor?: components["parameters"]["Cursor"];
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description One page. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "revision": 42,
                     *       "cursor": null,
                     *       "items": [
                     *         {
                     *           "key": "payments/db/pool",
                     *           "value": {
                     *             "size": 20
                     *           },
                     *           "contentType": "application/json",
                     *           "version": 2,
                     *           "createRevision": 7,
                     *           "modRevision": 41,
                     *           "leaseId": null,
                     *           "author": null,
                     *           "comment": "more load",
                     *           "updatedAt": "2026-11-21T08:00:00.000Z",
                     *           "endRevision": null
                     *         },
                     *         {
                     *           "key": "payments/db/pool",
                     *           "value": {
                     *             "size": 10
                     *           },
                     *           "contentType": "application/json",
                     *           "version": 1,
                     *           "createRevision": 7,
                     *           "modRevision": 7,
                     *           "leaseId": null,
                     *           "author": null,
                     *           "comment": null,
                     *           "updatedAt": "2026-11-20T08:00:00.000Z",
                     *           "endRevision": 41
                     *         }
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigHistoryPage"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly streamChanges: {
        readonly parameters: {
            readonly query?: {
                /** @description Only names that start with it; an empty prefix selects all. */
                readonly prefix?: components["parameters"]["Prefix"];
                /** @description What is watched. Members and the audit trail have no names, so `prefix` says nothing there. */
                readonly kind?: "config" | "lock" | "lease" | "election" | "group" | "member" | "audit";
                /** @description One name instead of a prefix. An election and a group need it. */
                readonly key?: components["schemas"]["Key"];
                /** @description Only these kinds of events, with commas between them. */
                readonly events?: string;
                /** @description Changes of config come with the version that they ended. */
                readonly previous?: boolean;
                /** @description The first revision of interest; by default the next one. `Last-Event-ID` comes before it. */
                readonly from?: components["schemas"]["Revision"];
                /** @description End when nothing came for so long. 0 gives what is there already. By default the stream has no end. */
                readonly waitMs?: number;
            };
            readonly header?: {
                /** @description The revision of the last event that was received. */
                readonly "Last-Event-ID"?: components["schemas"]["Revision"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The events, until the client has heard enough. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example id: 42
                     *     event: change
                     *     data: {"revision":42,"wallTimeMs":1782000000000,"events":[{"kind":"configDeleted","key":"payments/db/host","reason":"deleted"}]}
                     */
                    readonly "text/event-stream": string;
                };
            };
            readonly 400: components["responses"]["InvalidReadRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 410: components["responses"]["Compacted"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
        };
    };
    readonly runTransaction: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "conditions": [
                 *         {
                 *           "lock": "orders/42",
                 *           "fence": 44
                 *         },
                 *         {
                 *           "key": "orders/42/state",
                 *           "expect": 41
                 *         }
                 *       ],
                 *       "writes": [
                 *         {
                 *           "key": "orders/42/state",
                 *           "value": "shipped"
                 *         },
                 *         {
                 *           "key": "orders/42/draft",
                 *           "delete": true
                 *         }
                 *       ]
                 *     }
                 */
                readonly "application/json": components["schemas"]["TransactionRequest"];
            };
        };
        readonly responses: {
            /** @description Which of the two lists was carried out. `unmet` is the first condition that did not hold. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "succeeded": true,
                     *       "unmet": null,
                     *       "revision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["TransactionAnswer"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["LeaseNotFound"];
            readonly 409: components["responses"]["ApprovalRequired"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RefusedWrite"];
            readonly 428: components["responses"]["PreconditionRequired"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["NoRoom"];
        };
    };
    readonly acquireLocks: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "names": [
                 *         "accounts/1",
                 *         "accounts/2"
                 *       ],
                 *       "ttlMs": 15000
                 *     }
                 */
                readonly "application/json": components["schemas"]["LocksRequest"];
            };
        };
        readonly responses: {
            /** @description All are held. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "locks": [
                     *         {
                     *           "name": "accounts/1",
                     *           "fence": 44
                     *         },
                     *         {
                     *           "name": "accounts/2",
                     *           "fence": 45
                     *         }
                     *       ],
                     *       "storeId": "926a1b0dabd4396d",
                     *       "leaseId": "l44",
                     *       "ttlMs": 15000,
                     *       "remainingMs": 14998
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LocksGranted"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["LeaseNotFound"];
            readonly 409: components["responses"]["NotFree"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["QuotaExceeded"];
        };
    };
    readonly keepAliveLeases: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "leaseIds": [
                 *         "l44",
                 *         "l46"
                 *       ]
                 *     }
                 */
                readonly "application/json": components["schemas"]["LeaseKeepalive"];
            };
        };
        readonly responses: {
            /** @description In the order of the request. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "renewals": [
                     *         {
                     *           "leaseId": "l44",
                     *           "ttlMs": 15000
                     *         },
                     *         {
                     *           "leaseId": "l46",
                     *           "ttlMs": null
                     *         }
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LeasesRenewed"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly getElection: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The leader; null while there is none. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "scheduler",
                     *       "leader": {
                     *         "value": "worker-1",
                     *         "fence": 44,
                     *         "leaseId": "l44",
                     *         "remainingMs": 9000
                     *       },
                     *       "waiting": 2
                     *     }
                     */
                    readonly "application/json": components["schemas"]["Election"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly campaign: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
                /** @description How long the answer may be held back. It may differ between repeats under one `Idempotency-Key`. */
                readonly holdMs?: components["parameters"]["HoldMs"];
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "ttlMs": 15000,
                 *       "value": "worker-1"
                 *     }
                 */
                readonly "application/json": components["schemas"]["CampaignRequest"];
            };
        };
        readonly responses: {
            /** @description This candidate leads. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "scheduler",
                     *       "fence": 44,
                     *       "storeId": "926a1b0dabd4396d",
                     *       "leaseId": "l44",
                     *       "ttlMs": 15000,
                     *       "remainingMs": 14998,
                     *       "ticket": null
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LockGranted"];
                };
            };
            /** @description Another one still does. */
            readonly 202: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "scheduler",
                     *       "ticket": 46,
                     *       "position": 1,
                     *       "leaseId": "l46",
                     *       "ttlMs": 15000,
                     *       "remainingMs": 14998,
                     *       "idempotencyKey": "3f0c5f1e-6a57-4a43-9d7a-9d1c5f7f4f10"
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LockQueued"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["LeaseNotFound"];
            readonly 409: components["responses"]["NotAcquired"];
            readonly 410: components["responses"]["LeaseGone"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["QuotaExceeded"];
        };
    };
    readonly proclaim: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "leaseId": "l44",
                 *       "fence": 44,
                 *       "value": "worker-1, draining"
                 *     }
                 */
                readonly "application/json": components["schemas"]["ProclaimRequest"];
            };
        };
        readonly responses: {
            /** @description Proclaimed. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "scheduler",
                     *       "fence": 44,
                     *       "revision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["Proclaimed"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 409: components["responses"]["NotHolder"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["QuotaExceeded"];
        };
    };
    readonly resign: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "leaseId": "l44",
                 *       "fence": 44
                 *     }
                 */
                readonly "application/json": components["schemas"]["ReleaseRequest"];
            };
        };
        readonly responses: {
            /** @description Resigned. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "scheduler",
                     *       "fence": 44,
                     *       "revision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LockReleased"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 409: components["responses"]["NotHolder"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly listGroup: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
                /**
                 * @description The most items of a page. The work for a page is bounded as well (rows looked at, and about 1 MiB of keys and values), so a
                 *     page may hold fewer items, or none, although more follow. Only a null cursor says that a list is over.
                 */
                readonly limit?: components["parameters"]["Limit"];
                /** @description The cursor that the previous page returned; opaque. */
                readonly cursor?: components["parameters"]["Cursor"];
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description One page of members in the order of names. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "items": [
                     *         {
                     *           "member": "w1",
                     *           "value": "http://10.0.0.5",
                     *           "fence": 44,
                     *           "leaseId": "l44",
                     *           "remainingMs": 9000
                     *         }
                     *       ],
                     *       "cursor": null,
                     *       "revision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["GroupPage"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly joinGroup: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "member": "w1",
                 *       "ttlMs": 15000,
                 *       "value": "http://10.0.0.5"
                 *     }
                 */
                readonly "application/json": components["schemas"]["JoinRequest"];
            };
        };
        readonly responses: {
            /** @description The hold that is the membership. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "workers/w1",
                     *       "fence": 44,
                     *       "storeId": "926a1b0dabd4396d",
                     *       "leaseId": "l44",
                     *       "ttlMs": 15000,
                     *       "remainingMs": 14998,
                     *       "ticket": null
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LockGranted"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["LeaseNotFound"];
            readonly 409: components["responses"]["NotFree"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["QuotaExceeded"];
        };
    };
    readonly leaveGroup: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The name, with `-` in its place in the path: `/v1/locks/-/acquire?name=a//b`. Use this form behind a proxy if the name has empty
                 *     segments, a leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly name?: components["parameters"]["LockNameInQuery"];
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The lock's name. Slashes raw or as `%2F`. */
                readonly name: components["parameters"]["LockName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "member": "w1",
                 *       "leaseId": "l44",
                 *       "fence": 44
                 *     }
                 */
                readonly "application/json": components["schemas"]["LeaveRequest"];
            };
        };
        readonly responses: {
            /** @description The member is gone. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "name": "workers/w1",
                     *       "fence": 44,
                     *       "revision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["LockReleased"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 409: components["responses"]["NotHolder"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly arriveAtBarrier: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
                /** @description How long the answer may be held back. It may differ between repeats under one `Idempotency-Key`. */
                readonly holdMs?: components["parameters"]["HoldMs"];
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "parties": 3
                 *     }
                 */
                readonly "application/json": components["schemas"]["BarrierRequest"];
            };
        };
        readonly responses: {
            /** @description All have arrived. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/start",
                     *       "passed": true,
                     *       "round": 1,
                     *       "position": 2,
                     *       "ticket": "40.41.2"
                     *     }
                     */
                    readonly "application/json": components["schemas"]["BarrierArrival"];
                };
            };
            /** @description Some are missing. */
            readonly 202: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/start",
                     *       "passed": false,
                     *       "round": 1,
                     *       "position": 2,
                     *       "ticket": "40.41.2"
                     *     }
                     */
                    readonly "application/json": components["schemas"]["BarrierArrival"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["KeyNotFound"];
            readonly 409: components["responses"]["NotAddedTo"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RefusedWrite"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["NoRoom"];
        };
    };
    readonly diffConfig: {
        readonly parameters: {
            readonly query: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
                /** @description The earlier revision. */
                readonly from: components["schemas"]["Revision"];
                /** @description The later one; by default the newest. */
                readonly to?: components["schemas"]["Revision"];
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description `from` and `to` are the modRevisions of the two versions; null where the key did not exist. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "from": 7,
                     *       "to": 41,
                     *       "changes": [
                     *         {
                     *           "op": "replace",
                     *           "path": "/size",
                     *           "before": 10,
                     *           "value": 20
                     *         }
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigDiff"];
                };
            };
            readonly 400: components["responses"]["InvalidReadRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["KeyNotFound"];
            readonly 410: components["responses"]["Compacted"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly rollbackConfig: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: {
                /**
                 * @description The key must have one of these ETags, or exist if the value is `*`. Otherwise the response is 412. Comparison is strong, so a weak tag
                 *     (`W/"41"`) never matches. A single revision may omit its quotes. With an `Idempotency-Key`, send `*` or a single tag.
                 */
                readonly "If-Match"?: components["parameters"]["IfMatch"];
                /**
                 * @description The key must have none of these ETags, or not exist if the value is `*`. Otherwise a read returns 304 and a write returns 412.
                 *     Comparison is weak. A write cannot combine this header with `If-Match`, and with an `Idempotency-Key` it accepts only `*`.
                 */
                readonly "If-None-Match"?: components["parameters"]["IfNoneMatch"];
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "toRevision": 1
                 *     }
                 */
                readonly "application/json": components["schemas"]["RollbackRequest"];
            };
        };
        readonly responses: {
            /** @description The key has the old value. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "created": false,
                     *       "version": 4,
                     *       "createRevision": 7,
                     *       "modRevision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigWritten"];
                };
            };
            /** @description It had been deleted. */
            readonly 201: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "created": true,
                     *       "version": 1,
                     *       "createRevision": 52,
                     *       "modRevision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigWritten"];
                };
            };
            readonly 400: components["responses"]["InvalidReadRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["KeyNotFound"];
            readonly 409: components["responses"]["ApprovalRequired"];
            readonly 410: components["responses"]["Compacted"];
            readonly 412: components["responses"]["RevisionMismatch"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RefusedWrite"];
            readonly 428: components["responses"]["PreconditionRequired"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["NoRoom"];
        };
    };
    readonly rollbackPrefix: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "prefix": "payments/",
                 *       "toRevision": 1,
                 *       "dryRun": true
                 *     }
                 */
                readonly "application/json": components["schemas"]["PrefixRollbackRequest"];
            };
        };
        readonly responses: {
            /** @description What was done; `revision` is null in a dry run. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "fromRevision": 51,
                     *       "revision": 52,
                     *       "restored": [
                     *         "payments/db/pool"
                     *       ],
                     *       "deleted": [
                     *         "payments/db/draft"
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["PrefixRolledBack"];
                };
            };
            readonly 400: components["responses"]["InvalidReadRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 409: components["responses"]["ApprovalRequired"];
            readonly 410: components["responses"]["Compacted"];
            readonly 412: components["responses"]["RevisionMismatch"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RefusedWrite"];
            readonly 428: components["responses"]["PreconditionRequired"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["NoRoom"];
        };
    };
    readonly startRollout: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: {
                /**
                 * @description The key must have one of these ETags, or exist if the value is `*`. Otherwise the response is 412. Comparison is strong, so a weak tag
                 *     (`W/"41"`) never matches. A single revision may omit its quotes. With an `Idempotency-Key`, send `*` or a single tag.
                 */
                readonly "If-Match"?: components["parameters"]["IfMatch"];
                /**
                 * @description The key must have none of these ETags, or not exist if the value is `*`. Otherwise a read returns 304 and a write returns 412.
                 *     Comparison is weak. A write cannot combine this header with `If-Match`, and with an `Idempotency-Key` it accepts only `*`.
                 */
                readonly "If-None-Match"?: components["parameters"]["IfNoneMatch"];
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "value": {
                 *         "size": 24
                 *       },
                 *       "steps": [
                 *         {
                 *           "percent": 10,
                 *           "forMs": 600000
                 *         },
                 *         {
                 *           "percent": 50
                 *         }
                 *       ]
                 *     }
                 */
                readonly "application/json": components["schemas"]["RolloutRequest"];
            };
        };
        readonly responses: {
            /** @description The first step has begun. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "created": false,
                     *       "version": 4,
                     *       "createRevision": 7,
                     *       "modRevision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigWritten"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["KeyNotFound"];
            readonly 409: components["responses"]["RolloutRefused"];
            readonly 412: components["responses"]["RevisionMismatch"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RefusedWrite"];
            readonly 428: components["responses"]["PreconditionRequired"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["NoRoom"];
        };
    };
    readonly promoteRollout: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: {
                /**
                 * @description The key must have one of these ETags, or exist if the value is `*`. Otherwise the response is 412. Comparison is strong, so a weak tag
                 *     (`W/"41"`) never matches. A single revision may omit its quotes. With an `Idempotency-Key`, send `*` or a single tag.
                 */
                readonly "If-Match"?: components["parameters"]["IfMatch"];
                /**
                 * @description The key must have none of these ETags, or not exist if the value is `*`. Otherwise a read returns 304 and a write returns 412.
                 *     Comparison is weak. A write cannot combine this header with `If-Match`, and with an `Idempotency-Key` it accepts only `*`.
                 */
                readonly "If-None-Match"?: components["parameters"]["IfNoneMatch"];
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /** @example {} */
                readonly "application/json": components["schemas"]["RolloutEndRequest"];
            };
        };
        readonly responses: {
            /** @description Promoted. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "created": false,
                     *       "version": 4,
                     *       "createRevision": 7,
                     *       "modRevision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigWritten"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["RolloutNotFound"];
            readonly 409: components["responses"]["ApprovalRequired"];
            readonly 412: components["responses"]["RevisionMismatch"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 428: components["responses"]["PreconditionRequired"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly abortRollout: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: {
                /**
                 * @description The key must have one of these ETags, or exist if the value is `*`. Otherwise the response is 412. Comparison is strong, so a weak tag
                 *     (`W/"41"`) never matches. A single revision may omit its quotes. With an `Idempotency-Key`, send `*` or a single tag.
                 */
                readonly "If-Match"?: components["parameters"]["IfMatch"];
                /**
                 * @description The key must have none of these ETags, or not exist if the value is `*`. Otherwise a read returns 304 and a write returns 412.
                 *     Comparison is weak. A write cannot combine this header with `If-Match`, and with an `Idempotency-Key` it accepts only `*`.
                 */
                readonly "If-None-Match"?: components["parameters"]["IfNoneMatch"];
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /** @example {} */
                readonly "application/json": components["schemas"]["RolloutEndRequest"];
            };
        };
        readonly responses: {
            /** @description Aborted. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly ETag: components["headers"]["ETag"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "created": false,
                     *       "version": 4,
                     *       "createRevision": 7,
                     *       "modRevision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ConfigWritten"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["RolloutNotFound"];
            readonly 412: components["responses"]["RevisionMismatch"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly approveChange: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The key, with `-` in its place in the path: `/v1/config/-?key=a//b`. Use this form behind a proxy if the key has empty segments, a
                 *     leading or trailing slash, or special characters. Proxies normalize paths, but not query strings.
                 */
                readonly key?: components["parameters"]["KeyInQuery"];
            };
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The key. Slashes raw or as `%2F`. */
                readonly key: components["parameters"]["Key"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "revision": 51
                 *     }
                 */
                readonly "application/json": components["schemas"]["ApproveRequest"];
            };
        };
        readonly responses: {
            /** @description The change is made. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "key": "payments/db/pool",
                     *       "stagedBy": "ann",
                     *       "revision": 52
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ChangeApproved"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["KeyNotFound"];
            readonly 409: components["responses"]["ApprovalRequired"];
            readonly 412: components["responses"]["RevisionMismatch"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RefusedWrite"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 507: components["responses"]["NoRoom"];
        };
    };
    readonly dumpConfig: {
        readonly parameters: {
            readonly query?: {
                /** @description Only names that start with it; an empty prefix selects all. */
                readonly prefix?: components["parameters"]["Prefix"];
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
                /** @description Wait until this node has reached this revision, for example to read your own writes with `stale`. */
                readonly minRevision?: components["parameters"]["MinRevision"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The lines. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "revision": 52,
                     *       "count": 0
                     *     }
                     */
                    readonly "application/x-ndjson": components["schemas"]["DumpLine"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
            readonly 504: components["responses"]["RevisionNotReached"];
        };
    };
    readonly compactHistory: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description The store that this request is for, as `storeId` or the header of the same name told it. Any other one does nothing and answers
                 *     412 `store_changed`, so that a fence, a lease or a revision of a past cluster is not taken for one of its own.
                 */
                readonly "Keyhold-Store"?: components["parameters"]["Store"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "revision": 0
                 *     }
                 */
                readonly "application/json": components["schemas"]["Compaction"];
            };
        };
        readonly responses: {
            /** @description Compaction has begun. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "revision": 0
                     *     }
                     */
                    readonly "application/json": components["schemas"]["Compaction"];
                };
            };
            readonly 400: components["responses"]["InvalidReadRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly getCluster: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The node's view. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["ClusterStatus"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
        };
    };
    readonly listNodes: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description All members, in the order of their ids. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "nodes": [
                     *         {
                     *           "id": "n3",
                     *           "kind": "voter",
                     *           "apiUrl": "http://10.0.0.3:7001",
                     *           "status": null
                     *         }
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["ClusterNodes"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
        };
    };
    readonly addMember: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "id": "n4",
                 *       "peerUrl": "http://10.0.0.4:7101",
                 *       "apiUrl": "http://10.0.0.4:7001"
                 *     }
                 */
                readonly "application/json": components["schemas"]["AddMemberRequest"];
            };
        };
        readonly responses: {
            /** @description It is a learner already. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["MembershipChanged"];
                };
            };
            /** @description It is a learner now. */
            readonly 201: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["MembershipChanged"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 409: components["responses"]["NotAdded"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["AdminUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 508: components["responses"]["ForwardLoop"];
        };
    };
    readonly removeMember: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The member. */
                readonly id: components["parameters"]["MemberId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description It is not a member. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["MembershipChanged"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["NotMember"];
            readonly 409: components["responses"]["NotRemoved"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["AdminUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 508: components["responses"]["ForwardLoop"];
        };
    };
    readonly promoteMember: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The member. */
                readonly id: components["parameters"]["MemberId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description It is a voter. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["MembershipChanged"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["NotMember"];
            readonly 409: components["responses"]["NotPromoted"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["AdminUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 508: components["responses"]["ForwardLoop"];
        };
    };
    readonly replaceMember: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The member. */
                readonly id: components["parameters"]["MemberId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "by": "n4"
                 *     }
                 */
                readonly "application/json": components["schemas"]["ReplaceMemberRequest"];
            };
        };
        readonly responses: {
            /** @description It was replaced. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["MembershipChanged"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["NotMember"];
            readonly 409: components["responses"]["NotReplaced"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["AdminUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 508: components["responses"]["ForwardLoop"];
        };
    };
    readonly transferLeadership: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "to": "n2"
                 *     }
                 */
                readonly "application/json": components["schemas"]["TransferRequest"];
            };
        };
        readonly responses: {
            /** @description Another node leads. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": components["schemas"]["LeadershipTransferred"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 409: components["responses"]["NotTransferred"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["AdminUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
            readonly 508: components["responses"]["ForwardLoop"];
        };
    };
    readonly getSnapshot: {
        readonly parameters: {
            readonly query?: {
                /** @description A `linearizable` read sees every write that was acknowledged before the request was sent; a `stale` one sees what this node has applied. */
                readonly consistency?: components["parameters"]["Consistency"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The store. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/jsonl": string;
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
        };
    };
    readonly getSelf: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The caller. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "principal": "billing",
                     *       "roles": [
                     *         "billing-config"
                     *       ],
                     *       "grants": [
                     *         {
                     *           "kind": "config",
                     *           "verbs": [
                     *             "read"
                     *           ],
                     *           "prefix": "billing/"
                     *         }
                     *       ],
                     *       "token": {
                     *         "id": "3f9c2d71a0b54e88",
                     *         "principal": "billing",
                     *         "label": "ci",
                     *         "expiresAt": "2027-01-01T00:00:00.000Z",
                     *         "createdAt": "2026-12-01T08:00:00.000Z"
                     *       }
                     *     }
                     */
                    readonly "application/json": components["schemas"]["Self"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
        };
    };
    readonly getPermission: {
        readonly parameters: {
            readonly query: {
                /** @description What is to be done. */
                readonly verb: components["schemas"]["Verb"];
                /** @description To what. */
                readonly kind: components["schemas"]["ResourceKind"];
                /** @description One key or lock. */
                readonly name?: components["schemas"]["Key"];
                /** @description All keys or locks that begin with it. */
                readonly prefix?: string;
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The answer. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "allowed": true
                     *     }
                     */
                    readonly "application/json": components["schemas"]["Permission"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
        };
    };
    readonly listRoles: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The most items of a page. The work for a page is bounded as well (rows looked at, and about 1 MiB of keys and values), so a
                 *     page may hold fewer items, or none, although more follow. Only a null cursor says that a list is over.
                 */
                readonly limit?: components["parameters"]["Limit"];
                /** @description The cursor that the previous page returned; opaque. */
                readonly cursor?: components["parameters"]["Cursor"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description One page. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "items": [
                     *         {
                     *           "name": "payments",
                     *           "grants": [
                     *             {
                     *               "kind": "config",
                     *               "verbs": [
                     *                 "read",
                     *                 "write"
                     *               ],
                     *               "prefix": "payments/"
                     *             }
                     *           ]
                     *         }
                     *       ],
                     *       "cursor": null,
                     *       "revision": 44
                     *     }
                     */
                    readonly "application/json": components["schemas"]["RolePage"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
        };
    };
    readonly putRole: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The role. */
                readonly role: components["schemas"]["IdentityName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "grants": [
                 *         {
                 *           "kind": "config",
                 *           "verbs": [
                 *             "read"
                 *           ],
                 *           "prefix": "billing/"
                 *         },
                 *         {
                 *           "kind": "lock",
                 *           "verbs": [
                 *             "read",
                 *             "acquire"
                 *           ],
                 *           "prefix": "billing/"
                 *         }
                 *       ]
                 *     }
                 */
                readonly "application/json": components["schemas"]["RoleRequest"];
            };
        };
        readonly responses: {
            /** @description It is in force. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "created": true
                     *     }
                     */
                    readonly "application/json": components["schemas"]["IdentityWritten"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 409: components["responses"]["RoleFixed"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly deleteRole: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The role. */
                readonly role: components["schemas"]["IdentityName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description It is gone. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "deleted": true
                     *     }
                     */
                    readonly "application/json": components["schemas"]["IdentityDeleted"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["RoleNotFound"];
            readonly 409: components["responses"]["RoleKept"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly listPrincipals: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The most items of a page. The work for a page is bounded as well (rows looked at, and about 1 MiB of keys and values), so a
                 *     page may hold fewer items, or none, although more follow. Only a null cursor says that a list is over.
                 */
                readonly limit?: components["parameters"]["Limit"];
                /** @description The cursor that the previous page returned; opaque. */
                readonly cursor?: components["parameters"]["Cursor"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description One page. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "items": [
                     *         {
                     *           "name": "billing",
                     *           "roles": [
                     *             "payments"
                     *           ]
                     *         }
                     *       ],
                     *       "cursor": null,
                     *       "revision": 44
                     *     }
                     */
                    readonly "application/json": components["schemas"]["PrincipalPage"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
        };
    };
    readonly putPrincipal: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The principal. */
                readonly principal: components["schemas"]["IdentityName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "roles": [
                 *         "billing-config"
                 *       ]
                 *     }
                 */
                readonly "application/json": components["schemas"]["PrincipalRequest"];
            };
        };
        readonly responses: {
            /** @description It is in force. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "created": true
                     *     }
                     */
                    readonly "application/json": components["schemas"]["IdentityWritten"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["RoleNotFound"];
            readonly 409: components["responses"]["LastAdmin"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly deletePrincipal: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The principal. */
                readonly principal: components["schemas"]["IdentityName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description It is gone. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "deleted": true
                     *     }
                     */
                    readonly "application/json": components["schemas"]["IdentityDeleted"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["PrincipalNotFound"];
            readonly 409: components["responses"]["LastAdmin"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly limitPrincipal: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The principal. */
                readonly principal: components["schemas"]["IdentityName"];
            };
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "leasesMax": 100
                 *     }
                 */
                readonly "application/json": components["schemas"]["PrincipalLimits"];
            };
        };
        readonly responses: {
            /** @description It is in force. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "created": false
                     *     }
                     */
                    readonly "application/json": components["schemas"]["IdentityWritten"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["PrincipalNotFound"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly listTokens: {
        readonly parameters: {
            readonly query?: {
                /**
                 * @description The most items of a page. The work for a page is bounded as well (rows looked at, and about 1 MiB of keys and values), so a
                 *     page may hold fewer items, or none, although more follow. Only a null cursor says that a list is over.
                 */
                readonly limit?: components["parameters"]["Limit"];
                /** @description The cursor that the previous page returned; opaque. */
                readonly cursor?: components["parameters"]["Cursor"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description One page. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "items": [
                     *         {
                     *           "id": "3f0c5f1e6a574a43",
                     *           "principal": "billing",
                     *           "label": "staging",
                     *           "expiresAt": null,
                     *           "createdAt": "2026-11-21T08:00:00.000Z"
                     *         }
                     *       ],
                     *       "cursor": null,
                     *       "revision": 44
                     *     }
                     */
                    readonly "application/json": components["schemas"]["TokenPage"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
        };
    };
    readonly createToken: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody: {
            readonly content: {
                /**
                 * @example {
                 *       "principal": "billing",
                 *       "expiresInMs": 2592000000,
                 *       "label": "ci"
                 *     }
                 */
                readonly "application/json": components["schemas"]["TokenRequest"];
            };
        };
        readonly responses: {
            /** @description The token. */
            readonly 201: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "id": "3f0c5f1e6a574a43",
                     *       "token": "khk_3f0c5f1e6a574a43_...",
                     *       "principal": "billing",
                     *       "expiresAt": null
                     *     }
                     */
                    readonly "application/json": components["schemas"]["TokenCreated"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["PrincipalNotFound"];
            readonly 413: components["responses"]["TooLarge"];
            readonly 415: components["responses"]["UnsupportedMediaType"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 429: components["responses"]["LimitReached"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly revokeToken: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: {
                /**
                 * @description Names the request; best a random UUID. Every repeat under the same name has the outcome of the first attempt, on every node; a
                 *     different request under it answers 422. Each principal has names of its own.
                 */
                readonly "Idempotency-Key"?: components["parameters"]["IdempotencyKey"];
                /**
                 * @description A `Keyhold-Position` that was seen before the first attempt under this `Idempotency-Key`; the same in every repeat. A request
                 *     that may have been carried out and forgotten since then is refused with 504 `outcome_unknown` and `forgotten`.
                 */
                readonly "Keyhold-Request-Since"?: components["parameters"]["RequestSince"];
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path: {
                /** @description The id of the token; never the token itself. */
                readonly token: components["schemas"]["TokenId"];
            };
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description It is gone. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "deleted": true
                     *     }
                     */
                    readonly "application/json": components["schemas"]["IdentityDeleted"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 404: components["responses"]["TokenNotFound"];
            readonly 409: components["responses"]["LastAdmin"];
            readonly 422: components["responses"]["RequestMismatch"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["WriteUnavailable"];
            readonly 504: components["responses"]["OutcomeUnknown"];
        };
    };
    readonly listAudit: {
        readonly parameters: {
            readonly query?: {
                /** @description Only what this one did. */
                readonly principal?: components["schemas"]["IdentityName"];
                /** @description Only this. */
                readonly action?: components["schemas"]["AuditAction"];
                /** @description Only records with higher numbers. */
                readonly after?: number;
                /**
                 * @description The most items of a page. The work for a page is bounded as well (rows looked at, and about 1 MiB of keys and values), so a
                 *     page may hold fewer items, or none, although more follow. Only a null cursor says that a list is over.
                 */
                readonly limit?: components["parameters"]["Limit"];
                /** @description The cursor that the previous page returned; opaque. */
                readonly cursor?: components["parameters"]["Cursor"];
            };
            readonly header?: {
                /**
                 * @description For how many ms the client waits for the answer (besides the `holdMs` of an `acquire`, or the `waitMs` of a long poll). The node answers a little earlier, with what is
                 *     known then, so that the client learns for example that nothing was written. Without it, and at most, the node takes as long as its
                 *     own settings say (5 s by default).
                 */
                readonly "Keyhold-Timeout-Ms"?: components["parameters"]["Timeout"];
            };
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description One page. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly "Keyhold-Consistency": components["headers"]["Keyhold-Consistency"];
                    readonly "Keyhold-Staleness-Ms": components["headers"]["Keyhold-Staleness-Ms"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "items": [
                     *         {
                     *           "number": 12,
                     *           "at": "2026-01-05T09:00:00.000Z",
                     *           "action": "principalPut",
                     *           "target": "billing",
                     *           "about": [
                     *             "billing-config"
                     *           ],
                     *           "principal": "ann",
                     *           "tokenId": "3f9c2d71a0b54e88",
                     *           "address": "10.0.0.7",
                     *           "requestId": "Zk3vWm1Q-4f"
                     *         }
                     *       ],
                     *       "cursor": null,
                     *       "revision": 41
                     *     }
                     */
                    readonly "application/json": components["schemas"]["AuditPage"];
                };
            };
            readonly 400: components["responses"]["InvalidRequest"];
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
            readonly 500: components["responses"]["Internal"];
            readonly 503: components["responses"]["Unavailable"];
        };
    };
    readonly getLiveness: {
        readonly parameters: {
            readonly query?: {
                /** @description Also list the single checks. The value does not matter, and may be left out. */
                readonly verbose?: components["parameters"]["Verbose"];
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The process serves requests. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "status": "ok"
                     *     }
                     */
                    readonly "application/json": components["schemas"]["Health"];
                };
            };
        };
    };
    readonly getReadiness: {
        readonly parameters: {
            readonly query?: {
                /** @description Also list the single checks. The value does not matter, and may be left out. */
                readonly verbose?: components["parameters"]["Verbose"];
            };
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description Ready. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    /**
                     * @example {
                     *       "status": "ok",
                     *       "checks": [
                     *         {
                     *           "name": "leader",
                     *           "ok": true,
                     *           "detail": "n1 in term 4"
                     *         }
                     *       ]
                     *     }
                     */
                    readonly "application/json": components["schemas"]["Health"];
                };
            };
            readonly 503: components["responses"]["NotReady"];
        };
    };
    readonly getMetrics: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description The text exposition format. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "text/plain": string;
                };
            };
            readonly 401: components["responses"]["Unauthenticated"];
            readonly 403: components["responses"]["PermissionDenied"];
        };
    };
    readonly getOpenApi: {
        readonly parameters: {
            readonly query?: never;
            readonly header?: never;
            readonly path?: never;
            readonly cookie?: never;
        };
        readonly requestBody?: never;
        readonly responses: {
            /** @description OpenAPI 3.1. */
            readonly 200: {
                headers: {
                    readonly "Keyhold-Revision": components["headers"]["Keyhold-Revision"];
                    readonly "Keyhold-Term": components["headers"]["Keyhold-Term"];
                    readonly "Keyhold-Served-By": components["headers"]["Keyhold-Served-By"];
                    readonly "Keyhold-Leader": components["headers"]["Keyhold-Leader"];
                    readonly "Keyhold-Store": components["headers"]["Keyhold-Store"];
                    readonly "Keyhold-Position": components["headers"]["Keyhold-Position"];
                    readonly [name: string]: unknown;
                };
                content: {
                    readonly "application/json": {
                        readonly [key: string]: unknown;
                    };
                };
            };
        };
    };
}
