import { describe, expect, test } from "vitest";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { proposalOf } from "./access/world.ts";
import { certified, MachineFixture, make } from "./machine-fixture.ts";

/** `5:100 50` is 5% for 100 ms, and then 50% without an end. */
function stepsOf(text: string) {
  return text.split(" ").map((step) => {
    const [percent, forMs = null] = step.split(":").map(Number);
    return { percent, forMs };
  });
}

function jsonPut(value: string) {
  return { ...make.put("k", value), contentType: "application/json" };
}

/** `k` has the value 1. `ann` and `bob` each have a role of their own name. */
class Store extends MachineFixture {
  constructor(clusterVersion?: number) {
    super(undefined, clusterVersion);
    this.do(jsonPut("1"));
    for (const name of ["ann", "bob"]) {
      this.allow(name, "read", "write", "delete");
      this.do({ kind: "principalPut", name, roles: [name] });
    }
  }

  allow(name: string, ...verbs): void {
    this.do({ kind: "rolePut", name, grants: [{ kind: "config", verbs, prefix: "" }] });
  }

  /** Runs a command as a principal, and returns its result or its error. */
  as(name: string, body) {
    this.caller = certified(name);
    const outcome = this.run(body);
    this.caller = null;
    return outcome.ok ? outcome.value : outcome.error;
  }

  start(steps: string, more = {}) {
    return this.as("ann", make.rollout("k", "2", { steps: stepsOf(steps), ...more }));
  }

  /** `ann` proposes a rollout of 2, and `bob` approves it. */
  startApproved(steps: string) {
    const { revision } = this.as("ann", proposal("2", steps));
    const changes = [{ key: "k", value: jsonPut("2").value }];
    const decision = { state: "approved", revision, size: 1, reason: null, changes };
    return this.as("bob", { kind: "reviewDecide", ...decision });
  }

  get current() {
    return this.tables.get("config", "k");
  }

  /** The steps with the current one in brackets, or the value if there is no rollout. */
  get shown(): string {
    const { rollout, value } = this.current;
    if (rollout === undefined) return new TextDecoder().decode(value);
    return rollout.steps
      .map(({ percent, forMs }) => (forMs === null ? `${percent}` : `${percent}:${forMs}`))
      .map((text, step) => (step === rollout.step ? `[${text}]` : text))
      .join(" ");
  }

  shownAfter(ms: number): string {
    this.advance(ms).tick();
    return this.shown;
  }
}

function proposal(value: string, steps: string) {
  const { plan } = make.rollout("k", "", { steps: stepsOf(steps) });
  return { ...proposalOf([jsonPut(value)]), rollout: plan };
}

describe("a raise", () => {
  test.each([
    ["5:100 20:300 50", null, "5:100 [20:300] 50"],
    ["5:100 20:300 50", 10, "5:100 [10:100] 20:300 50"],
    ["5:100 20:300 50", 30, "5:100 [30:300] 50"],
    ["5:100 20:300 50", 50, "5:100 [50]"],
    ["5:100 20:300 50", 100, "5:100 [100]"],
    ["5:100 20:300", 80, "5:100 [80:300]"],
    ["5:100 5:200 20:300 20", null, "5:100 [20:300] 20"],
    ["0", 1, "0 [1]"],
  ])("of %s to %s gives %s", (steps, percent, expected) => {
    const store = new Store();
    store.start(steps);
    expect(store.run(make.raiseRollout("k", percent)).ok).toBe(true);
    expect(store.shown).toBe(expected);
  });

  test("starts the step's time anew, and the schedule goes on to the promotion", () => {
    const store = new Store();
    store.start("5:100 20:300");
    store.advance(90).do(make.raiseRollout("k", 10));
    expect([99, 1, 299, 1].map((ms) => store.shownAfter(ms))).toEqual([
      "5:100 [10:100] 20:300",
      "5:100 10:100 [20:300]",
      "5:100 10:100 [20:300]",
      "2",
    ]);
  });

  test("that is not above the current percentage writes nothing", () => {
    const store = new Store();
    store.start("20:100 20");
    const { revision } = store;
    for (const wanted of [null, 20, 0])
      expect(store.as("ann", make.raiseRollout("k", wanted))).toEqual({
        kind: "rolloutNotRaised",
        percent: 20,
        wanted,
      });
    expect(store.revision).toBe(revision);
  });

  test("keeps the labels, the comment and the health key, which still aborts the rollout", () => {
    const store = new Store();
    store.do(make.put("health", "true"));
    const kept = { labels: [["ring", "0"]], healthKey: "health" };
    store.as("ann", { ...make.rollout("k", "2", kept), comment: "why" });
    store.as("bob", make.raiseRollout("k", 50));
    expect(store.current).toMatchObject({ author: "bob", comment: "why", rollout: kept });
    store.do(make.put("health", "false"));
    expect(store.as("bob", make.raiseRollout("k", 60))).toEqual({ kind: "rolloutNotFound" });
    expect(store.shown).toBe("1");
  });

  test.each([
    ["ann", "2"],
    ["bob", "1"],
  ])("by bob of ann's rollout ends, if %s loses access, with the value %s", (loser, value) => {
    const store = new Store();
    store.start("5:100 20:100");
    store.as("bob", make.raiseRollout("k"));
    store.allow(loser, "read");
    expect(store.shownAfter(100)).toBe(value);
  });

  test("that adds a step needs quota", () => {
    const store = new Store();
    store.start("5:100 20");
    store.setMeta({ quotaBytes: readMeta(store.tables).usedBytes >> 1 });
    expect(store.as("ann", make.raiseRollout("k", 10)).kind).toBe("quotaExceeded");
    expect(store.as("ann", make.raiseRollout("k"))).toMatchObject({ percent: 20 });
  });
});

