// The rules of the connection's core, one by one, without sockets or timers.
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { Health, isSilent, LinkStatus } from "../../../openapi/client/connection/health.ts";
import { sized } from "../../kit/size.ts";

class FakeLink extends LinkStatus {
  isStream = false;
  isOwed = false;
  hasWatches = false;
  hasCallers = false;
  awaitsUpgrade = true;

  constructor(endpoint: string) {
    super();
    this.endpoint = endpoint;
  }
}

const idle = { calls: 0, isWaiting: false, isHolding: false, followsJobs: false, watches: "none" };

/** Its home is the first endpoint. Effects are shown as text, such as `ping a`. */
function start(endpoints = ["a", "b", "c"], random = () => 0, preferredEndpoint?: string) {
  const retry = { delayMsMin: 50, delayMsMax: 1_000, attemptsMax: 50 };
  const options = { endpoints, retry, random, attemptTimeoutMs: 3_000, callsOver: "socket" };
  const members = { groups: { configured: endpoints, learned: [], former: [] } };
  const health = new Health({ ...options, members, preferredEndpoint });
  const time = { ms: 0 };
  const shown = (effects) =>
    effects
      .filter(({ kind }) => kind !== "announce")
      .map(({ kind, link, endpoint }) => `${kind} ${link?.endpoint ?? endpoint ?? ""}`.trim());
  const observe = (observation) => shown(health.observe(observation, time.ms));
  const dial = (endpoint: string) => {
    const link = new FakeLink(endpoint);
    health.add(link);
    return link;
  };
  return {
    ...{ health, members, time, observe, dial },
    note: (kind, endpoint, more = {}) =>
      observe({ kind, path: { endpoint, link: more.link }, ...more }),
    open(endpoint: string) {
      const link = dial(endpoint);
      observe({ kind: "greeted", link, takesCalls: true });
      observe({ kind: "heard", link });
      return link;
    },
    review(count = 1, demand = { calls: 1 }) {
      return Array.from({ length: count }, () => {
        time.ms += 1_000;
        return shown(health.review({ ...idle, ...demand }, time.ms));
      }).flat();
    },
  };
}

describe("the verdict", () => {
  test.each([
    ["busy", "slow"],
    ["rejected", "failed"],
    ["timedOut", "failed"],
    ["broken", "failed"],
  ])("after %s is %s, on a link as over HTTP, until the endpoint serves", (kind, verdict) => {
    for (const hasLink of [false, true]) {
      const { health, note, open } = start();
      const link = hasLink ? open("a") : undefined;
      note(kind, "a", { link });
      expect([health.verdictOf("a"), health.current]).toEqual([verdict, "b"]);
      note("served", "a");
      expect([health.verdictOf("a"), health.current]).toEqual(["good", "b"]);
    }
  });

  test("of a silent node that answers a ping is slow", () => {
    const { health, note, open, observe } = start();
    const link = open("a");
    note("timedOut", "a", { link });
    observe({ kind: "ponged", link });
    expect(health.verdictOf("a")).toBe("slow");
  });

  test("of a node that serves is good, however late", () => {
    const { health, note } = start();
    note("served", "a", { tookMs: 9_000 });
    expect([health.verdictOf("a"), health.current]).toEqual(["good", "a"]);
  });
});

describe("a client that has left its home", () => {
  test.each([
    { preferred: "a", isProbed: true, takesCalls: true, current: "a" },
    { preferred: "a", isProbed: false, takesCalls: true, current: "b" },
    { preferred: "a", isProbed: true, takesCalls: false, current: "b" },
    { preferred: undefined, isProbed: true, takesCalls: true, current: "b" },
  ])("follows a new link there only for a probed preference: %j", (given) => {
    const { health, note, open, dial, observe } = start(undefined, undefined, given.preferred);
    note("broken", "a");
    open("b");
    if (given.isProbed) health.probedHome(true);
    observe({ kind: "greeted", link: dial("a"), takesCalls: given.takesCalls });
    expect(health.current).toBe(given.current);
  });

  test("dials it after a probe, although earlier handshakes have failed", () => {
    const { health, note, open, dial, observe } = start(undefined, undefined, "a");
    note("broken", "a");
    observe({ kind: "closed", link: dial("a"), failure: { detail: "refused", cause: "down" } });
    open("b");
    expect([health.probedHome(false), health.mayDial("a", "forCalls", 0)]).toEqual([[], false]);
    expect(health.probedHome(true).map(({ kind }) => kind)).toEqual(["dial", "returnHome"]);
    expect(health.mayDial("a", "forCalls", 0)).toBe(true);
  });

  test("returns on a link that is still open there", () => {
    const { health, note, open, review } = start(undefined, undefined, "a");
    const link = Object.assign(open("a"), { hasWatches: true });
    note("busy", "a", { link });
    note("served", "a", { link });
    open("b");
    expect(review(11, { watches: "home" })).toEqual(["probeHome"]);
    expect(health.probedHome(true)).toEqual([{ kind: "returnHome" }]);
    expect(health.route()).toEqual({ endpoint: "a", link });
  });
});

