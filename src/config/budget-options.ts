/**
 * This file is the part of the table of options that bounds what callers take of a node: all together, one address, and one principal.
 */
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
    reason: "When so many requests stay unanswered for a second, the node refuses what it cannot serve at its usual speed.",
  },
  addressConnectionsPercent: {
    kind: "integer",
    env: "KEYHOLD_ADDRESS_CONNECTIONS_PERCENT",
    flag: "--address-connections-percent",
    min: 1,
    max: 100,
    unit: "per cent",
    default: 75,
    reason: "The share of the node's connections that one address may have. 100 where all clients come through one proxy.",
  },
  principalRequestsPerSecond: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_REQUESTS_PER_SECOND",
    flag: "--principal-requests-per-second",
    min: 0,
    max: 1_000_000,
    unit: "requests",
    default: 0,
    reason:
      "What one principal may ask of this node each second; 0 is no bound. Renewals and releases of what it has are always answered.",
  },
  principalBytesPerSecond: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_BYTES_PER_SECOND",
    flag: "--principal-bytes-per-second",
    min: 0,
    max: 4096 * MIB,
    unit: "bytes",
    default: 0,
    reason: "The same bound by weight, of requests and their answers, and of all that watches send.",
  },
  principalWatchesMax: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_WATCHES_MAX",
    flag: "--principal-watches-max",
    min: 0,
    max: 1_000_000,
    unit: "watches",
    default: 0,
    reason: "Watches that one principal may have open on this node; 0 is no bound but that of the node.",
  },
  principalWaitersMax: {
    kind: "integer",
    env: "KEYHOLD_PRINCIPAL_WAITERS_MAX",
    flag: "--principal-waiters-max",
    min: 0,
    max: 1_000_000,
    unit: "requests",
    default: 0,
    reason: "Acquires of one principal that may wait for a lock on this node at a time; 0 is no bound.",
  },
} as const satisfies Record<string, OptionSpec>;
