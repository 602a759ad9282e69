/** A live config applies each change to what it has. That must be cheap, and equal a rebuild. */
import { setImmediate as nextIteration } from "node:timers/promises";
import { inspect } from "node:util";
import * as fc from "fast-check";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { z } from "zod";
import { createClient } from "../../../openapi/client/index.ts";
import { Layers, mergeDeeply, originsOf } from "../../../openapi/client/live/layers.ts";
import { Version } from "../../../openapi/client/live/table.ts";
import { LiveValues } from "../../../openapi/client/live/values.ts";
import { KeyholdProvider } from "../../../openapi/openfeature/provider.ts";
import { sized, sizedRows } from "../../kit/size.ts";
import { ScriptedNode, type Writes } from "./fake-watch-node.ts";
import { ManualClock } from "./manual-clock.ts";
import { must } from "./test-cluster-clients.ts";

function connect(node: ScriptedNode, environment = {}) {
  const client = createClient({
    endpoints: ["http://127.0.0.1:1"],
    environment: { ...node.environment, warn: () => {}, ...environment },
  });
  onTestFinished(client.close);
  return client;
}

async function follow(writes: Writes, prefixes = ["a/"], options = {}, environment = {}) {
  const node = new ScriptedNode(writes);
  const live = connect(node, environment).config.live(prefixes, options);
  await must(live.ready());
  return { node, live };
}

const keysOf = (count: number): Writes =>
  Array.from({ length: count }, (_, index) => [`a/all/k${index}`, { index }]);

/** 60 revisions that change, create and delete keys. */
const burstIn = (prefix: string): Writes[] =>
  Array.from({ length: 20 }, (_, index): Writes[] => [
    [[`${prefix}all/k${index}`, { index: -1 }]],
    [[`${prefix}all/new${index}`, { index }]],
    [[`a/all/k${index + 20}`, undefined]],
  ]).flat();

/** Counts the entries of all maps that `work` iterates or copies, and the rows that it lists. */
async function entriesVisitedBy(work: () => Promise<unknown>): Promise<number> {
  let count = 0;
  const names = [Symbol.iterator, "entries", "keys", "values"] as const;
  const originals = names.map((name) => [name, Map.prototype[name]] as const);
  const rows = vi.spyOn(Version.prototype, "rows");
  for (const [name, original] of originals)
    Map.prototype[name] = function () {
      count += this.size;
      return original.call(this);
    };
  try {
    await work();
    return rows.mock.results.reduce((sum, { value }) => sum + value.length, count);
  } finally {
    for (const [name, original] of originals) Map.prototype[name] = original;
    rows.mockRestore();
  }
}