describe("a failover", () => {
  test("leaves the calls to an endpoint that has a link", () => {
    const { health, note, open } = start();
    const link = open("c");
    note("broken", "a");
    expect(health.route()).toEqual({ endpoint: "c", link });
  });

  test("spreads clients over the remaining endpoints", () => {
    const targets = [0.1, 0.6].map((chance) => {
      const draws = [0, chance];
      const { health, note } = start(undefined, () => draws.shift());
      note("broken", "a");
      return health.current;
    });
    expect(targets).toEqual(["b", "c"]);
  });

  test("is not repeated for a late failure of the endpoint that was left", () => {
    const { health, note } = start();
    note("timedOut", "a");
    note("timedOut", "a");
    expect(health.current).toBe("b");
  });

  test("takes the endpoint that failed longest ago if none is good", () => {
    const { health, note, time } = start();
    const tried = Array.from({ length: 7 }, () => {
      const { current } = health;
      note("rejected", current);
      time.ms += 600;
      return current;
    });
    expect(tried.join("")).toBe("abcabca");
  });
});

describe("the members that a client has learned", () => {
  const groups = { configured: ["a", "b"], learned: ["m"], former: ["gone"] };

  test("are tried after the configured endpoints, and before those that have left", () => {
    const { health, members, note, time } = start(["a", "b", "gone"]);
    members.groups = groups;
    const tried = Array.from({ length: 6 }, () => {
      const { current } = health;
      note("broken", current);
      time.ms += 100;
      return current;
    });
    expect(tried).toEqual(["a", "b", "m", "gone", "a", "b"]);
  });

  test("are not tried while a configured endpoint is only busy, or has failed in an earlier outage", () => {
    const { health, members, note } = start(["a", "b", "gone"]);
    members.groups = groups;
    for (const endpoint of ["a", "b"]) note("busy", endpoint);
    expect(health.current).toBe("a");
    note("broken", "a");
    note("served", "b");
    note("broken", "b");
    expect(health.current).toBe("a");
  });

  test("are left for home once that serves again, unless it has left the cluster", () => {
    for (const former of [[], ["a"]]) {
      const { health, members, note, time } = start(["a"]);
      members.groups = { configured: former.length === 0 ? ["a"] : [], learned: ["m"], former };
      note("broken", "a");
      health.called(time.ms);
      expect(health.called(time.ms + 40_000)).toEqual(former[0] ? [] : [{ kind: "probeHome" }]);
    }
  });
});

test("an attempt gets twice the time that the last one took, from one to four usual times", () => {
  const { health, note } = start(["a"]);
  const steps = [
    ["served", 10],
    ["served", 2_000],
    ["rejected", 5],
    ["timedOut", 4_000],
    ["timedOut", 8_000],
    ["served", 10],
  ];
  const limits = steps.map(([kind, tookMs]) => {
    note(kind, "a", { tookMs });
    return health.attemptMs;
  });
  expect(limits).toEqual([3_000, 4_000, 4_000, 8_000, 12_000, 3_000]);
});

