/**
 * This file is what the processes of `watch-delivery` tell each other, and the clock that they share.
 */

/** What a process is told to do. */
export type DeliveryOrder =
  /** Opens as many watches of `prefix`, spread over the nodes at `ports`. */
  | {
      readonly kind: "watch";
      readonly ports: readonly number[];
      readonly watchers: number;
      readonly each?: number;
      readonly prefix: string;
    }
  /** Listens, and writes one message to all sockets `rate` times a second once there are as many as `sockets`. */
  | { readonly kind: "write"; readonly port: number; readonly sockets: number; readonly rate: number; readonly seconds: number }
  /** Answers once so many changes have arrived, over all watchers. */
  | { readonly kind: "await"; readonly arrived: number }
  | { readonly kind: "report" };

/** What it answers. */
export type DeliveryReply =
  /** The watches are open, the server listens, or the changes have arrived. */
  | { readonly kind: "ready" }
  | {
      readonly kind: "report";
      /** How many changes arrived, over all watchers. */
      readonly arrived: number;
      /** In how many messages. */
      readonly messages: number;
      /** Milliseconds between the moment that is the value of a change, and its arrival at one watcher. */
      readonly p50Ms: number;
      readonly p99Ms: number;
      readonly maxMs: number;
      /** What ended watches before their time. */
      readonly ended: readonly string[];
      /** Processor time since the watches were open. */
      readonly cpuSeconds: number;
    };

/** The present moment, in microseconds of the clock that all processes of a machine share. */
export function nowUs(): number {
  return Number(process.hrtime.bigint() / 1000n);
}
