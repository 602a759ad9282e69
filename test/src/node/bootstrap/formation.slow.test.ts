/**
 * Model-checks cluster formation: every schedule for small clusters, and random ones for larger
 * clusters. Mutants of the rules show that the search can find bugs.
 */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import {
  admissionError,
  beginFormation,
  clusterIdOf,
  clusterInfoResponseOf,
  decide,
  type Formation,
  type FormationAction,
  type FormationPlan,
  lockedOn,
  waitingMessage,
  withResponse,
} from "../../../../src/node/bootstrap/formation.ts";
import { sized } from "../../../kit/size.ts";
import {
  type Action,
  firstWorld,
  type Rules,
  realRules,
  SafetyViolation,
  settle,
  step,
  textOf,
  type World,
} from "./formation-model.ts";

type Bounds = {
  readonly size: number;
  readonly wipes: number;
  /** The only node that may be wiped. Default: any. */
  readonly wiped?: number;
  readonly restores: number;
  readonly crashes: number;
  /**
   * Whether a response can be in flight while its recipient acts. Otherwise it arrives immediately.
   */
  readonly late: boolean;
};

type Visit = { readonly world: World; readonly left: Bounds };

/**
 * Explores every schedule, calls `onVisit` once for each state, and returns the number of states.
 * Throws SafetyViolation.
 */
function explore(
  bounds: Bounds,
  rules: Rules,
  onVisit: (visit: Visit) => void = () => undefined,
): number {
  const first: Visit = { world: firstWorld(bounds.size), left: bounds };
  const seen = new Set<string>();
  const open = [first];
  for (let visit = open.pop(); visit !== undefined; visit = open.pop()) {
    const { world, left } = visit;
    const text = `${textOf(world)}${left.wipes}${left.restores}${left.crashes}`;
    if (seen.has(text)) continue;
    seen.add(text);
    onVisit(visit);
    for (const next of nextVisits(visit, rules)) open.push(next);
  }
  return seen.size;
}

function nextVisits({ world, left }: Visit, rules: Rules): readonly Visit[] {
  const visits: Visit[] = [];
  const ids = [...world.nodes.keys()];
  const add = (action: Action, bounds: Bounds = left) => {
    const next = step(world, action, rules);
    if (next !== world) visits.push({ world: next, left: bounds });
  };
  for (const who of ids) {
    add({ kind: "act", who });
    if (left.crashes > 0) add({ kind: "crash", who }, { ...left, crashes: left.crashes - 1 });
    if (left.wipes > 0 && who === (left.wiped ?? who))
      add({ kind: "wipe", who }, { ...left, wipes: left.wipes - 1 });
    if (left.restores > 0) add({ kind: "restore", who }, { ...left, restores: left.restores - 1 });
    for (const whom of ids) {
      if (who === whom) continue;
      if (left.late) {
        for (const kind of ["ask", "deliver"] as const) add({ kind, who, whom });
      } else {
        const asked = step(world, { kind: "ask", who, whom }, rules);
        if (asked === world) continue;
        const delivered = step(asked, { kind: "deliver", who, whom }, rules);
        // No response is in flight, but a received one may be arbitrarily stale when the node acts
        // on it.
        visits.push({ world: dropInFlight(delivered), left });
      }
    }
  }
  return visits;
}

function dropInFlight(world: World): World {
  // An unchanged node keeps its identity, by which `textOf` caches.
  const nodes = world.nodes.map((node) =>
    node.inFlight.size === 0 ? node : { ...node, inFlight: new Map() },
  );
  return { ...world, nodes };
}

const actions = (size: number): fc.Arbitrary<readonly Action[]> => {
  const who = fc.integer({ min: 0, max: size - 1 });
  const alone = (...kinds: ("act" | "crash" | "wipe" | "restore")[]) =>
    fc.record({ kind: fc.constantFrom(...kinds), who });
  const between = fc.record({ kind: fc.constantFrom("ask", "deliver", "lose"), who, whom: who });
  const talk = fc.record({ kind: fc.constantFrom("ask", "deliver"), who, whom: who });
  // Single messages alone almost never take five nodes as far as opening.
  const round = who.map((asker): Action[] => [
    ...[...Array(size).keys()].flatMap((whom): Action[] => [
      { kind: "ask", who: asker, whom },
      { kind: "deliver", who: asker, whom },
    ]),
    { kind: "act", who: asker },
  ]);
  const schedule = (roundWeight: number) =>
    fc.array(
      fc.oneof(
        { weight: 30, arbitrary: talk },
        { weight: 3, arbitrary: between },
        { weight: 15, arbitrary: alone("act") },
        { weight: 2, arbitrary: alone("crash", "wipe", "restore") },
        { weight: roundWeight, arbitrary: round },
      ),
      { minLength: 20, maxLength: 200 },
    );
  return fc.oneof(schedule(0), schedule(30)).map((drawn) => drawn.flat());
};