describe("a link", () => {
  test("gets no call after a timeout over HTTP, until it has answered a ping", () => {
    const { health, note, open, observe } = start(["a"]);
    const link = open("a");
    expect(note("timedOut", "a")).toEqual(["closeIdle a", "ping a"]);
    observe({ kind: "heard", link });
    expect(health.route().link).toBeUndefined();
    observe({ kind: "ponged", link });
    expect(health.route().link).toBe(link);
  });

  test("is pinged once when many calls fail at its endpoint", () => {
    const { note, open } = start();
    const [link] = [open("a"), open("b")];
    const effects = [1, 2, 3].flatMap(() => note("broken", "a", { link }));
    expect(effects).toEqual(["ping a"]);
  });

  test("that owes a response is pinged after 1 s, avoided after 3 s and closed after 15 s", () => {
    const { health, open, review } = start(["a"]);
    const link = Object.assign(open("a"), { isOwed: true });
    expect([review(1), review(1), review(1), isSilent(link)]).toEqual([[], ["ping a"], [], false]);
    expect([review(1), health.route().link]).toEqual([["closeIdle a"], undefined]);
    link.hasCallers = true;
    expect(review(11, {})).toEqual([]);
    expect(review(1, {})).toEqual(["close a"]);
  });

  test.each([
    [0, 4],
    [0.3, 5],
    [0.999, 6],
  ])("of a client that has drawn %d is silent at review %i", (chance, reviews) => {
    const { open, review } = start(["a"], () => chance);
    const link = Object.assign(open("a"), { isOwed: true });
    review(reviews - 1);
    expect(isSilent(link)).toBe(false);
    review();
    expect(isSilent(link)).toBe(true);
  });

  test("is not blamed for a pause of the client's process", () => {
    const { open, review, time } = start();
    const link = Object.assign(open("a"), { isOwed: true });
    review();
    time.ms += 30_000;
    review();
    expect(isSilent(link)).toBe(false);
  });

  test("on which a large message arrives is not silent, but gets no call meanwhile", () => {
    const { health, open, review, observe } = start(["a"]);
    const link = Object.assign(open("a"), { isOwed: true, hasWatches: true });
    for (let second = 0; second < 20; second++) {
      observe({ kind: "receiving", link });
      review();
      expect([isSilent(link), health.route().link]).toEqual([false, undefined]);
    }
    review();
    expect(health.route().link).toBe(link);
  });

  test("that responds again is returned to, unless the next endpoint has connected", () => {
    for (const isConnected of [false, true]) {
      const { health, open, review, observe } = start();
      const link = Object.assign(open("a"), { isOwed: true });
      review(4);
      if (isConnected) open("b");
      observe({ kind: "confirmed", link });
      expect(health.current).toBe(isConnected ? "b" : "a");
    }
  });

  test("whose node keeps rejecting is replaced, as are the HTTP connections, but not for overload", () => {
    const { health, note, open, time } = start(["a"]);
    const link = open("a");
    const effects = ["busy", "busy", "rejected", "rejected"].map((kind) => {
      time.ms += 3_000;
      note(kind, "a", { link });
      return [health.route().link === link, ...note(kind, "a")];
    });
    expect(effects).toEqual([[true], [true], [true], [false, "closeIdle a"]]);
  });
});

describe("a socket is opened", () => {
  test("for lasting work or ten calls, and given up after a minute without any", () => {
    expect(start().review(1, { isWaiting: true })).toEqual(["dial a"]);
    const { review } = start();
    expect([review(9), review(1)]).toEqual([[], ["dial a"]]);
    expect([review(59, {}), review(1, {})]).toEqual([[], ["rest"]]);
  });

  test("with a warning at once if the library cannot be loaded", () => {
    const { dial, observe } = start(["a"]);
    const failure = { detail: "", cause: "unloadable" };
    expect(observe({ kind: "closed", link: dial("a"), failure })).toEqual(["warn a"]);
  });

  test("with a warning if it fails twice while HTTP serves, and not in an outage", () => {
    const warnings = [["served"], ["broken"], ["served", "down"]].map(([kind, cause]) => {
      const { dial, observe, note } = start(["a"]);
      return [1, 2].map(() => {
        note(kind, "a");
        return observe({ kind: "closed", link: dial("a"), failure: { detail: "", cause } });
      });
    });
    expect(warnings).toEqual([
      [[], ["warn a"]],
      [[], []],
      [[], []],
    ]);
  });
});

test.each([
  ["down", "busy"],
  ["busy", "busy"],
  ["down", undefined],
  [undefined, "busy"],
  ["timeout", "timeout"],
  ["unrouted", "unrouted"],
])("sockets that have worked, and then fail as %s and %s, give no warning", (...causes) => {
  const { dial, open, observe, note } = start(["a"]);
  open("a");
  const effects = causes.flatMap((cause) => {
    note("served", "a");
    return observe({ kind: "closed", link: dial("a"), failure: { detail: "", cause } });
  });
  expect(effects).toEqual([]);
});

