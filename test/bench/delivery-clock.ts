/** The messages between the processes of `watch-delivery`, and their shared clock. */

/** A request to a child process. */
export type DeliveryOrder =
  /** Opens watches of `prefix`, spread over the nodes at `ports`. */
  | {
      readonly kind: "watch";
      readonly ports: readonly number[];
      readonly watchers: number;
      readonly each?: number;
      readonly prefix: string;
    }
  /** Waits for `sockets` connections, then writes one message to all `rate` times a second. */
  | { readonly kind: "write"; readonly port: number; readonly sockets: number; readonly rate: number; readonly seconds: number }
  /** Responds once this many changes have arrived, summed over all watchers. */
  | { readonly kind: "await"; readonly arrived: number }
  | { readonly kind: "report" };

/** A child process's response. */
export type DeliveryReply =
  /** The watches are open, the server listens, or the changes have arrived. */
  | { readonly kind: "ready" }
  | {
      readonly kind: "report";
      /** How many changes arrived, over all watchers. */
      readonly arrived: number;
      /** The number of messages that carried them. */
      readonly messages: number;
      /** The delay from the timestamp in a change's value to its arrival at a watcher. */
      readonly p50Ms: number;
      readonly p99Ms: number;
      readonly maxMs: number;
      /** The reasons for watches that closed early. */
      readonly ended: readonly string[];
      /** CPU time since the watches opened. */
      readonly cpuSeconds: number;
    };

/** The current time in microseconds, on a clock that all local processes share. */
export function nowUs(): number {
  return Number(process.hrtime.bigint() / 1000n);
}
