// Membership changes and leadership transfers. A single leader covers real changes, and injected
// results cover the other outcomes.
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { at } from "../../../../src/core/base/assert.ts";
import {
  type LeadershipTransferResult,
  type MembershipResult,
  toNodeId,
} from "../../../../src/core/service/service.ts";
import {
  type Answer,
  type Method,
  send,
  startApi,
  type TestApi,
} from "../../../kit/api/harness.ts";
import { until } from "../../../kit/until.ts";
import { startRawServer } from "../../../src/node/transport/raw-server.ts";

const address = { peerUrl: "http://127.0.0.1:9", apiUrl: "http://127.0.0.1:19" };
const learner = (id: string, port = 9) => ({
  id,
  peerUrl: `http://127.0.0.1:${port}`,
  apiUrl: `http://127.0.0.1:${port + 10}`,
});

type Sample = { readonly method: Method; readonly path: string; readonly body?: object };
const add: Sample = { method: "POST", path: "/v1/cluster/members", body: learner("n8", 800) };
const promote: Sample = { method: "POST", path: "/v1/cluster/members/held/promote" };
const remove: Sample = { method: "DELETE", path: "/v1/cluster/members/held" };
const replace: Sample = {
  method: "POST",
  path: "/v1/cluster/members/n1/replace",
  body: { by: "held" },
};
const transfer: Sample = { method: "POST", path: "/v1/cluster/transfer", body: {} };
const update: Sample = {
  method: "PATCH",
  path: "/v1/cluster/members/held",
  body: { peerUrl: "https://127.0.0.1:9" },
};
const changes = [add, update, promote, remove, replace];
const all = [...changes, transfer];

/** A leader waits for a lagging learner for up to half of the timeout. These never catch up. */
function withoutLearnerWait({ service }: TestApi): Disposable {
  const { changeMembership } = service;
  return vi.spyOn(service, "changeMembership").mockImplementation((change, options) => {
    const promotes = change.kind === "promote" || change.kind === "replace";
    return changeMembership(change, promotes ? { ...options, timeoutMs: 1 } : options);
  });
}