const everyOpen = ({ nodes }: World) => nodes.every(({ open }) => open !== null);

describe("every schedule", () => {
  test("of two nodes is safe with wipes, restores, crashes and late responses", () => {
    expect(
      explore({ size: 2, wipes: 1, restores: 1, crashes: 1, late: true }, realRules),
    ).toBeGreaterThan(1000);
    expect(
      explore({ size: 2, wipes: sized(2, 3), restores: 1, crashes: 0, late: false }, realRules),
    ).toBeGreaterThan(1000);
  });

  test("of three nodes is safe with a wiped data directory", () => {
    expect(
      explore(
        { size: 3, wipes: 1, wiped: sized(1, undefined), restores: 0, crashes: 0, late: false },
        realRules,
      ),
    ).toBeGreaterThan(1000);
  });

  test("without wipes ends with every node open and none rejected", () => {
    let looked = 0;
    for (const size of [1, 2, 3]) {
      explore(
        { size, wipes: 0, restores: 0, crashes: size < 3 ? 2 : 0, late: size < 3 },
        realRules,
        ({ world }) => {
          looked += 1;
          expect(world.nodes.map(({ refused }) => refused)).toEqual(world.nodes.map(() => null));
          expect(everyOpen(settle(world, realRules))).toBe(true);
        },
      );
    }
    expect(looked).toBeGreaterThan(1000);
  });
});

describe("random schedules", () => {
  for (const size of [3, 5]) {
    test(`of ${size} nodes are safe under every kind of fault`, async () => {
      await fc.assert(
        fc.property(actions(size), (schedule) => {
          let world = firstWorld(size);
          for (const action of schedule) world = step(world, action, realRules);
          settle(world, realRules);
        }),
        { numRuns: sized(40, 1000) },
      );
    });
  }
});

/** Replaces `decide` where `when` returns an action. */
const insteadOf = (when: (formation: Formation) => FormationAction | undefined): Rules => ({
  ...realRules,
  decide: (formation) => when(formation) ?? decide(formation),
});

const responsesIn = ({ responses }: Formation) => [...responses.values()];
const ownSet = ({ plan, responses }: Formation) => {
  const others = [...responses].flatMap(([id, response]) =>
    response.kind === "new" ? [[id, response.instanceId] as const] : [],
  );
  return Object.fromEntries([[plan.self, plan.instanceId] as const, ...others]);
};

