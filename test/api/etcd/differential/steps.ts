import type { Pair, Side } from "./pair.ts";

const base64 = (text: string | Buffer) => Buffer.from(text).toString("base64");
/** At most 12, because Go sorts longer lists with an unstable algorithm. */
const keys = ["a", "a/", "a/1", "a/2", "a/2/3", "a0", "b", "b/é", "b/\u{1f511}", "b/\uffff"];
const values = ["", "1", "2", "10", '{"a": 1}', "é", Buffer.of(0xff, 0)];
/** Range bounds are any bytes, so some of these cut through a character. */
const bounds = [
  ...keys,
  "\0",
  "a/1\0",
  "b/",
  "b0",
  "c",
  Buffer.of(0x62, 0x2f, 0xc3),
  Buffer.of(0x62, 0x2f, 0xf0, 0xff),
  Buffer.of(0xff),
];
const farRevision = 1_000_000_000;

/** If several of these errors apply to one request, the two servers may report different ones. */
function anyStateError(response) {
  const isStateError = /^etcdserver: .*(not found|future revision)$/.test(
    response.body.message ?? "",
  );
  return isStateError ? "a state error" : response;
}

type Request = (side: Side) => object;

/** Draws random requests and short scenarios, and sends them to both servers. */
export class Steps {
  readonly #pair: Pair;
  readonly #random: () => number;
  /** Requests name no epoch before this one. */
  #floor = 0;
  /**
   * Epochs in which etcd's key space had the key of a lock. Keyhold keeps locks apart from keys.
   */
  readonly #locked = new Set<number>();
  #compacted = -1;

  constructor(pair: Pair, random: () => number) {
    this.#pair = pair;
    this.#random = random;
  }

