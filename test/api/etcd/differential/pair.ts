import { isDeepStrictEqual } from "node:util";

/**
 * One of the two servers. Revisions and lease ids differ between them, because Keyhold also gives a
 * revision to a lease grant. So requests name a revision by its epoch, the number of key changes so
 * far, and a lease by the order of its grant.
 */
export class Side {
  readonly url: string;
  /** The revision at which each epoch began. */
  readonly revisions: number[] = [];
  readonly leases: string[] = [];
  /** The keys that lock and campaign calls returned. */
  readonly holds: string[] = [];
  /** The newest revision in any response header. */
  newest = 0;

  constructor(url: string) {
    this.url = url;
  }

  async post(path: string, request: object | string) {
    const body = typeof request === "string" ? request : JSON.stringify(request);
    const response = await fetch(`${this.url}/v3${path}`, { method: "POST", body });
    const text = await response.text();
    const answer = {
      status: response.status,
      body: text.startsWith("{") ? JSON.parse(text) : text,
    };
    this.newest = Math.max(this.newest, Number(answer.body.header?.revision ?? 0));
    return answer;
  }

  /** Replaces what is specific to this server with what must be equal on both. */
  normalized(message): unknown {
    return JSON.parse(JSON.stringify(message), (name, value) => {
      if (["cluster_id", "member_id", "raft_term", "detail"].includes(name)) return undefined;
      // From 3.6 on, an error has its text only in `message`.
      if (name === "error" && value === message.body?.message) return undefined;
      if (/^(|create_|mod_|compact_)revision$|^rev$/.test(name))
        return `epoch ${this.revisions.findLastIndex((revision) => revision <= Number(value))}`;
      if ((name === "ID" || name === "lease") && this.leases.includes(value))
        return `lease ${this.leases.indexOf(value)}`;
      if (name === "key" && this.holds.includes(value)) return "the key of a hold";
      // etcd keeps these two lists in hash maps.
      if (name === "keys" || name === "leases")
        return value.map((item) => JSON.stringify(item)).sort();
      return value;
    });
  }
}

/**
 * Errors by which Keyhold says that it does not support a request. docs/guides/etcd.md lists
 * each one.
 */
const unsupported = [
  /^Range comparisons are not supported/,
  /^Range deletes are not supported in a transaction/,
  /Nested transactions are not supported/,
  /^A transaction must read a range before or after all of its writes/,
  /^Client-chosen lease ids are not supported/,
  /^The key must be valid UTF-8/,
  /^A key or lock name must not contain/,
  /^Keyhold does not serve/,
];

/** A request whose responses differ in a way that the manual does not list. */
export type Difference = {
  readonly label: string;
  readonly request: unknown;
  readonly etcd: unknown;
  readonly keyhold: unknown;
};

type Options = {
  /** Names the kind of request in the report. Default: the path. */
  readonly label?: string;
  /** Removes a documented difference from a normalized response. */
  readonly documented?: (response) => unknown;
  /** Sees the raw body of each successful response before it is normalized. */
  readonly note?: (side: Side, body) => void;
};

/** Sends each request to both servers, and counts how their responses compare. */
export class Pair {
  readonly etcd: Side;
  readonly keyhold: Side;
  readonly counts = { requests: 0, equal: 0, unsupported: 0, documented: 0 };
  readonly differences: Difference[] = [];

  constructor(urls: { readonly etcd: string; readonly keyhold: string }) {
    this.etcd = new Side(urls.etcd);
    this.keyhold = new Side(urls.keyhold);
  }

  get epoch(): number {
    return this.etcd.revisions.length - 1;
  }

  /**
   * Returns etcd's normalized response, or undefined if Keyhold does not support the request. etcd
   * does not get it then.
   */
  async send(
    path: string,
    requestOf: (side: Side) => object | string,
    { label = path, documented, note }: Options = {},
  ) {
    const request = requestOf(this.keyhold);
    const ours = await this.keyhold.post(path, request);
    if (unsupported.some((pattern) => pattern.test(ours.body.error ?? ""))) {
      this.counts.requests += 1;
      this.counts.unsupported += 1;
      return undefined;
    }
    const theirs = await this.etcd.post(path, requestOf(this.etcd));
    if (ours.status === 200) note?.(this.keyhold, ours.body);
    if (theirs.status === 200) note?.(this.etcd, theirs.body);
    this.advance();
    const etcd = this.etcd.normalized(theirs);
    this.compare({ label, request, etcd, keyhold: this.keyhold.normalized(ours) }, documented);
    return etcd;
  }

  /** Begins an epoch if etcd has a new revision. */
  advance(): void {
    if (this.etcd.newest === this.etcd.revisions.at(-1)) return;
    for (const side of [this.etcd, this.keyhold]) side.revisions.push(side.newest);
  }

  compare(difference: Difference, documented?: Options["documented"]): void {
    const { etcd, keyhold } = difference;
    this.counts.requests += 1;
    if (isDeepStrictEqual(etcd, keyhold)) this.counts.equal += 1;
    else if (documented !== undefined && isDeepStrictEqual(documented(etcd), documented(keyhold)))
      this.counts.documented += 1;
    else this.differences.push(difference);
  }
}