const mutants: readonly {
  readonly name: string;
  readonly rules: Rules;
  readonly bounds: Omit<Bounds, "late">;
}[] = [
  {
    name: "a majority of the initial members is enough to open",
    rules: insteadOf((formation) => {
      const { plan, standing, responses } = formation;
      if (standing.kind === "new") {
        const set = ownSet(formation);
        return Object.keys(set).length > plan.members.length / 2
          ? { kind: "lock", set }
          : undefined;
      }
      const agrees = (id: string) =>
        [...responses].some(([from, response]) => from === id && response.kind === "locked");
      const all = Object.keys(standing.set).every((id) => id === plan.self || agrees(id));
      return all ? { kind: "open", set: standing.set } : undefined;
    }),
    bounds: { size: 3, wipes: 1, restores: 0, crashes: 0 },
  },
  {
    name: "a node adopts a set that has another instance for it",
    rules: insteadOf((formation) => {
      const lock = responsesIn(formation).find(({ kind }) => kind === "locked");
      return formation.standing.kind === "new" && lock?.kind === "locked"
        ? { kind: "lock", set: lock.set }
        : undefined;
    }),
    bounds: { size: 2, wipes: 1, restores: 0, crashes: 0 },
  },
  {
    name: "a node opens as soon as it is locked itself",
    rules: insteadOf(({ standing }) =>
      standing.kind === "locked" ? { kind: "open", set: standing.set } : undefined,
    ),
    bounds: { size: 2, wipes: 0, restores: 0, crashes: 0 },
  },
  {
    name: "a locked node switches to a peer's set",
    rules: insteadOf(({ plan, standing, responses }) => {
      const other = [...responses.values()].find(
        (response) => response.kind === "locked" && response.set[plan.self] === plan.instanceId,
      );
      if (standing.kind === "new" || other?.kind !== "locked") return undefined;
      return JSON.stringify(other.set) === JSON.stringify(standing.set)
        ? undefined
        : { kind: "lock", set: other.set };
    }),
    bounds: { size: 3, wipes: 1, restores: 0, crashes: 0 },
  },
  {
    name: "a node reports its lock before it is durable",
    rules: {
      ...realRules,
      clusterInfoAnswerOf: (formation) => {
        const order = decide(formation);
        return clusterInfoResponseOf(
          order.kind === "lock" ? lockedOn(formation, order.set) : formation,
        );
      },
    },
    bounds: { size: 2, wipes: 0, restores: 0, crashes: 1 },
  },
  {
    name: "a new data directory joins an open cluster that lists its instance",
    rules: insteadOf(({ plan, standing, responses }) => {
      const cluster = [...responses.values()].find((response) => response.kind === "established");
      const known = cluster?.kind === "established" && cluster.first[plan.self] === plan.instanceId;
      return standing.kind === "new" && known ? { kind: "lock", set: cluster.first } : undefined;
    }),
    bounds: { size: 2, wipes: 0, restores: 1, crashes: 0 },
  },
  {
    name: "a locked node opens with a peer whose data directory was replaced",
    rules: insteadOf(({ plan, standing, responses }) => {
      const allAnswer = plan.members.every(
        ({ id }) => id === plan.self || responses.get(id) !== undefined,
      );
      return standing.kind === "locked" && allAnswer
        ? { kind: "open", set: standing.set }
        : undefined;
    }),
    bounds: { size: 2, wipes: 1, restores: 0, crashes: 0 },
  },
];

describe("the model checker finds the mutant", () => {
  for (const { name, rules, bounds } of mutants) {
    test(name, () => {
      expect(() => explore({ ...bounds, late: bounds.size === 2 }, rules)).toThrow(SafetyViolation);
    });
  }
});