  async next(): Promise<void> {
    const found = this.#pair.differences.length;
    const weighted: [number, () => Promise<unknown>][] = [
      [50, () => this.#pair.send("/kv/put", this.#put(), { documented: anyStateError })],
      [50, () => this.#range()],
      [12, () => this.#pair.send("/kv/deleterange", this.#delete())],
      [50, () => this.#transaction()],
      [20, () => this.#lease()],
      [4, () => this.#watch()],
      [2, () => this.#hold()],
      [1, () => this.#compaction()],
      [4, () => this.#oddity()],
    ];
    await this.#one(weighted.flatMap(([weight, step]) => Array(weight).fill(step)))();
    if (this.#pair.differences.length > found) await this.reset();
  }

  /**
   * Makes the two key spaces equal again, so that one difference is not reported again by every
   * later request.
   */
  async reset(): Promise<void> {
    for (const side of [this.#pair.keyhold, this.#pair.etcd]) {
      const all = await side.post("/kv/range", { key: "AA==", range_end: "AA==" });
      for (const { key } of all.body.kvs ?? []) await side.post("/kv/deleterange", { key });
      await side.post("/kv/put", { key: base64("a") });
    }
    this.#pair.advance();
    this.#floor = this.#pair.epoch;
  }

  /** Requests at sizes that the random ones do not reach. */
  async large(): Promise<void> {
    const pair = this.#pair;
    const range = { key: base64("large/"), range_end: base64("large0") };
    const fill = async (count: number, lease: (side: Side) => string) => {
      for (let from = 0; from < count; from += 50) {
        const put = (side, i) => ({
          request_put: { key: base64(`large/${from + i}`), lease: lease(side) },
        });
        await pair.send("/kv/txn", (side) => ({
          success: Array.from({ length: 50 }, (_, i) => put(side, i)),
        }));
      }
    };
    const lease = await this.#grant();
    await fill(900, (side) => side.leases[lease]);
    await pair.send("/lease/revoke", (side) => ({ ID: side.leases[lease] }));
    await pair.send("/kv/range", () => ({ ...range, count_only: true }), {
      label: "range after a large revoke",
    });
    await fill(300, () => "0");
    await pair.send("/kv/deleterange", () => ({ ...range, prev_kv: true }), {
      label: "large range delete",
    });
    const value = base64(Buffer.alloc(1_000_000));
    for (let i = 0; i < 5; i++)
      await pair.send("/kv/put", () => ({ key: base64(`large/${i}`), value }));
    for (const options of [
      { keys_only: true },
      { limit: 1, sort_order: "DESCEND", sort_target: "MOD" },
    ])
      await pair.send("/kv/range", () => ({ ...range, ...options }), {
        label: "range over large values",
      });
    await pair.send("/kv/deleterange", () => range, { label: "large range delete" });
    for (const side of [pair.keyhold, pair.etcd])
      for (let i = 0; i < 5; i++) await side.post("/kv/deleterange", { key: base64(`large/${i}`) });
    await this.reset();
  }

  #chance(probability: number): boolean {
    return this.#random() < probability;
  }

  #one<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)];
  }

  #maybe<Value>(probability: number, value: Value): Value | undefined {
    return this.#chance(probability) ? value : undefined;
  }

  #key(): string {
    return this.#chance(0.01) ? "" : base64(this.#one(keys));
  }

  #selection(rangeProbability: number): { key: string; range_end?: string } {
    if (!this.#chance(rangeProbability)) return { key: this.#key() };
    if (this.#chance(0.3)) return { key: base64("a/"), range_end: base64("a0") };
    return { key: base64(this.#one(bounds)), range_end: base64(this.#one(bounds)) };
  }

  /** A recent epoch. */
  #epoch(): number {
    for (;;) {
      const epoch = Math.max(this.#floor, this.#pair.epoch - Math.floor(this.#random() * 12));
      if (!this.#locked.has(epoch)) return epoch;
    }
  }

  #revision(probability: number): (side: Side) => number | undefined {
    if (!this.#chance(probability)) return () => undefined;
    const [epoch, odd] = [this.#epoch(), this.#maybe(0.1, this.#one([0, farRevision]))];
    return (side) => odd ?? side.revisions[epoch];
  }

  /** A recent lease, which may be revoked by now, or an id that no lease ever had. */
  #leaseId(): (side: Side) => string {
    const index = this.#pair.etcd.leases.length - 1 - Math.floor(this.#random() * 3);
    const unknown = this.#one(["-7", "9223372036854775807"]);
    const isKnown = this.#chance(0.9);
    return (side) => (isKnown ? side.leases[index] : undefined) ?? unknown;
  }

  #put(): Request {
    const [ignore_value, ignore_lease] = [this.#maybe(0.08, true), this.#maybe(0.08, true)];
    const value = this.#maybe(ignore_value ? 0.1 : 1, base64(this.#one(values)));
    const lease = this.#maybe(0.2, this.#leaseId());
    const fields = {
      key: this.#key(),
      value,
      ignore_value,
      ignore_lease,
      prev_kv: this.#maybe(0.4, true),
    };
    return (side) => ({ ...fields, lease: lease?.(side) });
  }

  #delete(rangeProbability = 0.5): Request {
    const request = { ...this.#selection(rangeProbability), prev_kv: this.#maybe(0.5, true) };
    return () => request;
  }

  #rangeRequest(): Request {
    const limit = this.#maybe(0.3, this.#one([1, 2, "3", -1]));
    const sort_target = this.#maybe(
      0.4,
      this.#one(["KEY", "VERSION", "CREATE", "MOD", "VALUE", 3]),
    );
    // Without an order, etcd 3.4 applies the limit before it sorts.
    const sort_order = this.#maybe(
      limit && sort_target ? 1 : 0.3,
      this.#one(["ASCEND", "DESCEND"]),
    );
    const flags = {
      keys_only: this.#maybe(0.2, true),
      count_only: this.#maybe(0.1, true),
      serializable: this.#maybe(0.2, true),
    };
    const fields = { ...this.#selection(0.7), limit, sort_target, sort_order, ...flags };
    const revision = this.#revision(0.3);
    const filters = ["min_mod", "max_mod", "min_create", "max_create"].map(
      (name) => [name, this.#revision(0.08)] as const,
    );
    return (side) => ({
      ...fields,
      revision: revision(side),
      ...Object.fromEntries(filters.map(([name, bound]) => [`${name}_revision`, bound(side)])),
    });
  }

  #range() {
    return this.#pair.send("/kv/range", this.#rangeRequest());
  }

  #comparison(): Request {
    const fields = {
      ...this.#selection(0.02),
      result: this.#one(["EQUAL", "GREATER", "LESS", "NOT_EQUAL", undefined]),
    };
    const [revision, lease] = [this.#revision(0.8), this.#maybe(0.5, this.#leaseId())];
    const [version, value] = [this.#one([0, 1, 2]), this.#maybe(0.9, base64(this.#one(values)))];
    const target = this.#one<Request>([
      () => ({ target: "VERSION", version }),
      () => ({ target: "VALUE", value }),
      (side) => ({ target: "CREATE", create_revision: revision(side) }),
      (side) => ({ target: "MOD", mod_revision: revision(side) }),
      (side) => ({ target: "LEASE", lease: lease?.(side) }),
    ]);
    return (side) => ({ ...fields, ...target(side) });
  }

  #operation(): Request {
    if (this.#chance(0.01)) return () => ({ request_txn: {} });
    const [name, request] = this.#one([
      ["request_put", this.#put()],
      ["request_range", this.#rangeRequest()],
      ["request_delete_range", this.#delete(0.03)],
    ] as const);
    return (side) => ({ [name]: request(side) });
  }

  #transaction() {
    const some = (most: number, draw: () => Request) =>
      Array.from({ length: Math.floor(this.#random() * (most + 1)) }, draw);
    const compare = some(2, () => this.#comparison());
    const [success, failure] = [some(4, () => this.#operation()), some(3, () => this.#operation())];
    return this.#pair.send(
      "/kv/txn",
      (side) => ({
        compare: compare.map((one) => one(side)),
        success: success.map((one) => one(side)),
        failure: failure.map((one) => one(side)),
      }),
      { documented: anyStateError },
    );
  }

  async #grant(): Promise<number> {
    await this.#pair.send("/lease/grant", () => ({ TTL: 3600 }), {
      note: (side, { ID }) => side.leases.push(ID),
    });
    return this.#pair.etcd.leases.length - 1;
  }

  #lease() {
    const [id, keys] = [this.#leaseId(), this.#chance(0.7)];
    // The remaining time depends on when the request arrives.
    const note = (_, body) => Object.assign(body, Number(body.TTL) > 0 && { TTL: "positive" });
    return this.#one([
      () => this.#grant(),
      () => this.#pair.send("/lease/revoke", (side) => ({ ID: id(side) })),
      () => this.#pair.send("/lease/keepalive", (side) => ({ ID: id(side) })),
      () => this.#pair.send("/lease/timetolive", (side) => ({ ID: id(side), keys }), { note }),
      () => this.#pair.send("/lease/leases", () => ({})),
    ])();
  }

  /**
   * Watches from a past, the next or a future revision, up to a final put and delete of a watched
   * key.
   */
  async #watch(
    epoch = this.#one([this.#epoch(), this.#epoch(), "next", "future"] as const),
  ): Promise<void> {
    const pair = this.#pair;
    const key = base64(this.#one(keys));
    const selection = this.#one([
      { key },
      { key, range_end: "AA==" },
      { key: "AA==", range_end: base64("c") },
      { key: "", range_end: "AA==" },
    ]);
    const filters = this.#maybe(0.3, [this.#one(["NOPUT", "NODELETE"])]);
    const fields = {
      ...selection,
      filters,
      prev_kv: this.#maybe(0.5, true),
      watch_id: this.#maybe(0.2, 7),
    };
    const startOf = (side: Side) =>
      epoch === "next" ? undefined : epoch === "future" ? side.newest + 2 : side.revisions[epoch];
    await pair.send("/kv/range", () => ({ key }));
    const request = { ...fields, start_revision: startOf(pair.keyhold) };
    const sides = [pair.etcd, pair.keyhold];
    const streams = await Promise.all(
      sides.map((side) => openWatch(side, { ...fields, start_revision: startOf(side) })),
    );
    for (const value of ["1", "2"])
      await pair.send("/kv/put", () => ({ key, value: base64(value) }));
    await pair.send("/kv/deleterange", () => ({ key }));
    const last = pair.epoch - (filters?.[0] === "NODELETE" ? 1 : 0);
    const [etcd, keyhold] = await Promise.all(
      sides.map(async (side, i) => side.normalized(await streams[i](side.revisions[last]))),
    );
    // etcd has dropped the deletions at its compaction revision and the versions before it. Keyhold
    // still has them.
    const isKept = ({ kv }) => kv.mod_revision !== `epoch ${this.#compacted}`;
    const documented = ({ events, ...rest }) => ({ ...rest, events: events?.filter(isKept) });
    const label = `watch from ${typeof epoch === "number" ? "a past" : `the ${epoch}`} revision`;
    pair.compare({ label, request, etcd, keyhold }, documented);
  }

  /**
   * Takes a lock or wins an election, and makes writes depend on it in the way that etcd's API
   * definitions prescribe.
   */
  async #hold(): Promise<void> {
    const pair = this.#pair;
    const [lease, isElection] = [await this.#grant(), this.#chance(0.5)];
    const [name, value] = [base64("~hold"), this.#maybe(isElection ? 1 : 0, base64("me"))];
    const note = (side: Side, body) => side.holds.push(body.leader?.key ?? body.key);
    await pair.send(
      isElection ? "/election/campaign" : "/lock/lock",
      (side) => ({ name, value, lease: side.leases[lease] }),
      {
        note,
      },
    );
    const granted = pair.epoch;
    const key = (side: Side) => side.holds.at(-1);
    const use = async () => {
      const comparison = this.#one<Request>([
        (side) => ({ target: "CREATE", create_revision: side.revisions[granted] }),
        () => ({ target: "VERSION", result: "GREATER", version: 0 }),
        (side) => ({ target: "LEASE", lease: side.leases[lease] }),
      ]);
      const success = [{ request_put: { key: base64("a"), value: base64("guarded") } }];
      const guarded = (side: Side) => ({
        compare: [{ key: key(side), ...comparison(side) }],
        success,
      });
      await pair.send("/kv/txn", guarded, { label: "comparison on the key of a hold" });
      await pair.send("/kv/range", (side) => ({ key: key(side) }), {
        label: "range on the key of a hold",
      });
      if (isElection) await pair.send("/election/leader", () => ({ name }));
    };
    await use();
    for (let epoch = granted; epoch <= pair.epoch; epoch++) this.#locked.add(epoch);
    const leader = (side: Side) => ({
      name,
      key: key(side),
      rev: side.revisions[granted],
      lease: side.leases[lease],
    });
    if (this.#chance(0.3)) await pair.send("/lease/revoke", (side) => ({ ID: side.leases[lease] }));
    else if (isElection) await pair.send("/election/resign", (side) => ({ leader: leader(side) }));
    else await pair.send("/lock/unlock", (side) => ({ key: key(side) }));
    await use();
    if (isElection)
      await pair.send("/election/proclaim", (side) => ({ leader: leader(side), value }));
  }

  async #compaction(): Promise<void> {
    const epoch = this.#epoch();
    if (epoch <= this.#compacted) return;
    await this.#pair.send("/kv/compaction", (side) => ({
      revision: side.revisions[epoch],
      physical: true,
    }));
    [this.#floor, this.#compacted] = [epoch, epoch];
    await this.#watch(epoch);
  }

  /**
   * Malformed and unusual requests. The wording of an error that etcd's JSON parser reports is not
   * compared.
   */
  async #oddity(): Promise<void> {
    const key = base64("a");
    const [path, request] = this.#one<[string, object | string]>([
      ["/kv/range", "{"],
      ["/kv/range", "[]"],
      ["/kv/range", ""],
      ["/kv/range", "null"],
      // No version takes this length. Whether padding is required depends on the version.
      ["/kv/range", { key: "Y" }],
      ["/kv/range", { key: 5 }],
      ["/kv/range", { key, limit: "x" }],
      ["/kv/range", { key, limit: 1.5 }],
      ["/kv/range", { key, limit: "99999999999999999999" }],
      ["/kv/range", { key, revision: -1 }],
      ["/kv/range", { key, sort_order: "UP" }],
      ["/kv/range", { key, keysOnly: true, unknown: 1, revision: null }],
      ["/kv/range", { key, keys_only: "true" }],
      ["/kv/put", { key, value: `${base64("wrapped by base64(1)")}\n` }],
      ["/kv/put", { key: "/w==" }],
      ["/kv/put", { key: base64("a/../b") }],
      ["/kv/txn", { success: [{}] }],
      ["/kv/txn", { success: Array(129).fill({ request_range: { key } }) }],
      ["/kv/compaction", { revision: farRevision }],
      ["/lease/grant", { TTL: 60, ID: 5 }],
      ["/lease/grant", { TTL: "9000000001" }],
      ["/lease/revoke", {}],
      ["/lock/lock", { name: base64("~hold"), lease: "-7" }],
      ["/lock/unlock", {}],
      ["/election/resign", {}],
      ["/election/proclaim", {}],
      ["/auth/authenticate", { name: "a", password: "b" }],
      ["/maintenance/hash", {}],
    ]);
    const documented = (response) => {
      const { error, message, code } = response.body;
      if (message === undefined || error !== undefined) return response;
      // etcd 3.4 gives code 9 the status 412, and its lock service turns every error into code 2.
      if (code === 9 || path.startsWith("/lock/")) return message;
      // Older parsers take `null` for an empty request.
      const isParsed = message.startsWith("etcdserver") && request !== "null";
      return code === 3 && !isParsed ? "malformed" : response;
    };
    await this.#pair.send(path, () => request, {
      label: `${path} ${JSON.stringify(request).slice(0, 60)}`,
      documented,
    });
  }
}

/**
 * Opens a watch. The returned function collects its events up to a revision, or until the server
 * ends it.
 */
async function openWatch(side: Side, create_request: object) {
  const response = await fetch(`${side.url}/v3/watch`, {
    method: "POST",
    body: JSON.stringify({ create_request }),
  });
  return async (revision: number) => {
    if (response.status !== 200) return { status: response.status, body: await response.json() };
    const [events, others] = [[], []];
    let rest = "";
    for await (const part of response.body.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + part).split("\n");
      rest = lines.pop();
      for (const { result } of lines.map((line) => JSON.parse(line))) {
        if (result.events === undefined) others.push(result);
        else events.push(...result.events.filter(({ kv }) => !side.holds.includes(kv.key)));
      }
      if (others.at(-1)?.canceled || Number(events.at(-1)?.kv.mod_revision) >= revision) break;
    }
    return { others, events };
  };
}