describe("the work of a burst", () => {
  test.each(
    sizedRows(1, [
      ["one prefix", ["a/"], {}],
      ["layers", ["a/", "b/"], {}],
      ["deep layers", ["a/", "b/"], { merge: "deep", defaults: { "all/k1": { port: 1 } } }],
      ["raw references", ["a/"], { resolve: false }],
    ]),
  )("does not grow with the keys, with %s and a listener", async (_, prefixes, options) => {
    const workWith = async (keys: number) => {
      const { node, live } = await follow(keysOf(keys), prefixes, options);
      const names: string[] = [];
      live.onChange(({ differences }) => names.push(...differences.map(({ name }) => name)));
      const work = await entriesVisitedBy(() => node.commit(live, burstIn(prefixes.at(-1))));
      expect(names).toHaveLength(60);
      return work;
    };
    expect(await workWith(2_000)).toBeLessThan(2 * (await workWith(100)));
  });

  test("does not grow with the flags of a provider that evaluates one after each change", async () => {
    const workWith = async (keys: number) => {
      const node = new ScriptedNode(keysOf(keys));
      const { config } = connect(node);
      const opened = vi.fn(config.live);
      const provider = new KeyholdProvider({ config: { live: opened } }, { prefix: ["a/", "b/"] });
      await provider.initialize();
      return entriesVisitedBy(async () => {
        for (let changed = 0; changed < 20; changed++) {
          await node.commit(opened.mock.results[0].value, [[["b/all/k1", { index: changed }]]]);
          const { value } = await provider.resolveObjectEvaluation("all/k1", {}, {});
          expect(value).toEqual({ index: changed });
        }
      });
    };
    expect(await workWith(2_000)).toBeLessThan(2 * (await workWith(100)));
  });

  test.each(
    sizedRows(1, [
      ["reads the value of each change", {}],
      ["has a schema", { schema: z.record(z.string(), z.any()) }],
    ]),
  )("lists the names once for each revision if the program %s", async (_, options) => {
    const { node, live } = await follow(keysOf(2_000), ["a/", "b/"], options);
    live.onChange(({ value }) => expect(value).toBe(live.value));
    const work = await entriesVisitedBy(() => node.commit(live, burstIn("b/")));
    expect(Math.round(work / 60 / 2_000)).toBe(1);
  });

  test("writes a large cache twice, and a crash at any time loses no change that was shown", async () => {
    const clock = new ManualClock();
    const saved: number[] = [];
    const write = async (text) => void saved.push(JSON.parse(text).revision);
    const cache = { read: async () => null, write };
    const { node, live } = await follow(keysOf(2_000), ["a/"], { cache }, { clock });
    const shown: number[] = [];
    live.onChange(({ revision }) => shown.push(revision));
    for (const writes of burstIn("a/")) {
      node.send([writes]);
      await nextIteration();
      expect(live.revision).toBe(saved.at(-1));
    }
    clock.advance(250);
    await nextIteration();
    expect(saved).toEqual([2, 62]);
    expect(shown).toEqual(Array.from({ length: 60 }, (_, index) => index + 3));

    node.send([[["a/last", true]]]);
    await nextIteration();
    await live[Symbol.asyncDispose]();
    expect([live.revision, saved.at(-1)]).toEqual([62, 62]);
  });

  test("does not wait for a large cache whose write hangs", async () => {
    const clock = new ManualClock();
    const cache = { read: async () => null, write: () => new Promise(() => {}) };
    const { node, live } = await follow(keysOf(2_000), ["a/"], { cache }, { clock });
    clock.advance(250);
    for (const writes of burstIn("a/")) await node.commit(live, [writes]);
    expect(live.revision).toBe(62);
  });
});

test("a change prints, copies and compares like a plain object", async () => {
  const { node, live } = await follow([["a/x", 1]]);
  const changes = [];
  live.onChange((change) => changes.push(change));
  await node.commit(live, [[["a/x", 2]], [["a/x", 3]]]);
  const plain = {
    value: { x: 2 },
    differences: [{ name: "x", before: 1, after: 2 }],
    storeId: "s1",
    revision: 3,
  };
  expect(inspect(changes[0])).toBe(inspect(plain));
  expect(structuredClone(changes[0])).toEqual(plain);
  expect(changes[0]).toStrictEqual(plain);
});

describe("an async listener", () => {
  /** Each call lasts until `finish`. */
  async function listen() {
    const { node, live } = await follow([
      ["a/x", 1],
      ["a/y", 1],
    ]);
    const calls: unknown[] = [];
    let endCall = () => {};
    const stop = live.onChange(({ value, differences, revision }) => {
      calls.push({ value, differences, revision });
      return new Promise<void>((resolve) => {
        endCall = resolve;
      });
    });
    const finish = () => {
      endCall();
      return nextIteration();
    };
    await node.commit(live, [[["a/x", 2]]]);
    return { node, live, calls, stop, finish };
  }

  test("is awaited, and then gets the latest value and the sum of the differences", async () => {
    const { node, live, calls, finish } = await listen();
    const others: unknown[] = [];
    live.onChange(({ revision }) => others.push(revision));
    await node.commit(live, [[["a/x", 3]], [["a/y", 2]], [["a/x", 4]], [["a/y", 1]]]);
    expect([calls.length, others]).toEqual([1, [4, 5, 6, 7]]);
    await finish();
    await finish();
    expect(calls.slice(1)).toEqual([
      { value: { x: 4, y: 1 }, differences: [{ name: "x", before: 2, after: 4 }], revision: 7 },
    ]);
  });

  test("is not called for a change that was undone meanwhile, but for the next one", async () => {
    const { node, live, calls, finish } = await listen();
    await node.commit(live, [[["a/x", 3]], [["a/x", 2]]]);
    await finish();
    await node.commit(live, [[["a/x", 5]]]);
    expect(calls).toMatchObject([{ value: { x: 2 } }, { value: { x: 5 } }]);
  });

  test.each(["unsubscribed", "closed"])("gets no waiting change once it is %s", async (how) => {
    const { node, live, calls, stop, finish } = await listen();
    await node.commit(live, [[["a/x", 3]]]);
    if (how === "closed") live.close();
    else stop();
    await finish();
    expect(calls).toHaveLength(1);
  });
});

