import type { KeyholdService } from "../../src/core/service/service.ts";
import type { Schemas } from "../contract/contract.ts";

/** The SDK takes a node for silent two seconds after its ping. */
const confirmationMsMax = 1_000;

type Service = Pick<KeyholdService, "confirmCurrent">;

/**
 * Answers the pings of one socket. By them, a client that waits tells a node that is only slow from
 * one that is cut off, lags or has no leader. The pings of all clients share their ReadIndex rounds.
 */
export class Pings {
  readonly #service: Service;
  readonly #failed: (error: unknown) => void;
  /** Only one ping at a time may wait, which limits their memory. */
  #isConfirming = false;

  constructor(service: Service, failed: (error: unknown) => void) {
    this.#service = service;
    this.#failed = failed;
  }

  answer(message: unknown, reply: (ack: Schemas["PingAck"]) => void): void {
    if (this.#isConfirming || (message as Schemas["Ping"] | undefined)?.confirm !== true) {
      reply({ ok: true });
      return;
    }
    this.#isConfirming = true;
    this.#service
      .confirmCurrent({ timeoutMs: confirmationMsMax })
      .then(({ ok }) => {
        this.#isConfirming = false;
        reply({ ok: true, current: ok });
      })
      .catch(this.#failed);
  }
}