describe("while the next endpoint has no link", () => {
  test("calls stay on the link of a slow node, and renewals until one has failed there", () => {
    const { health, open, note, review } = start();
    const link = open("a");
    note("busy", "a", { link });
    expect([health.route().link, health.route(true).link]).toEqual([link, link]);
    note("busy", "a", { link, isRenewal: true });
    expect([health.route().link, health.route(true)]).toEqual([link, { endpoint: "b" }]);
    expect(review(1, { isHolding: true })).toEqual(["dial b"]);
    for (const kind of ["served", "busy"]) note(kind, "a", { link });
    expect(health.route(true).link).toBe(link);
  });

  test("renewals try only one of the links that are in doubt, and another once it answers", () => {
    const { health, open, note, observe } = start();
    const [first, second] = [open("a"), open("b")];
    for (const link of [first, second]) note("timedOut", link.endpoint, { link });
    expect(health.route(true).link).toBe(first);
    note("timedOut", "a", { link: first, isRenewal: true });
    observe({ kind: "ponged", link: first });
    expect(health.route(true)).toEqual({ endpoint: "c" });
    observe({ kind: "ponged", link: second });
    expect(health.route(true).link).toBe(second);
  });

  test("a renewal that has failed over HTTP does not try that endpoint's link", () => {
    const { health, open, note } = start();
    open("a");
    note("timedOut", "a", { isRenewal: true });
    expect(health.route(true)).toEqual({ endpoint: "b" });
  });

  test("a node that was paused ends the failover when it confirms that it is current", () => {
    const { health, open, note, dial, observe, review } = start();
    const link = open("a");
    expect([1, 2].map(() => observe({ kind: "late", link }))).toEqual([["ping a"], []]);
    review(3);
    for (const isRenewal of [false, true]) note("timedOut", "a", { link, isRenewal });
    dial("b");
    expect(observe({ kind: "confirmed", link })).toEqual(["close b"]);
    expect([health.route(), health.verdictOf("a")]).toEqual([{ endpoint: "a", link }, "good"]);
  });

  test.each([
    ["confirms nothing, as that of a cut-off node", "ponged", { silentReviews: 3 }],
    [
      "is from a node that has answered pings, but not the calls",
      "confirmed",
      { silentReviews: 2 },
    ],
    ["is from a retired link", "confirmed", { silentReviews: 3, isRetired: true }],
  ])("the failover continues after a pong that %s", (_, kind, state) => {
    const { health, open, note, dial, observe } = start();
    const link = Object.assign(open("a"), state);
    for (const _ of [1, 2]) note("timedOut", "a", { link });
    dial("b");
    expect([observe({ kind, link }), health.current]).toEqual([[], "b"]);
  });

  test("a review starts a second handshake only when the first is overdue", () => {
    const { open, note, dial, observe, review } = start();
    note("busy", "a", { link: open("a") });
    const link = dial("c");
    expect(review(1, { isHolding: true })).toEqual([]);
    observe({ kind: "stalled", link, failure: { detail: "" } });
    expect(review(1, { isHolding: true })).toEqual(["dial b"]);
  });

  test("calls wait for one after a timeout, until its handshake is overdue or a pong arrives", () => {
    const { health, open, note, dial, observe } = start();
    const link = open("a");
    note("timedOut", "a", { link });
    expect(health.suspended()).toEqual({ link, needsDial: true });
    observe({ kind: "stalled", link: dial("b"), failure: { detail: "" } });
    expect(health.suspended()).toBeUndefined();
    observe({ kind: "ponged", link });
    expect(health.route().link).toBe(link);
  });
});

test.each(["stalled", "closed", "greeted", "rest"])(
  "after a break, calls wait for one handshake, until %s",
  (kind) => {
    const { health, open, dial, observe, review } = start();
    const [broken, failure] = [open("a"), { detail: "reset" }];
    observe({ kind: "closed", link: broken, failure });
    const link = dial("b");
    expect(health.suspended()).toEqual({ link: broken, needsDial: true });
    expect(health.route(true)).toEqual({ endpoint: "b" });

    if (kind === "rest") review(60, {});
    else observe({ kind, link, failure, takesCalls: true });
    observe({ kind: "closed", link });
    expect(health.suspended()).toBeUndefined();
  },
);

test("a client with one endpoint opens a second link only if a pong is overdue, and no third", () => {
  const { health, open, note, review } = start(["a"]);
  note("timedOut", "a", { link: open("a") });
  expect(health.suspended().needsDial).toBe(false);
  review(2);
  expect(health.suspended().needsDial).toBe(true);
  note("timedOut", "a", { link: open("a") });
  expect(health.suspended().needsDial).toBe(false);
});

