/**
 * This file asks for every operation of the document, and sends every message of Socket.IO, as everybody: without a token, with one that does not
 * count, with one right too few, and with just enough. What each takes is read from its `x-permission`, so that this and what is checked cannot differ.
 */

import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { createContract, type OperationId } from "../../api/contract/contract.ts";
import { document } from "../../openapi/generated/document.ts";
import type { Grant } from "../../src/service/service.ts";
import { type GuardedApi, sendAs, startGuardedApi } from "./guarded-api.ts";
import { samples } from "./samples.ts";
import { type SocketSample, sendAfterHandshake, socketSamples } from "./socket-samples.ts";
import { voidTokens } from "./void-tokens.ts";
import { WatchClient } from "./watch-client.ts";

const contract = createContract(document);
const kinds = ["config", "lock", "lease", "cluster", "identity", "audit"] as const;
const verbs = ["read", "write", "delete", "acquire", "break", "manage"] as const;

/** What `x-permission` names, as grants. */
function grantsIn(permission: string): readonly Grant[] {
  if (permission === "authenticated") return [];
  return permission.split(" ").map((right) => {
    const [kind, verb] = right.split(":");
    const grant = { kind: kinds.find((one) => one === kind), verbs: verbs.filter((one) => one === verb) };
    if (grant.kind === undefined || grant.verbs.length !== 1) throw new Error(`x-permission: ${permission}`);
    return { kind: grant.kind, verbs: grant.verbs, prefix: "" };
  });
}

/** Everything but one right. */
function allBut({ kind: without, verbs: [verb] }: Grant): readonly Grant[] {
  return kinds.map((kind) => ({ kind, verbs: verbs.filter((one) => kind !== without || one !== verb), prefix: "" }));
}

const operations = Object.keys(samples).map((id) => contract.operation(id as OperationId));
const closed = operations.filter(({ permission }) => permission !== "open");

/** Tests that start an API of their own. */
export function describeAccess(): void {
  let guarded: GuardedApi | undefined;
  const api = (): GuardedApi => guarded ?? expect.unreachable("not started");
  const ask = (token: string | null, id: OperationId) => sendAs(api().on, token, samples[id]);
  beforeAll(async () => {
    guarded = await startGuardedApi();
  });
  afterAll(() => guarded?.on.stop());

  test("there is a sample of every operation", () => {
    expect(Object.keys(samples).sort()).toEqual(contract.operations.map(({ id }) => id).sort());
  });

  test("the matrix has 813 cells for operations and 88 for messages", () => {
    const cellsOf = (asked: readonly { readonly permission: string }[]) => ({
      voidTokens: asked.length * Object.keys(voidTokens).length,
      tooLittle: asked.flatMap(({ permission }) => grantsIn(permission)).length,
      justEnough: asked.length,
    });
    expect(cellsOf(closed)).toEqual({ voidTokens: 680, tooLittle: 65, justEnough: 68 });
    expect({ ...cellsOf(socketSamples), revokedLater: socketSamples.length }).toEqual({
      voidTokens: 70,
      tooLittle: 4,
      justEnough: 7,
      revokedLater: 7,
    });
  });

  test("probes and the document want no token", async () => {
    const open = operations.filter(({ permission }) => permission === "open").map(({ id }) => id);
    expect(open.sort()).toEqual(["getLiveness", "getOpenApi", "getReadiness"]);
    for (const id of open) expect((await ask(null, id)).status, id).toBe(200);
  });

  describe("a token that does not count is answered 401 by every operation, and no message is taken after it", () => {
    for (const [name, make] of Object.entries(voidTokens)) {
      test(name, async () => {
        const token = await make(api());
        const details = new Set<unknown>();
        for (const { id } of closed) {
          const answer = await ask(token, id);
          expect([answer.status, answer.body["code"]], id).toEqual([401, "unauthenticated"]);
          details.add(answer.body["detail"]);
        }
        expect(details.size, "all of them are told the same").toBe(1);
        await expectNoMessageTaken(api(), token);
      });
    }
  });

  test("with one right too few every operation is refused, and with just enough none", async () => {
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
        expect([answer.status, answer.body["code"]], `${id} without ${grant.kind}:${grant.verbs.join()}`).toEqual([
          403,
          "permission_denied",
        ]);
      }
      const answer = await ask(await tokenFor(needed), id);
      expect([401, 403], `${id} with ${permission}: ${answer.text}`).not.toContain(answer.status);
    }
  });

  describe.each(socketSamples)("the message $event", (sample) => describeMessage(sample, api));
}

async function expectNoMessageTaken({ on }: GuardedApi, token: string | null): Promise<void> {
  const { revision } = on.service.position();
  for (const sample of socketSamples) {
    const heard = await sendAfterHandshake(on, token, sample);
    expect(heard, sample.event).toEqual([expect.stringMatching(/^4\/watch,\{"message":"unauthenticated"/)]);
  }
  expect(on.service.position().revision).toBe(revision);
}

/** These are about a watch of their own socket, which has ended with the token: they do nothing, and tell nothing. */
const harmless: Readonly<Record<string, string>> = { "watch:ack": "silence", "watch:close": "ok" };

function describeMessage(sample: SocketSample, api: () => GuardedApi): void {
  const needed = grantsIn(sample.permission);
  const connected = async (grants: readonly Grant[], name?: string): Promise<WatchClient> => {
    const client = new WatchClient(api().on, { auth: { token: await api().principal(grants, name) } });
    onTestFinished(() => client.close());
    await client.until(() => client.of("hello").length === 1);
    return client;
  };

  test("is refused with one right too few, and not with just enough", async () => {
    for (const grant of needed) expect(await outcomeOf(await connected(allBut(grant)), sample)).toBe("permission_denied");
    expect(["ok", "silence", "not_holder"]).toContain(await outcomeOf(await connected(needed), sample));
  });

  test("does nothing once the token of its socket is revoked", async () => {
    const id = `gone${socketSamples.indexOf(sample)}`;
    const client = await connected(needed, id);
    expect((await sendAs(api().on, api().admin, { method: "DELETE", path: `/v1/identity/tokens/${id}` })).status).toBe(200);
    expect(await outcomeOf(client, sample)).toBe(harmless[sample.event] ?? "unauthenticated");
    expect(client.heard.map(({ event }) => event)).toEqual(["hello"]);
  });
}

/** The code with which a message is refused, "ok", or "silence" for one that has no acknowledgement. */
async function outcomeOf(client: WatchClient, { event, payload, isAcknowledged }: SocketSample): Promise<string> {
  if (!isAcknowledged) {
    client.socket.emit(event, payload);
    // Messages are handled in order.
    await client.ask("watch:close", { watchId: "other" });
    return "silence";
  }
  const { error } = (await client.ask(event, payload)) as { readonly error?: { readonly code: string } };
  return error?.code ?? "ok";
}
