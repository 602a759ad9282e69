// Sends every operation and Socket.IO message without a token, with an invalid one, with one
// permission missing, and with exactly the required ones. The required permissions come from
// `x-permission`, so the spec cannot drift from the checks.

import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { createContract, type OperationId } from "../../../api/contract/contract.ts";
import { document } from "../../../openapi/generated/document.ts";
import type { Grant } from "../../../src/core/service/service.ts";
import { parseGrant } from "../../../src/tools/shared/access/permission-syntax.ts";
import { type GuardedApi, sendAs, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { voidTokens } from "../../kit/api/invalid-tokens.ts";
import { samples } from "../../kit/api/samples.ts";
import {
  type SocketSample,
  sendAfterHandshake,
  socketSamples,
} from "../../kit/api/socket-samples.ts";
import { WatchClient } from "../../kit/api/watch-client.ts";

const contract = createContract(document);
const kinds = ["config", "lock", "lease", "cluster", "identity", "audit"] as const;
const verbs = ["read", "write", "delete", "acquire", "break", "manage", "override"] as const;

/** The grants that `x-permission` requires. */
function grantsIn(permission: string): readonly Grant[] {
  if (permission === "authenticated") return [];
  return permission.split(" ").map((text) => {
    const grant = parseGrant(text);
    if (!grant.ok) throw new Error(grant.error);
    return { ...grant.value, prefix: "" };
  });
}

/** Every permission except one. */
function allBut({ kind: without, verbs: [verb] }: Grant): readonly Grant[] {
  return kinds.map((kind) => ({
    kind,
    verbs: verbs.filter((one) => kind !== without || one !== verb),
    prefix: "",
  }));
}

const operations = Object.keys(samples).map((id) => contract.operation(id as OperationId));
const closed = operations.filter(({ permission }) => permission !== "open");

/** Each kind of invalid token is sent with one in `step` operations and messages, in rotation. */
export function describeAccess(step: number): void {
  let guarded: GuardedApi | undefined;
  const api = (): GuardedApi => guarded ?? expect.unreachable("not started");
  const ask = (token: string | null, id: OperationId) => sendAs(api().on, token, samples[id]);
  beforeAll(async () => {
    guarded = await startGuardedApi();
  });
  afterAll(() => guarded?.on.stop());

  test("every operation has a sample request", () => {
    expect(Object.keys(samples).sort()).toEqual(contract.operations.map(({ id }) => id).sort());
  });

  test("the matrix has at least 878 cells for operations, and 136 for messages", () => {
    const cellsOf = (asked: readonly { readonly permission: string }[]) => ({
      voidTokens: asked.length * Object.keys(voidTokens).length,
      tooLittle: asked.flatMap(({ permission }) => grantsIn(permission)).length,
      justEnough: asked.length,
    });
    const { voidTokens: invalid, tooLittle, justEnough } = cellsOf(closed);
    expect(invalid + tooLittle + justEnough).toBeGreaterThanOrEqual(878);
    expect({ ...cellsOf(socketSamples), revokedLater: socketSamples.length }).toEqual({
      voidTokens: 110,
      tooLittle: 4,
      justEnough: 11,
      revokedLater: 11,
    });
  });

  test("only probes, sign-on and the OpenAPI spec need no token", async () => {
    const open = operations.filter(({ permission }) => permission === "open").map(({ id }) => id);
    const statuses: Record<string, number> = {};
    for (const id of open) statuses[id] = (await ask(null, id)).status;
    expect(statuses).toEqual({
      getLiveness: 200,
      getOpenApi: 200,
      getReadiness: 200,
      // This node has no single sign-on.
      getSignOn: 404,
      getSignOnTokens: 404,
      revokeSignOnToken: 404,
    });
  });

  describe("an invalid token gets 401 from every operation, and its socket accepts no message", () => {
    for (const [kind, [name, make]] of Object.entries(voidTokens).entries()) {
      const isSent = (_: unknown, index: number) => (kind + index) % step === 0;
      test(name, async () => {
        const token = await make(api());
        const details = new Set<unknown>();
        for (const { id } of closed.filter(isSent)) {
          const answer = await ask(token, id);
          expect([answer.status, answer.body["code"]], id).toEqual([401, "unauthenticated"]);
          details.add(answer.body["detail"]);
        }
        expect(details.size, "all of them are told the same").toBe(1);
        await expectNoMessageTaken(api(), token, socketSamples.filter(isSent));
      });
    }
  });

  test("every operation is denied with one permission missing, and allowed with exactly the required ones", async () => {
    const tokens = new Map<string, string>();
    const tokenFor = async (grants: readonly Grant[]): Promise<string> => {
      const key = JSON.stringify(grants);
      const token = tokens.get(key) ?? (await api().principal(grants));
      tokens.set(key, token);
      return token;
    };
    for (const { id, permission } of closed) {
      const needed = grantsIn(permission);
      for (const grant of needed) {
        const answer = await ask(await tokenFor(allBut(grant)), id);
        expect(
          [answer.status, answer.body["code"]],
          `${id} without ${grant.kind}:${grant.verbs.join()}`,
        ).toEqual([403, "permission_denied"]);
      }
      const answer = await ask(await tokenFor(needed), id);
      expect([401, 403], `${id} with ${permission}: ${answer.text}`).not.toContain(answer.status);
    }
  });

  describe.each(socketSamples)("the message $event", (sample) => describeMessage(sample, api));
}

async function expectNoMessageTaken(
  { on }: GuardedApi,
  token: string | null,
  messages: readonly SocketSample[],
): Promise<void> {
  const { revision } = on.service.position();
  for (const sample of messages) {
    const heard = await sendAfterHandshake(on, token, sample);
    expect(heard, sample.event).toEqual([
      expect.stringMatching(/^4\/watch,\{"message":"unauthenticated"/),
    ]);
  }
  expect(on.service.position().revision).toBe(revision);
}

/**
 * These messages refer to a watch on their own socket, which ended with the token. They have no
 * effect and reveal nothing.
 */
const harmless: Readonly<Record<string, string>> = {
  "watch:ack": "silence",
  "watch:confirm": "silence",
  "watch:close": "ok",
  "watch:report": "invalid_request",
  // The sample has no calls. The tests in test/api/calls cover their authorization.
  calls: "silence",
  ping: "ok",
};

function describeMessage(sample: SocketSample, api: () => GuardedApi): void {
  const needed = grantsIn(sample.permission);
  const connected = async (grants: readonly Grant[], name?: string): Promise<WatchClient> => {
    const client = new WatchClient(api().on, {
      auth: { token: await api().principal(grants, name) },
    });
    onTestFinished(() => client.close());
    await client.until(() => client.of("hello").length === 1);
    return client;
  };

  test("is denied with one permission missing, and allowed with exactly the required ones", async () => {
    for (const grant of needed)
      expect(await outcomeOf(await connected(allBut(grant)), sample)).toBe("permission_denied");
    expect(["ok", "silence", "not_holder", harmless[sample.event]]).toContain(
      await outcomeOf(await connected(needed), sample),
    );
  });

  test("does nothing once the token of its socket is revoked", async () => {
    const id = `gone${socketSamples.indexOf(sample)}`;
    const client = await connected(needed, id);
    expect(
      (await sendAs(api().on, api().admin, { method: "DELETE", path: `/v1/identity/tokens/${id}` }))
        .status,
    ).toBe(200);
    expect(await outcomeOf(client, sample)).toBe(harmless[sample.event] ?? "unauthenticated");
    expect(client.heard.map(({ event }) => event)).toEqual(["hello"]);
  });
}

/** The error code of a message, "ok", or "silence" if it is not acknowledged. */
async function outcomeOf(
  client: WatchClient,
  { event, payload, isAcknowledged }: SocketSample,
): Promise<string> {
  if (!isAcknowledged) {
    client.socket.emit(event, payload);
    // Messages are handled in order.
    await client.ask("watch:close", { watchId: "other" });
    return "silence";
  }
  const { error } = (await client.ask(event, payload)) as {
    readonly error?: { readonly code: string };
  };
  return error?.code ?? "ok";
}