/** The invariants that the comment of `LinkStatus` states. Returns those that are violated. */
function violatedBy(link: LinkStatus, { links }): string[] {
  const isDialling = link.state === "connecting" || link.state === "stalled";
  const invariants = {
    "a link in doubt owes a pong": !link.isInDoubt || link.owesPong,
    "only a link that takes calls owes a pong": !link.owesPong || link.takesCalls,
    "a handshake has no calls and no age": !isDialling || (!link.takesCalls && link.reviews === 0),
    "a silent link is quiet": link.silentReviews <= link.quietReviews,
    "a link is listed until it closes": links.includes(link) === (link.state !== "closed"),
  };
  return Object.keys(invariants).filter((name) => !invariants[name]);
}

test("after any history, links keep their invariants, and calls take only one that has answered since a timeout", async () => {
  const evidence = ["served", "busy", "rejected", "timedOut", "broken"];
  const ofHandshakes = ["greeted", "stalled", "closed"];
  const pongs = ["ponged", "confirmed"];
  const ofOpenLinks = [...pongs, "late", "heard", "receiving", "expired", "closed"];
  const kinds = ["dial", "open", "review", "review", ...evidence, ...ofHandshakes, ...ofOpenLinks];
  const step = fc.tuple(fc.constantFrom(...kinds), fc.constantFrom("a", "b", "c"), fc.nat(5));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 100 }), (steps) => {
      const { health, dial, open, review, note, observe } = start();
      const [all, doubted] = [[], new Set()];
      for (const [kind, endpoint, index] of steps) {
        const link = health.links[index % health.links.length];
        if (kind === "dial") all.push(dial(endpoint));
        else if (kind === "open") all.push(Object.assign(open(endpoint), { isOwed: index < 2 }));
        else if (kind === "review") review(index);
        else if (evidence.includes(kind))
          note(kind, endpoint, {
            link: index < 4 ? health.readyLink(endpoint) : undefined,
            isRenewal: index % 2 === 1,
          });
        else if (link && (link.state === "open" ? ofOpenLinks : ofHandshakes).includes(kind))
          observe({ kind, link, failure: { detail: "" }, takesCalls: index > 1 });
        expect(all.flatMap((one) => violatedBy(one, health))).toEqual([]);

        if (pongs.includes(kind)) doubted.delete(link);
        for (const other of kind === "timedOut" ? health.links : [])
          if (other.endpoint === endpoint && other.state === "open") doubted.add(other);

        const chosen = health.route().link;
        if (chosen === undefined) continue;
        expect([chosen.state, isSilent(chosen), doubted.has(chosen)]).toEqual([
          "open",
          false,
          false,
        ]);
      }
    }),
    { numRuns: sized(100, 1_000) },
  );
});

test.each(["breaks", "goes silent"])("a link that %s ends the unused links", (way) => {
  const { open, review, observe } = start();
  const [used, _unused, watched] = ["a", "b", "c"].map(open);
  watched.hasWatches = true;
  expect(review()).toEqual([]);
  used.isOwed = true;
  const effects =
    way === "breaks"
      ? observe({ kind: "closed", link: used, failure: { detail: "reset" } })
      : review(4);
  expect(effects.filter((effect) => effect.startsWith("close "))).toEqual(["close b"]);
});

test("after a timeout, an unused link to another node gets no call until it answers a ping", () => {
  const { health, open, review, note, observe } = start();
  const [used, unused] = ["a", "b"].map(open);
  review();
  expect(note("timedOut", "a", { link: used })).toContain("ping b");
  expect(health.route()).toEqual({ endpoint: "b", link: undefined });
  observe({ kind: "ponged", link: unused });
  expect(health.route().link).toBe(unused);
});

test.each([
  ["that calls wait for fails its endpoint", true, "b", false, "failed"],
  ["that no call waits for does not", false, "b", false, "good"],
  ["with an endpoint that the calls have left does not", true, "c", false, "good"],
  ["of an event stream does not", true, "b", true, "good"],
])("an overdue handshake %s", (_, hadLink, endpoint, isStream, verdict) => {
  const { health, open, dial, observe, note } = start();
  const failure = { detail: "none" };
  if (hadLink) observe({ kind: "closed", link: open("a"), failure });
  else note("broken", "a");
  const link = Object.assign(dial(endpoint), { isStream });
  expect(observe({ kind: "stalled", link, failure })).toEqual([]);
  expect(health.verdictOf(endpoint)).toBe(verdict);
});

test("calls that have waited for an overdue handshake wait again after the next break", () => {
  const { health, open, dial, observe } = start();
  const failure = { detail: "none" };
  observe({ kind: "closed", link: open("a"), failure });
  observe({ kind: "stalled", link: dial("b"), failure });
  const link = open("c");
  observe({ kind: "closed", link, failure });
  expect(health.suspended()).toEqual({ link, needsDial: true });
});