describe("with a schema, a listener", () => {
  async function namesAfter(schema, revisions: Writes[]) {
    const stored: Writes = [
      ["a/url", "http://a/"],
      ["a/db", { port: 1 }],
    ];
    const { node, live } = await follow(stored, ["a/"], { schema });
    const names: string[] = [];
    live.onChange(({ differences }) => names.push(differences.map(({ name }) => name).join()));
    await node.commit(live, revisions);
    return names;
  }
  const schema = z.object({
    url: z.string().transform((text) => new URL(text)),
    db: z.object({ port: z.coerce.number() }),
  });

  test("is not called for what the schema strips or converts to the same", async () => {
    const same: Writes[] = [[["a/other", 1]], [["a/db", { port: "1", x: 1 }]], [["a/db/y", 1]]];
    const changed: Writes = [
      ["a/url", "http://b/"],
      ["a/other", 2],
    ];
    expect(await namesAfter(schema, [...same, changed])).toEqual(["url"]);
  });

  test("is called for a name that a transform moves, or hides in an instance", async () => {
    class Pool {
      readonly #port: number;
      constructor(port: number) {
        this.#port = port;
      }
      get port() {
        return this.#port;
      }
    }
    const moved = schema.transform(({ url, db }) => ({ url, pool: new Pool(db.port) }));
    const both: Writes = [
      ["a/url", "http://b/"],
      ["a/db", { port: 3 }],
    ];
    expect(await namesAfter(moved, [[["a/db", { port: 2 }]], both])).toEqual(["db", "db,url"]);
  });
});

describe("the order of the names", () => {
  test("is that of a node's list, whenever the keys were created", async () => {
    const names = ["B", "a", "a/b", "\uff5e", "\uffff", "\uffff\uff5e", "😀"];
    const { node, live } = await follow([]);
    await node.commit(
      live,
      names.toReversed().map((name) => [[`a/${name}`, 1]]),
    );
    expect(Object.keys(live.value)).toEqual(names);
  });
});

