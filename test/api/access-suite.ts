/**
 * This file asks for every operation of the document as everybody: without a token, with one that does not count, with one right too few, and
 * with just enough. What an operation takes is read from its `x-permission`, so that this and what is checked cannot differ.
 */

import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createContract, type OperationId } from "../../api/contract/contract.ts";
import { document } from "../../openapi/generated/document.ts";
import type { Grant } from "../../src/node/service.ts";
import { type GuardedApi, sendAs, startGuardedApi } from "./guarded-api.ts";
import { samples } from "./samples.ts";
import { voidTokens } from "./void-tokens.ts";

const contract = createContract(document);
const kinds = ["config", "lock", "lease", "cluster", "identity", "audit"] as const;
const verbs = ["read", "write", "delete", "acquire", "break", "manage"] as const;

/** What `x-permission` names, as grants. */
function grantsIn(permission: string): readonly Grant[] {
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
    expect(closed.length).toBeGreaterThan(30);
  });

  test("probes and the document want no token", async () => {
    const open = operations.filter(({ permission }) => permission === "open").map(({ id }) => id);
    expect(open.sort()).toEqual(["getLiveness", "getOpenApi", "getReadiness"]);
    for (const id of open) expect((await ask(null, id)).status, id).toBe(200);
  });

  describe("a token that does not count is answered 401, by every operation", () => {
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
      const needed = permission === "authenticated" ? [] : grantsIn(permission);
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
}
