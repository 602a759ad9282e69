import type { Socket } from "node:net";
import type { Logger } from "../../src/core/base/logger.ts";
import { LogThrottle } from "../../src/core/flow/log-throttle.ts";
import type { Problem } from "../contract/problem.ts";
import type { ApiPorts, JwtProof, VerifyJwt } from "../ports.ts";

/**
 * The interval between checks of all connections. While the signing keys are unchanged, each check
 * is one cache lookup.
 */
const sweepMs = 2_000;
/** How many groups a response and a log line name. A person can be in hundreds. */
const groupsShownMax = 50;

type Verified = {
  readonly token: string;
  readonly jwtPrincipal: string;
  readonly expiresAtMs: number;
};

/**
 * Remembers the last valid JWT of each connection, for two reasons. The next token of a known
 * caller does not queue behind forged ones. And when the provider withdraws a signing key, the
 * connections that used it are closed, with their watches. A timer runs until `close`.
 */
export class JwtConnections {
  readonly #verify: VerifyJwt;
  readonly #clock: ApiPorts["clock"];
  readonly #known = new Map<Socket, Verified>();
  readonly #logger: Logger;
  readonly #logThrottle = new LogThrottle({ quietMs: 10_000, keysMax: 64 });
  #isSweeping = false;
  readonly close: () => void;

  constructor(
    verify: VerifyJwt,
    { clock, timers }: Pick<ApiPorts, "clock" | "timers">,
    logger: Logger,
  ) {
    this.#logger = logger;
    this.#verify = verify;
    this.#clock = clock;
    this.close = timers.every(sweepMs, () => void this.#sweep());
  }

  async verify(token: string, connection: Socket | undefined): ReturnType<VerifyJwt> {
    const before = connection && this.#known.get(connection);
    const proof = await this.#verify(
      token,
      before === undefined ? `at ${connection?.remoteAddress}` : `of ${before.jwtPrincipal}`,
    );
    if (proof.ok && connection !== undefined && before?.token !== token)
      this.#known.set(connection, { token, ...proof.value });
    return proof;
  }

  /**
   * Logs and describes a valid JWT for which no principal exists. The client learns only what its
   * own token says.
   */
  explain(proof: JwtProof): Pick<Problem, "detail" | "extensions"> | undefined {
    const { jwtPrincipal: principal, expiresAtMs, person, groupsNote } = proof;
    if (expiresAtMs <= this.#clock.wallTimeMs()) return undefined;
    const { groups: all = [], displayName = null } = person ?? {};
    const groups = all.slice(0, groupsShownMax);
    const suppressed = this.#logThrottle.note(principal, this.#clock.monotonicMs());
    if (suppressed !== undefined)
      this.#logger.warn(
        { principal, displayName, groups, groupCount: all.length, note: groupsNote, suppressed },
        "a valid JWT names no principal that exists",
      );

    const more = all.length > groups.length ? ` and ${all.length - groups.length} more` : "";
    const sentences = [
      `The token is valid, but its principal ${principal} does not exist.`,
      groups.length > 0 && `Neither does any of its groups: ${groups.join(", ")}${more}.`,
      groupsNote,
      "An administrator can grant access with `keyhold principal set NAME ROLE`.",
    ];
    return { detail: sentences.filter(Boolean).join(" "), extensions: { principal, groups } };
  }

  async #sweep(): Promise<void> {
    if (this.#isSweeping) return;
    this.#isSweeping = true;
    for (const [connection, known] of this.#known) {
      if (connection.destroyed) this.#known.delete(connection);
      else if ((await this.#isWithdrawn(known)) && this.#known.get(connection) === known)
        connection.destroy();
    }
    this.#isSweeping = false;
  }

  /**
   * An expired token does not close the connection: its watches end by themselves, and the client
   * may send a new token.
   */
  async #isWithdrawn({ token, expiresAtMs }: Verified): Promise<boolean> {
    const isExpired = () => expiresAtMs <= this.#clock.wallTimeMs();
    if (isExpired()) return false;
    const proof = await this.#verify(token, "open connections");
    return !proof.ok && proof.error.kind === "unauthenticated" && !isExpired();
  }
}