describe("after any changes", () => {
  const name = fc.constantFrom("x", "y", "x/p", "x/q", "x/p/r", "y/p", "z/p", "7", "__proto__");
  const value = fc.constantFrom(
    undefined,
    undefined,
    1,
    2,
    50,
    null,
    [1],
    {},
    { p: 1 },
    { p: { r: 2 }, q: 3 },
  );
  const stepsOf = (prefixes: readonly string[], values: fc.Arbitrary<unknown> = value) => {
    const key = fc.tuple(fc.constantFrom(...prefixes), name).map((parts) => parts.join(""));
    const writes = fc.uniqueArray(fc.tuple(key, values), {
      selector: ([one]) => one,
      minLength: 1,
      maxLength: 3,
    });
    const isCompacted = fc.nat(15).map((chance) => chance === 7);
    return fc.array(fc.record({ writes, isCompacted }), { minLength: 10, maxLength: 25 });
  };
  const take = (node, live, { writes, isCompacted }) =>
    isCompacted ? node.compact(live, writes) : node.commit(live, [writes]);
  const storedIn = (node: ScriptedNode) =>
    [...node.stored.keys()].sort().map((key) => [key, node.stored.get(key).value]);
  const defaults = { y: { q: 9 }, w: 0 };
  const rules = [
    [["a/"], "replace"],
    [["a/"], "deep"],
    [["a/", "a/b/", "c/"], "replace"],
    [["a/", "a/b/", "c/"], "deep"],
  ] as const;
  const runs = { numRuns: sized(3, 25), endOnFailure: true };

  test.each(rules)("the values of %j (%s) are those of a merge of all keys", (prefixes, merge) =>
    fc.assert(
      fc.property(stepsOf(prefixes), fc.boolean(), async (steps, isReadLate) => {
        const { node, live } = await follow([], prefixes, { merge, defaults });
        const changes = [];
        live.onChange((change) => changes.push(change));
        const expected = [new Map(Object.entries(defaults))];
        const values = [live.value];
        for (const step of steps) {
          await take(node, live, step);
          const { names } = new Layers(prefixes, merge).merge(storedIn(node));
          const fields = new Map(Object.entries(defaults));
          for (const { name, value } of [...names.values()].sort((a, b) => a.layer - b.layer))
            fields.set(name, merge === "deep" ? mergeDeeply(fields.get(name), value) : value);
          if (differing(expected.at(-1), fields).length > 0) expected.push(fields);
          expect([...live.origins]).toEqual([...originsOf(names.values())]);
          expect(changes).toHaveLength(expected.length - 1);
          if (!isReadLate) expect(live.value).toBe(changes.at(-1)?.value ?? values[0]);
        }
        live.close();

        values.push(
          ...changes
            .toReversed()
            .map((change) => change.value)
            .reverse(),
        );
        for (const [index, { value, differences }] of changes.entries()) {
          const [before, after] = [values[index], value].map((one) => new Map(Object.entries(one)));
          // As text, to compare the order too.
          expect(JSON.stringify(value)).toBe(
            JSON.stringify(Object.fromEntries(expected[index + 1])),
          );
          expect([value, ...after.values()].every(Object.isFrozen)).toBe(true);
          expect(differences.map(({ name }) => name).sort()).toEqual(differing(before, after));
          for (const difference of differences) {
            expect(difference.before).toBe(before.get(difference.name));
            expect(difference.after).toBe(after.get(difference.name));
          }
        }
      }),
      runs,
    ),
  );

  function differing(before: Map<string, unknown>, after: Map<string, unknown>): string[] {
    return [...new Set([...before.keys(), ...after.keys()])]
      .filter((name) => JSON.stringify(before.get(name)) !== JSON.stringify(after.get(name)))
      .sort();
  }

  const schema = z
    .looseObject({ x: z.looseObject({ q: z.number().max(10).optional() }).optional() })
    .refine((all) => all["7"] === undefined || all["z/p"] !== undefined);

  test.each(sizedRows(1, [...rules, [["a/", "c/"], undefined]]))(
    "a schema over %j (%s) accepts what it would from a new snapshot",
    (prefixes, merge) =>
      fc.assert(
        fc.property(stepsOf(prefixes), async (steps) => {
          const { node, live } = await follow([], prefixes, { merge, defaults, schema });
          let differences = [];
          live.onChange((change) => {
            differences = change.differences;
          });
          let lastValid = [];
          for (const step of steps) {
            differences = [];
            await take(node, live, step);
            const rebuilt = new LiveValues({ prefixes, merge, defaults, schema, json: JSON });
            rebuilt.take(lastValid, true);
            rebuilt.accept();
            rebuilt.take(storedIn(node), true);
            const { published, rejected } = rebuilt.accept(
              new Map([...node.stored].map(([key, { modRevision }]) => [key, modRevision])),
            );
            expect([live.value, differences]).toEqual([published.read(), published.differences]);
            expect(live.status.rejected.slice(0, rejected.length).map(({ name }) => name)).toEqual(
              rejected.map(({ name }) => name),
            );
            const { table } = rebuilt;
            lastValid = table.entriesOf(table.stored.keys()).map(({ key, value }) => [key, value]);
          }
          live.close();
        }),
        runs,
      ),
  );

  test("references resolve as they do at a start", () => {
    const reference = name.map((target) => ({ $ref: `keyhold:a/${target}` }));
    const values = fc.oneof(value, reference, fc.tuple(reference, reference));
    return fc.assert(
      fc.property(stepsOf(["a/"], values), async (steps) => {
        const { node, live } = await follow([], ["a/"], { resolve: true });
        const byName = (a, b) => a.name.localeCompare(b.name);
        for (const step of steps) {
          const before = live.value;
          await take(node, live, step);
          const started = connect(new ScriptedNode(storedIn(node))).config.live(["a/"]);
          const { ok } = await started.ready();
          started.close();
          const { rejected } = started.status;
          expect(ok).toBe(rejected.length === 0);
          if (ok) expect(live.value).toEqual(started.value);
          for (const { name } of rejected)
            expect(new Map(Object.entries(live.value)).get(name)).toEqual(
              new Map(Object.entries(before)).get(name),
            );
          expect(live.status.rejected.toSorted(byName)).toEqual(rejected.toSorted(byName));
        }
        live.close();
      }),
      runs,
    );
  });
});
