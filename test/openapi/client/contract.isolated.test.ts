/**
 * The SDK's contract, against real nodes in this process. A program must not be able to tell which
 * way its calls travel, so every case runs in each way, and expects the same results.
 */
import { describe } from "vitest";
import { sized } from "../../kit/size.ts";
import { configContract } from "./contract/config.ts";
import { contextContract } from "./contract/contexts.ts";
import { guardContract } from "./contract/guards.ts";
import { hookContract } from "./contract/hooks.ts";
import { leaseContract } from "./contract/leases.ts";
import { lockContract } from "./contract/locks.ts";
import { orderContract } from "./contract/order.ts";
import { type Way, withClients } from "./contract/ways.ts";

const direct: Way[] = ["over a socket", "over REST"];

describe.each(sized(direct, [...direct, "behind a balancer"]))("%s", (way) => {
  const connect = withClients(way);
  configContract(connect);
  guardContract(connect);
  lockContract(connect);
  leaseContract(connect);
  hookContract(connect);
  orderContract(connect);
  contextContract(connect);
});