export function describeMembers(api: () => TestApi): void {
  const ask = ({ method, path, body }: Sample, on = api()): Promise<Answer> =>
    send(on, method, path, body === undefined ? {} : { body });
  const membersOf = (answer: Answer) =>
    (answer.body["members"] as { id: string; kind: string }[]).map(
      ({ id, kind }) => `${id} ${kind}`,
    );
  afterEach(() => api().service.show({}));

  describe("a learner", () => {
    test("is added once, cannot be promoted while it lags, and its id cannot be reused after removal", async () => {
      const removedIds = async () =>
        (await send(api(), "GET", "/v1/cluster")).body["removed"] as string[];
      const removedBefore = await removedIds();
      const added = await ask({ ...add, body: learner("n4") });
      expect([added.status, added.body["changed"], membersOf(added)]).toEqual([
        201,
        true,
        ["n1 voter", "n4 learner"],
      ]);
      const again = await ask({ ...add, body: learner("n4") });
      expect([again.status, again.body["changed"]]).toEqual([200, false]);
      const shown = await send(api(), "GET", "/v1/cluster");
      const member = at(shown.body["members"] as Record<string, unknown>[], 1);
      expect(member).toMatchObject({
        id: "n4",
        kind: "learner",
        ...address,
        matchIndex: 0,
        version: null,
      });
      expect(member["lagEntries"]).toBe(shown.body["lastIndex"]);

      using _ = withoutLearnerWait(api());
      const behind = await ask({ method: "POST", path: "/v1/cluster/members/n4/promote" });
      expect([behind.status, behind.body["code"]]).toEqual([409, "not_caught_up"]);
      expect(behind.body["lagEntries"]).toBeGreaterThan(0);
      expect(behind.body["detail"]).toContain(
        `n4 is ${String(behind.body["lagEntries"])} entries behind`,
      );
      const replaced = await ask({ ...replace, body: { by: "n4" } });
      expect(replaced.body["code"]).toBe("not_caught_up");

      const removed = await ask({ method: "DELETE", path: "/v1/cluster/members/n4" });
      expect([removed.status, removed.body["changed"], membersOf(removed)]).toEqual([
        200,
        true,
        ["n1 voter"],
      ]);
      const once = await ask({ method: "DELETE", path: "/v1/cluster/members/n4" });
      expect([once.status, once.body["changed"]]).toEqual([200, false]);
      const reused = await ask({ ...add, body: learner("n4") });
      expect([reused.status, reused.body["code"]]).toEqual([409, "id_reused"]);
      expect((await removedIds()).sort()).toEqual([...removedBefore, "n4"].sort());
    });

    test("gets a new URL once, and keeps the other", async () => {
      await ask({ ...add, body: learner("moving") });
      const patch = (id: string, body: object) =>
        ask({ method: "PATCH", path: `/v1/cluster/members/${id}`, body });
      const apiUrl = "https://127.0.0.1:19";
      const updated = await patch("moving", { apiUrl });
      expect([updated.status, updated.body["changed"]]).toEqual([200, true]);
      expect(updated.body["members"]).toContainEqual(
        expect.objectContaining({ id: "moving", ...address, apiUrl }),
      );
      expect((await patch("moving", { apiUrl })).body["changed"]).toBe(false);
      expect((await patch("n1", { apiUrl })).body["code"]).toBe("already_member");
      expect((await patch("absent", { apiUrl })).body["code"]).toBe("not_member");
      for (const body of [
        {},
        { peerUrl: "10.0.0.1:7101" },
        { peerUrl: "http://n4:99999" },
        { id: "n5" },
      ])
        expect((await patch("moving", body)).body["code"], JSON.stringify(body)).toBe(
          "invalid_request",
        );
      await ask({ method: "DELETE", path: "/v1/cluster/members/moving" });
    });

    test("is rejected at the limit of fifteen members, until one is removed", async () => {
      const crowd = Array.from({ length: 14 }, (_, i) => `crowd-${i}`);
      const crowded = (id: string) => learner(id, 2000 + Number(id.slice(6)) * 100);
      for (const id of crowd) expect((await ask({ ...add, body: crowded(id) })).status).toBe(201);
      expect((await ask({ ...add, body: crowded("crowd-14") })).body).toMatchObject({
        code: "too_many_members",
        status: 409,
        max: 15,
      });
      for (const id of crowd) await ask({ method: "DELETE", path: `/v1/cluster/members/${id}` });
      expect((await ask({ ...add, body: crowded("crowd-14") })).status).toBe(201);
      await ask({ method: "DELETE", path: "/v1/cluster/members/crowd-14" });
    });

    test("cannot reuse a member's id or address", async () => {
      expect((await ask({ ...add, body: learner("n1") })).body).toMatchObject({
        code: "already_member",
        status: 409,
      });
      const stolen = { id: "n5", peerUrl: "http://n1.test:7101", apiUrl: "http://n5.test:7001" };
      const answer = await ask({ ...add, body: stolen });
      expect(answer.body).toMatchObject({
        code: "already_member",
        detail: expect.stringContaining("n1"),
      });
    });

    test("needs a valid id and valid addresses", async () => {
      for (const body of [
        { ...learner("N4") },
        { ...learner("n4"), peerUrl: "n4:7101" },
        { ...learner("n4"), peerUrl: "ftp://n4:7101" },
        { ...learner("n4"), apiUrl: "http://n4:7001/path" },
        { ...learner("n4"), peerUrl: "http://\u0142:7101" },
        { ...learner("n4"), peerUrl: "http://n\u00e4:7101" },
        { ...learner("n4"), peerUrl: "http://n4:70000" },
        { ...learner("n4"), peerUrl: "http://300.1.1.1:7101" },
        { ...learner("n4"), apiUrl: "http://[::1:7001" },
        { id: "n4", peerUrl: "http://n4:7101" },
      ]) {
        expect((await ask({ ...add, body })).body["code"]).toBe("invalid_request");
      }
      expect((await ask({ method: "DELETE", path: "/v1/cluster/members/N4" })).body["code"]).toBe(
        "invalid_request",
      );
    });
  });

  describe("the only voter", () => {
    test("cannot be removed, is already promoted, and can transfer leadership only to itself", async () => {
      expect((await ask({ method: "DELETE", path: "/v1/cluster/members/n1" })).body).toMatchObject({
        code: "last_voter",
        status: 409,
      });
      expect(
        (await ask({ method: "POST", path: "/v1/cluster/members/n1/promote" })).body["changed"],
      ).toBe(false);
      expect((await ask(transfer)).body).toMatchObject({ code: "no_transfer_target", status: 409 });
      expect((await ask({ ...transfer, body: { to: "n1" } })).body["leaderId"]).toBe("n1");
    });
  });

  test("a non-member cannot be promoted, removed, replaced or used as a replacement", async () => {
    for (const [method, path] of [
      ["POST", "/v1/cluster/members/n77/promote"],
      ["DELETE", "/v1/cluster/members/n77"],
    ] as const) {
      expect((await send(api(), method, path)).body).toMatchObject({
        code: "not_member",
        status: 404,
      });
    }
    const nobody = await ask({
      method: "POST",
      path: "/v1/cluster/members/n77/replace",
      body: { by: "n1" },
    });
    expect(nobody.body).toMatchObject({ code: "not_member", status: 404 });
    expect((await ask({ ...replace, body: { by: "n77" } })).body).toMatchObject({
      code: "not_learner",
      status: 409,
    });
  });

  describe("an injected outcome", () => {
    const held = {
      id: toNodeId("held"),
      address,
      kind: "learner" as const,
      matchIndex: null,
      lagEntries: null,
      version: null,
    };
    const ends: readonly (readonly [
      end: MembershipResult,
      status: number,
      code: string,
      samples: readonly Sample[],
    ])[] = [
      [
        { kind: "refused", refusal: { kind: "changeInProgress" } },
        409,
        "change_in_progress",
        changes,
      ],
      [
        { kind: "refused", refusal: { kind: "leadershipTransfer" } },
        409,
        "transfer_in_progress",
        changes,
      ],
      [
        { kind: "refused", refusal: { kind: "notLeader", leaderId: null } },
        503,
        "no_leader",
        changes,
      ],
      [
        { kind: "refused", refusal: { kind: "alreadyMember", as: "voter", address } },
        409,
        "already_member",
        [add, replace],
      ],
      [
        { kind: "refused", refusal: { kind: "instanceUnknown" } },
        409,
        "instance_unknown",
        [promote, replace],
      ],
      [
        { kind: "refused", refusal: { kind: "lastHealthyVoter", voters: ["n3"] } },
        409,
        "last_voter",
        [remove, replace],
      ],
      [
        { kind: "refused", refusal: { kind: "tooManyIds", max: 8192 } },
        409,
        "membership_limit",
        [add],
      ],
      [
        { kind: "refused", refusal: { kind: "impossible", why: "it is none" } },
        400,
        "invalid_request",
        [add],
      ],
      [
        {
          kind: "refused",
          refusal: { kind: "noLiveMajority", voters: [held.id], unreachable: [held.id] },
        },
        409,
        "no_live_majority",
        [promote, remove, replace],
      ],
      [
        {
          kind: "refused",
          refusal: { kind: "memberUnreachable", peerUrl: address.peerUrl, why: "refused" },
        },
        409,
        "member_unreachable",
        [update],
      ],
      [{ kind: "lost" }, 503, "no_leader", changes],
      [{ kind: "shuttingDown" }, 503, "shutting_down", changes],
      [{ kind: "outcomeUnknown" }, 504, "outcome_unknown", changes],
    ];
    for (const [end, status, code, samples] of ends) {
      test(`${end.kind === "refused" ? end.refusal.kind : end.kind} of a change is ${status} ${code}`, async () => {
        api().service.show({ members: [...api().service.status().members, held] });
        for (const sample of samples) {
          api().service.endNextChange(end);
          const answer = await ask(sample);
          expect([answer.status, answer.body["code"]], sample.path).toEqual([status, code]);
          const retries =
            status === 503 || code.endsWith("_in_progress") || code === "instance_unknown";
          expect(answer.headers["retry-after"], sample.path).toBe(retries ? "1" : undefined);
        }
      });
    }

    test("a committed change returns the members", async () => {
      const { members } = api().service.status();
      api().service.show({ members: [...members, held] });
      const membership = {
        voters: [],
        votersOutgoing: [],
        learners: [],
        learnersNext: [],
        addresses: {},
        removed: [],
      };
      for (const sample of [promote, replace]) {
        api().service.endNextChange({ kind: "made", membership });
        expect((await ask(sample)).body["changed"]).toBe(true);
      }
    });

    test("a change that is already in effect returns the members once the leader confirms it", async () => {
      const { members } = api().service.status();
      api().service.show({ members: [...members, held], removed: [toNodeId("gone")] });
      const again: Sample = { ...add, body: { id: "held", ...address } };
      const gone: Sample = { method: "DELETE", path: "/v1/cluster/members/gone" };
      const replaced: Sample = {
        method: "POST",
        path: "/v1/cluster/members/gone/replace",
        body: { by: "n1" },
      };
      for (const sample of [again, promote, gone, replaced]) {
        api().service.endNextChange({ kind: "unchanged" });
        const answer = await ask(sample);
        expect([answer.status, answer.body["changed"]], sample.path).toEqual([200, false]);
        api().service.endNextChange({ kind: "outcomeUnknown" });
        expect((await ask(sample)).body["code"], sample.path).toBe("outcome_unknown");
      }
    });

    const transferEnds: readonly (readonly [
      end: LeadershipTransferResult,
      status: number,
      code: string,
    ])[] = [
      [{ kind: "notLeader", leaderId: null }, 503, "no_leader"],
      [{ kind: "inProgress" }, 409, "transfer_in_progress"],
      [{ kind: "timedOut" }, 409, "transfer_timed_out"],
      [{ kind: "outcomeUnknown" }, 504, "outcome_unknown"],
      [{ kind: "shuttingDown" }, 503, "shutting_down"],
    ];
    for (const [end, status, code] of transferEnds) {
      test(`${end.kind} of a transfer is ${status} ${code}`, async () => {
        api().service.endNextTransfer(end);
        const answer = await ask({ ...transfer, body: { to: "n2" } });
        expect([answer.status, answer.body["code"]]).toEqual([status, code]);
      });
    }
  });

  describe("a follower", () => {
    const leaderAt = (apiUrl: string) => ({
      role: "follower" as const,
      leaderId: toNodeId("n2"),
      members: [
        {
          id: toNodeId("n2"),
          address: { peerUrl: "", apiUrl },
          kind: "voter" as const,
          matchIndex: null,
          lagEntries: null,
          version: 1,
        },
      ],
    });

    test("forwards to the leader and relays its response", async () => {
      const leader = await startApi();
      using _ = withoutLearnerWait(leader);
      // A leader makes no change before it has committed an entry of its own term.
      await until(() => leader.service.status().commitIndex > 0);
      try {
        api().service.show(leaderAt(leader.url));
        const added = await ask({ ...add, body: learner("n6") });
        expect([added.status, membersOf(added)]).toEqual([201, ["n1 voter", "n6 learner"]]);
        expect(added.headers["keyhold-served-by"]).toBe("n1");
        expect((await send(leader, "GET", "/v1/cluster")).body["members"]).toHaveLength(2);
        expect(
          (await ask({ method: "POST", path: "/v1/cluster/members/n6/promote" })).body["code"],
        ).toBe("not_caught_up");
        expect((await ask({ method: "DELETE", path: "/v1/cluster/members/n6" })).status).toBe(200);
        leader.service.endNextTransfer({ kind: "inProgress" });
        const refused = await ask(transfer);
        expect([refused.body["code"], refused.headers["retry-after"]]).toEqual([
          "transfer_in_progress",
          "1",
        ]);
      } finally {
        await leader.stop();
      }
    });

    test("does not forward a request a second time", async () => {
      const other = await startApi();
      try {
        api().service.show(leaderAt(other.url));
        other.service.show(leaderAt(api().url));
        for (const sample of all) {
          const answer = await ask(sample);
          expect([answer.status, answer.body["code"]], sample.path).toEqual([508, "forward_loop"]);
          expect(answer.headers["retry-after"]).toBe("1");
        }
      } finally {
        await other.stop();
      }
    });

    test("reports that nothing was changed if the leader is unknown or unreachable", async () => {
      api().service.show({ role: "follower", leaderId: null });
      for (const sample of all) {
        const answer = await ask(sample);
        expect([answer.status, answer.body["code"]], sample.path).toEqual([503, "no_leader"]);
      }
      api().service.show(leaderAt("http://127.0.0.1:9"));
      expect((await ask(transfer)).body["code"]).toBe("no_leader");
      const gone = await startApi();
      await gone.stop();
      api().service.show(leaderAt(gone.url));
      const answer = await ask(transfer);
      expect([answer.status, answer.body["code"]]).toEqual([503, "no_leader"]);
    });

    test("aborts an endless response from the leader's address, whether interim or final", async () => {
      // Longer than the test's timeout, so the request timeout cannot be what ends the call.
      const asking = await startApi({ limits: { requestTimeoutMs: 600_000 } });
      onTestFinished(() => asking.stop());
      for (const { head, unit } of [
        { head: "", unit: "HTTP/1.1 103 E\r\n\r\n".repeat(3600) },
        { head: "HTTP/1.1 200 OK\r\n\r\n", unit: "x".repeat(64 * 1024) },
        { head: "HTTP/1.1 307 T\r\nContent-Length: 0\r\nLocation: /v1/cluster\r\n\r\n", unit: "" },
      ]) {
        const stranger = await startRawServer(head, unit);
        asking.service.show(leaderAt(stranger.url));
        const answer = await ask(transfer, asking);
        expect([answer.status, answer.body["code"]]).toEqual([504, "outcome_unknown"]);
        expect(stranger.calls()).toBe(1);
        stranger.close();
      }
    });

    test("reports an unknown outcome if the leader does not respond in time", async () => {
      const leader = await startApi();
      const asking = await startApi({ limits: { requestTimeoutMs: 1000 } });
      try {
        asking.service.show(leaderAt(leader.url));
        leader.service.changeMembership = () => new Promise(() => undefined);
        leader.service.transferLeadership = () => new Promise(() => undefined);
        for (const answer of await Promise.all([ask(add, asking), ask(transfer, asking)])) {
          expect([answer.status, answer.body["code"]]).toEqual([504, "outcome_unknown"]);
        }
      } finally {
        await asking.stop();
        await leader.stop();
      }
    });
  });

  test("an unexpected error is 500 and an unknown parameter is 400 for every operation", async () => {
    for (const sample of all) {
      api().service.failNext(new Error("secret detail"));
      expect((await ask(sample)).body["code"], sample.path).toBe("internal");
      expect(
        (await ask({ ...sample, path: `${sample.path}?colour=red` })).body["code"],
        sample.path,
      ).toBe("invalid_request");
      if (sample.body === undefined) continue;
      const large = {
        headers: { "content-type": "application/json" },
        body: Buffer.alloc(2 * 1024 * 1024, 32),
      };
      expect((await send(api(), sample.method, sample.path, large)).body["code"], sample.path).toBe(
        "too_large",
      );
      const form = {
        headers: { "content-type": "application/x-www-form-urlencoded" },
        body: "a=1",
      };
      expect((await send(api(), sample.method, sample.path, form)).body["code"], sample.path).toBe(
        "unsupported_media_type",
      );
    }
  });
}
