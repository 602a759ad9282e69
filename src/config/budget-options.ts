/** Settings for load shedding, rate limits and quotas. */
import type { OptionSpec } from "./values.ts";

const MIB = 1024 * 1024;

/** To be spread into the table. */
export const budgetOptions = {
  backlogMax: {
    kind: "integer",
    env: "KEYHOLD_BACKLOG_MAX",
    flag: "--backlog-max",
    min: 64,
    max: 1_000_000,
    unit: "requests",
    default: 512,
    description: "Load shedding starts when this many requests have been waiting for a second.",
  },
  addressConnectionsPercent: {
    kind: "integer",
    env: "KEYHOLD_ADDRESS_CONNECTIONS_PERCENT",
    flag: "--address-connections-percent",
    min: 1,
    max: 100,
    unit: "percent",
    default: 75,
    description: "The share of the node's connections that one client address may use. Set 100 behind a single proxy.",
  },
  principalRequestsPerSecond: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_REQUESTS_PER_SECOND",
    flag: "--principal-requests-per-second",
    min: 0,
    max: 1_000_000,
    unit: "requests",
    default: 0,
    description: "Rate limit for each principal on this node; 0 is unlimited. Renewals and releases are always served.",
  },
  principalBytesPerSecond: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_BYTES_PER_SECOND",
    flag: "--principal-bytes-per-second",
    min: 0,
    max: 4096 * MIB,
    unit: "bytes",
    default: 0,
    description: "Rate limit for each principal's requests, responses and watch events; 0 is unlimited.",
  },
  principalWatchesMax: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_WATCHES_MAX",
    flag: "--principal-watches-max",
    min: 0,
    max: 1_000_000,
    unit: "watches",
    default: 0,
    description: "Open watches for each principal on this node; 0 is unlimited.",
  },
  principalWaitersMax: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_WAITERS_MAX",
    flag: "--principal-waiters-max",
    min: 0,
    max: 1_000_000,
    unit: "requests",
    default: 0,
    description: "Waiting lock acquires for each principal on this node; 0 is unlimited.",
  },
} as const satisfies Record<string, OptionSpec>;
