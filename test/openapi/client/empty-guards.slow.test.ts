import { expect, test } from "vitest";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

test.each([
  ["put", ["g/put", 2]],
  ["delete", ["g/delete"]],
  ["deletePrefix", ["g/deletePrefix"]],
  ["update", ["g/update", () => 2]],
  ["patch", ["g/patch", { a: 2 }]],
  ["add", ["g/add", 1]],
  ["transact", [{ writes: [{ key: "g/transact", value: 2 }] }]],
])("config.%s writes with an empty guard, and warns once", async (method, args) => {
  const key = `g/${method}`;
  for (const empty of [null, undefined]) {
    const warnings: string[] = [];
    const { config, locks } = connect({ environment: { warn: (text) => warnings.push(text) } });
    const write = async (options: object) => {
      await must(config.put(key, 1));
      await must(config[method](...args, options));
      expect((await config.get(key)).value?.value).not.toBe(1);
    };
    await write({});
    await must(locks.using(key, { ttlMs: 60_000 }, (guard) => write({ guard })));
    expect(warnings).toEqual([]);

    const warning = `config.${method}.*guard is null or undefined.*leave the property out`;
    for (const guard of [empty, null, undefined]) {
      await write({ guard });
      expect(warnings).toEqual([expect.stringMatching(warning)]);
    }
  }
});
