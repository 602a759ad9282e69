import { test } from "vitest";
import { hasEtcd } from "./differential/etcd-server.ts";
import { expectSameAsEtcd } from "./differential/run.ts";

test.skipIf(!hasEtcd)(
  "1,000 random requests get etcd's response or a documented difference (needs etcd)",
  async () => {
    await expectSameAsEtcd(1_000);
  },
);