describe("on a key that needs approval", () => {
  function approved(steps: string): Store {
    const store = new Store();
    store.do(make.put("_policies/k", '{"approvalRequired":true}'));
    store.startApproved(steps);
    return store;
  }

  test.each(["5:100 20", "5"])("no one alone raises the approved rollout %s", (steps) => {
    const store = approved(steps);
    for (const name of ["ann", "bob"]) {
      expect(store.as(name, make.raiseRollout("k", 20)).kind).toBe("approvalRequired");
      const overriding = { ...make.raiseRollout("k", 20), override: "INC-1" };
      expect(store.as(name, overriding)).toMatchObject({ verb: "override" });
    }
  });

  test("an override raises it, replaces the approval and covers the later steps only", () => {
    const store = approved("5:100 20:100 50:100");
    store.allow("ann", "write", "override");
    store.as("ann", { ...make.raiseRollout("k"), override: "INC-1" });
    expect(store.current.metadata).toEqual({ override: { reason: "INC-1" } });
    expect(store.as("ann", make.raiseRollout("k")).kind).toBe("approvalRequired");
    expect(store.shownAfter(100)).toBe("5:100 20:100 [50:100]");
    store.allow("ann", "write");
    expect(store.shownAfter(100)).toBe("1");
  });

  test("an approved request for the same value and the remaining steps raises it", () => {
    const store = approved("5:100 20:100 50");
    store.startApproved("20:100 50");
    expect([store.shown, store.shownAfter(100)]).toEqual(["[20:100] 50", "20:100 [50]"]);
  });
});

describe("a new rollout", () => {
  test.each([
    ['{ "a": [1, 2] }\n', "application/json", '{"a":[1,2]}', false],
    ["1", "application/vnd.example+json; charset=utf-8", "1", false],
    ['"a b"', "application/json", '"ab"', true],
    ['"a\\" b"', "application/json", '"a\\"b"', true],
    ['["\\\\", 1]', "application/json", '["\\\\",1]', false],
    ["1", "application/json", "10", true],
    ["1", "text/plain", "1", true],
  ])("over %j (%s) with %j is accepted: %s", (old, contentType, value, isAccepted) => {
    const store = new Store();
    store.do({ ...make.put("k", old), contentType });
    for (const body of [proposal(value, "10"), make.rollout("k", value)])
      expect(store.as("ann", body).kind).toBe(isAccepted ? undefined : "rolloutChangesNothing");
  });

  test("does not tell a caller that may not read the key that it has guessed the value", () => {
    const store = new Store();
    store.allow("ann", "write");
    for (const body of [proposal("1", "10"), make.rollout("k", "1")])
      expect(store.as("ann", body).kind).toBeUndefined();
  });

  test("may repeat a percentage, but not lower it", () => {
    const store = new Store();
    const refusal = { kind: "rolloutFalls", step: 2 };
    expect(store.start("5:100 50:100 49")).toEqual(refusal);
    expect(store.as("ann", proposal("2", "5:100 50:100 49"))).toEqual(refusal);
    expect(store.start("5:100 5").kind).toBeUndefined();
  });

  test("in a log of cluster version 14 is still accepted", () => {
    const store = new Store(14);
    expect(store.as("ann", make.rollout("k", "1")).kind).toBeUndefined();
    store.startApproved("50:100 10");
    expect(store.shown).toBe("[50:100] 10");
  });
});
