/**
 * This file remembers which JWT each connection came with. So the next token of a known caller does not wait behind forged ones, and
 * a connection, with its watches, ends when the provider withdraws the key of its token.
 */
import type { Socket } from "node:net";
import type { ApiPorts, VerifyJwt } from "../ports.ts";

/** Milliseconds between two checks of all connections. While the keys stay the same, a check is one look-up. */
const sweepMs = 2_000;

type Known = { readonly token: string; readonly vouched: string; readonly expiresAtMs: number };

/** The connections of one API. It has a timer until `close`. */
export class JwtConnections {
  readonly #verify: VerifyJwt;
  readonly #clock: ApiPorts["clock"];
  readonly #known = new Map<Socket, Known>();
  #isSweeping = false;
  readonly close: () => void;

  constructor(verify: VerifyJwt, { clock, timers }: Pick<ApiPorts, "clock" | "timers">) {
    this.#verify = verify;
    this.#clock = clock;
    this.close = timers.every(sweepMs, () => void this.#sweep());
  }

  /** What `token` proves, which came on `connection`. */
  async verify(token: string, connection: Socket | undefined): ReturnType<VerifyJwt> {
    const before = connection && this.#known.get(connection);
    const proof = await this.#verify(token, before === undefined ? `at ${connection?.remoteAddress}` : `of ${before.vouched}`);
    if (proof.ok && connection !== undefined && before?.token !== token) this.#known.set(connection, { token, ...proof.value });
    return proof;
  }

  async #sweep(): Promise<void> {
    if (this.#isSweeping) return;
    this.#isSweeping = true;
    for (const [connection, known] of this.#known) {
      if (connection.destroyed) this.#known.delete(connection);
      else if ((await this.#isWithdrawn(known)) && this.#known.get(connection) === known) connection.destroy();
    }
    this.#isSweeping = false;
  }

  /** What a token opened ends by itself when that expires, and the connection may bring the next one. */
  async #isWithdrawn({ token, expiresAtMs }: Known): Promise<boolean> {
    const isExpired = () => expiresAtMs <= this.#clock.wallTimeMs();
    if (isExpired()) return false;
    const proof = await this.#verify(token, "open connections");
    return !proof.ok && proof.error.kind === "unauthenticated" && !isExpired();
  }
}
