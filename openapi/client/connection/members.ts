/**
 * What a client knows of the cluster's members, and the check that precedes any use of a URL that
 * it has only learned.
 */
import { type Clock, elapsedMs, type Moment, momentOf } from "../environment.ts";
import { type Settings, toBaseUrl } from "../options.ts";
import type { Cancellation } from "./cancellation.ts";
import { deferredSocket } from "./deferred-socket.ts";
import type { EndpointGroups } from "./health.ts";
import { parsePosition } from "./idempotency.ts";
import type { WatchSocket } from "./socket.ts";

/** An address cannot pass to another store this soon after a response, so it needs no new check. */
const checkedMs = 1_000;

export class Members {
  groups: EndpointGroups;
  readonly #settings: Settings;
  readonly #clock: Clock;
  /** The configured endpoints that have been members. Without any, the client is behind a proxy. */
  readonly #direct = new Set<string>();
  readonly #checkedAt = new Map<string, Moment>();
  #known = { storeId: "", index: 0, urls: "" };
  #hasWarned = false;

  constructor(settings: Settings) {
    this.groups = { configured: settings.endpoints, learned: [], former: [] };
    this.#settings = settings;
    this.#clock = settings.environment.clock;
  }

  /**
   * Takes the list of API URLs that `source` has sent, unless it is older than the known one. Only a
   * configured endpoint can show that the store has changed, which ends the use of the old members.
   */
  learn(
    source: string,
    given: string | null | undefined,
    position: string | null | undefined,
  ): void {
    const [known, { followMembers, endpoints }] = [this.#known, this.#settings];
    const urls = given ?? "";
    if (!position || !followMembers) return;
    const isOwn = position.startsWith(`${known.storeId}.`);
    if (isOwn ? urls === "" || urls === known.urls : !endpoints.includes(source)) return;
    const parsed = parsePosition(position);
    if (parsed === undefined || (isOwn && parsed.index < known.index)) return;
    if (!isOwn) this.#direct.clear();
    this.#known = { ...parsed, urls };
    this.#checkedAt.clear();
    this.#regroup(urls.split(" "));
  }

  /** Takes the headers of a response from `baseUrl`. */
  noteResponse(baseUrl: string, headers: Pick<Headers, "get">): void {
    this.learn(baseUrl, headers.get("keyhold-members"), headers.get("keyhold-position"));
    if (!this.#settings.endpoints.includes(baseUrl)) this.#noteStore(baseUrl, headers);
  }

  /** Whether `check` must succeed before anything else is sent to `baseUrl`. */
  needsCheck(baseUrl: string): boolean {
    if (this.#settings.endpoints.includes(baseUrl)) return false;
    const checkedAt = this.#checkedAt.get(baseUrl);
    return checkedAt === undefined || elapsedMs(this.#clock, checkedAt) >= checkedMs;
  }

  /** Rejects as `http` does, unless a node of the client's store responds. It sends no credentials. */
  async check(baseUrl: string, cancellation: Cancellation): Promise<void> {
    const request = { method: "GET", baseUrl, path: "/livez", headers: {}, body: undefined };
    const { headers } = await this.#settings.http({ ...request, cancellation });
    if (this.#noteStore(baseUrl, headers)) return;
    throw Object.assign(new Error("it is no node of the client's store"), { code: "OTHER_STORE" });
  }

  /** Returns what `open` returns, or a socket that calls `open` once `endpoint` has passed the check. */
  openSocket(endpoint: string, open: () => WatchSocket): WatchSocket {
    if (!this.needsCheck(endpoint)) return open();
    return deferredSocket((cancellation) => this.check(endpoint, cancellation), open);
  }

  #regroup(listed: readonly string[]): void {
    const { endpoints, environment } = this.#settings;
    // One endpoint with TLS shows that the token must not travel without it.
    const protocol = endpoints.some((url) => url.startsWith("https:")) ? "https:" : "http:";
    const members = listed
      .filter((url) => url.startsWith(protocol) && URL.canParse(url))
      .map(toBaseUrl);
    for (const url of endpoints) if (members.includes(url)) this.#direct.add(url);
    const learned =
      this.#direct.size === 0 ? [] : members.filter((url) => !endpoints.includes(url));
    const former = [...this.#direct].filter((url) => !members.includes(url));
    this.groups = { configured: endpoints.filter((url) => !former.includes(url)), learned, former };
    if (former.length < this.#direct.size || learned.length === 0 || this.#hasWarned) return;
    this.#hasWarned = true;
    environment.warn?.(
      `None of the client's endpoints is a member any more. It follows the cluster, but after a restart it needs the new URLs: ${learned.join(", ")}`,
    );
  }

  /** Returns whether the response is from the client's store. */
  #noteStore(baseUrl: string, headers: Pick<Headers, "get">): boolean {
    const isOwn = headers.get("keyhold-store") === this.#known.storeId;
    if (isOwn) this.#checkedAt.set(baseUrl, momentOf(this.#clock));
    else this.#checkedAt.delete(baseUrl);
    return isOwn;
  }
}