describe("the message for the operator", () => {
  const [n1, n2, n3] = [toNodeId("n1"), toNodeId("n2"), toNodeId("n3")];
  const members = [n1, n2, n3].map((id) => ({
    id,
    peerUrl: `http://${id}:7101`,
    apiUrl: `http://${id}:7001`,
  }));
  const plan: FormationPlan = { self: n1, instanceId: "a", clusterName: "c", members };
  const begin = beginFormation(plan, { kind: "new" });
  const locked = { kind: "locked", clusterName: "c", members } as const;
  const textOfOrder = (formation: Formation) => {
    const order = decide(formation);
    if (order.kind === "refuse") return order.message;
    return order.kind === "wait" ? waitingMessage(formation, order.blockers) : order.kind;
  };

  test("names a member with a different secret, and does not suggest removing it", () => {
    const text = waitingMessage(begin, [{ id: n3, why: "otherSecret" }]);
    expect(text).toMatch(
      /^waiting for n3: .*n3 and n1 have different peer secrets.*KEYHOLD_PEER_SECRET/,
    );
    expect(text).not.toContain("remove n3");
  });

  test("names a missing member, and how to form without it", () => {
    const formation = withResponse(begin, n2, {
      kind: "new",
      instanceId: "b",
      clusterName: "c",
      members,
    });
    expect(textOfOrder(formation)).toContain(
      "waiting for n3, because a new cluster needs all of its initial members to form. Start n3, or remove n3 from " +
        "--initial-cluster on every node and add it later with keyhold member add",
    );
    expect(
      textOfOrder(
        withResponse(formation, n3, {
          ...locked,
          instanceId: "c",
          set: { n1: "a", n2: "b", n3: "c" },
        }),
      ),
    ).toBe("lock");
    const lockedFormation = lockedOn(formation, { n1: "a", n2: "b", n3: "c" });
    expect(textOfOrder(lockedFormation)).toContain("start n3 with its original data directory");
    const replaced = withResponse(lockedFormation, n3, {
      kind: "new",
      instanceId: "d",
      clusterName: "c",
      members,
    });
    expect(textOfOrder(replaced)).toContain("n3 changed its data directory");
  });

  test("shows both configurations when two nodes disagree", () => {
    const other = withResponse(begin, n2, {
      kind: "new",
      instanceId: "b",
      clusterName: "d",
      members: members.slice(0, 2),
    });
    const message = textOfOrder(other);
    expect(message).toContain(
      'This node: "c" of n1=http://n1:7101|http://n1:7001,n2=http://n2:7101|http://n2:7001,n3=',
    );
    expect(message).toContain(
      'n2: "d" of n1=http://n1:7101|http://n1:7001,n2=http://n2:7101|http://n2:7001. Give',
    );
  });

  test.each(members)("reports a formed cluster that differs only in $id", (member) => {
    const set = { n1: "a", n2: "b", n3: "c" };
    const textFor = (address: object, first = set) => {
      const addresses = Object.fromEntries(
        members.map((one) => [one.id, one === member ? { ...one, ...address } : one]),
      );
      const cluster = {
        kind: "established",
        clusterId: clusterIdOf("c", first),
        membership: { addresses, removed: [] },
        first,
        instances: first,
        removed: [],
      };
      return textOfOrder(withResponse(lockedOn(begin, set), n2, cluster));
    };
    expect(textFor({})).toBe("open");
    expect(textFor({ peerUrl: "http://other:7101" })).toContain("addresses differ");
    expect(textFor({ apiUrl: "http://other:7001" })).toContain("addresses differ");
    expect(textFor({}, { ...set, [member.id]: "other" })).toContain(
      member.id === n1 ? "a different data directory" : "it is an old copy",
    );
  });

  test("suggests starting over only after every member has responded", () => {
    const set = { n1: "before", n2: "b", n3: "c" };
    const one = withResponse(begin, n2, { ...locked, instanceId: "b", set });
    expect(decide(one).kind).toBe("wait");
    expect(textOfOrder(withResponse(one, n3, { ...locked, instanceId: "c", set }))).toContain(
      "delete the data directories of n2, n3",
    );
  });

  test("distinguishes a replaced directory, a non-member and an old copy once the cluster has formed", () => {
    const membership = {
      voters: [],
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      addresses: {},
      removed: [],
    };
    const cluster = { kind: "established", clusterId: "x", membership, removed: [] } as const;
    const told = (
      first: Record<string, string>,
      instances = first,
      removed: readonly string[] = [],
    ) => textOfOrder(withResponse(begin, n2, { ...cluster, first, instances, removed }));
    expect(told({ n1: "before", n2: "b" })).toContain(
      "n1 is registered with a different data directory",
    );
    expect(told({ n2: "b" }, { n1: "before" })).toContain(
      "n1 is registered with a different data directory",
    );
    expect(told({ n2: "b" })).toContain("the cluster was formed without n1");
    expect(told({ n1: "a", n2: "b" })).toContain("it is an old copy");
    expect(told({ n2: "b" }, {}, ["n1"])).toContain(
      "n1 was removed from this cluster and its id cannot be reused",
    );
  });
});

test("a node id that is also a property of Object.prototype is treated like any other", () => {
  const self = toNodeId("constructor");
  const plan: FormationPlan = {
    self,
    instanceId: "a",
    clusterName: "c",
    members: ["constructor", "n2"].map((id) => ({
      id: toNodeId(id),
      peerUrl: `http://${id}:1`,
      apiUrl: `http://${id}:2`,
    })),
  };
  const membership = {
    voters: [],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses: {},
    removed: [],
  };
  const begun = {
    kind: "established" as const,
    clusterId: "x",
    membership,
    first: { n2: "b" },
    instances: { n2: "b" },
    removed: [],
  };
  expect(admissionError(begun, self, "a")).toBeUndefined();
  expect(admissionError({ ...begun, instances: { constructor: "other" } }, self, "a")).toContain(
    "a different data directory",
  );
  const told = decide(withResponse(beginFormation(plan, { kind: "new" }), toNodeId("n2"), begun));
  expect(told).toMatchObject({
    kind: "refuse",
    message: expect.stringContaining("formed without constructor"),
  });
});
