/** What a starting node does with a supplied or approved token, on the real state machine. */
import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { err, ok } from "../../../src/core/base/result.ts";
import { runQuery } from "../../../src/core/machine/reads/run-query.ts";
import { restoreState } from "../../../src/core/machine/restore.ts";
import { membersKey } from "../../../src/core/machine/state/keys.ts";
import { digestOf, partsOfToken, thisNode, tokenText } from "../../../src/core/service/service.ts";
import { writeRecovery } from "../../../src/node/storage/recovery-file.ts";
import { createFirstAdmin } from "../../../src/server/first-admin.ts";
import { proposeApproval } from "../../../src/server/recovery.ts";
import { activationOrigin } from "../../../src/server/token-history.ts";
import { memoryDirectory } from "../../kit/temporary-directory.ts";
import { MachineFixture } from "../core/machine/machine-fixture.ts";

const tokenOf = (id: string, letter: string) => ({
  id,
  secret: letter.repeat(43),
  digest: digestOf(letter.repeat(43)),
});
const [old, sameId, fresh] = [tokenOf("first", "a"), tokenOf("first", "b"), tokenOf("new", "c")];
const membership = { voters: ["n1"], votersOutgoing: [], learners: [] };

class Cluster {
  readonly machine = new MachineFixture();
  readonly warnings: string[] = [];
  /** Releases before 1.1.0 send no origin. */
  sendsOrigin = true;
  readonly service = {
    read: async (query) =>
      runQuery(this.machine.tables, query, {
        caller: thisNode,
        wallTimeMs: this.nowMs,
        elapsedMs: 0,
      }).result,
    execute: async (body, { origin }) => {
      const command = { request: null, caller: null, body, ...(this.sendsOrigin && { origin }) };
      return this.machine.apply({ kind: "command", command }).outcome;
    },
    identify: async (text: string) =>
      this.isAdmin(partsOfToken(text)) ? ok({}) : err({ kind: "unauthenticated" }),
  };
  readonly node = {
    service: this.service,
    nodeId: "n1",
    dataDir: memoryDirectory(),
    logger: { info() {}, warn: (_, message: string) => this.warnings.push(message) },
    signal: new AbortController().signal,
  };

  constructor() {
    this.machine.tables.put("members", membersKey, membership);
  }

  get nowMs(): number {
    return this.machine.entry({ kind: "clock" }).wallTimeMs;
  }

  isAdmin({ id, secret }): boolean {
    const { tables } = this.machine;
    const token = tables.get("tokens", id);
    if (token?.digest !== digestOf(secret) || (token.expiresAtMs ?? Infinity) <= this.nowMs)
      return false;
    return tables.get("principals", token.principal).roles.includes("admin");
  }

  start(suppliedToken?): Promise<void> {
    return createFirstAdmin({ ...this.node, suppliedToken });
  }

  recover({ id, digest }): Promise<void> {
    writeRecovery(this.node.dataDir, { principal: "admin", id, digest });
    return proposeApproval(this.node);
  }

  create({ id, digest }, principal = "admin", expiresAtMs: number | null = null): void {
    this.machine.do({ kind: "principalPut", name: principal, roles: ["admin"] });
    this.machine.do({ kind: "tokenCreate", id, principal, digest, expiresAtMs, label: null });
  }

  /** The old token creates a successor, which expires after `ending` has run. */
  end(ending, { isActor = false } = {}): void {
    if (isActor)
      this.machine.caller = {
        kind: "principal",
        name: "admin",
        credential: { kind: "token", id: old.id },
      };
    this.create(tokenOf(`ops${this.nowMs}`, "o"), "ops", this.nowMs + 1);
    this.machine.caller = null;
    this.machine.do(ending);
    this.machine.advance(1);
  }
}

const revoke = { kind: "tokenRevoke", id: old.id };
const remove = { kind: "principalDelete", name: "admin" };
const endings = [revoke, remove, { kind: "principalPut", name: "admin", roles: [] }];

describe.each(["start", "recover", "create"])("a token that became valid by %s", (beginning) => {
  describe.each(["this", "an earlier"])("under %s release", (release) => {
    test.each(endings)(
      "is no administrator's after $kind, a restart and a restore",
      async (ending) => {
        const cluster = new Cluster();
        cluster.sendsOrigin = release === "this";
        await cluster[beginning](old);
        expect(cluster.isAdmin(old)).toBe(true);
        // This is the only trace of its ID that an earlier release leaves when it deletes a principal.
        cluster.end(ending, { isActor: !cluster.sendsOrigin && ending === remove });
        cluster.sendsOrigin = true;

        await cluster.start(old);
        expect(cluster.isAdmin(old)).toBe(false);
        expect(cluster.warnings.at(-1)).toContain("keyhold recover");
        // A token whose principal has only lost the role is still valid.
        if (ending.kind !== "principalPut") await cluster.recover(old);
        expect(cluster.isAdmin(old)).toBe(false);
        const store = {
          storeId: "new",
          membership,
          instances: {},
          revision: 1_000,
          wallTimeMs: cluster.nowMs,
          delaysLocks: false,
        };
        Array.from(restoreState(cluster.machine.tables, store));
        cluster.machine.setMeta({ appliedTerm: 1 });
        await cluster.start(old);
        expect(cluster.isAdmin(old)).toBe(false);
        await cluster.start(fresh);
        expect(cluster.isAdmin(fresh)).toBe(false);
        await cluster.recover(fresh);
        expect(cluster.isAdmin(fresh)).toBe(true);
      },
    );
  });

  test.each([revoke, remove])("is not recovered after $kind", async (ending) => {
    const cluster = new Cluster();
    await cluster[beginning](old);
    await cluster.recover(old);
    expect(cluster.warnings.at(-1)).toContain("token is valid");
    cluster.end(ending);
    await cluster.recover(old);
    expect(cluster.isAdmin(old)).toBe(false);
    expect(cluster.warnings.at(-1)).toContain("did not approve");
    expect(existsSync(join(cluster.node.dataDir, "RECOVERY"))).toBe(false);
  });
});

test("an expired token in the file stays expired", async () => {
  const cluster = new Cluster();
  cluster.create(old, "admin", cluster.nowMs);
  await cluster.start(old);
  expect(cluster.isAdmin(old)).toBe(false);
  expect(cluster.warnings).toEqual([expect.stringContaining("no administrator token is valid")]);
});

test.each(endings)(
  "after $kind, a new secret with the same ID restores access once",
  async (ending) => {
    const cluster = new Cluster();
    await cluster.start(old);
    cluster.end(ending, { isActor: true });
    await cluster.recover(sameId);
    expect(cluster.isAdmin(sameId)).toBe(true);
    await cluster.recover(old);
    expect(cluster.isAdmin(old)).toBe(false);
    cluster.end(revoke);
    for (const token of [old, sameId]) {
      await cluster.recover(token);
      expect(cluster.isAdmin(token)).toBe(false);
    }
  },
);

describe.each([14, 15])("at cluster version %i", (clusterVersion) => {
  test.each([
    ["with", true],
    ["without", false],
  ])("a restart %s a leftover token creates no deleted administrator", async (_, isLeftOver) => {
    const cluster = new Cluster();
    cluster.machine.setMeta({ clusterVersion });
    await cluster.start(old);
    cluster.end(remove);
    const { dataDir } = cluster.node;
    if (isLeftOver)
      writeFileSync(join(dataDir, "admin-token.proposed"), tokenText(old.id, old.secret));
    await cluster.start();
    expect(cluster.machine.tables.get("principals", "admin")).toBeUndefined();
    expect(readdirSync(dataDir)).toEqual([]);
    expect(cluster.warnings).toEqual([expect.stringContaining("keyhold recover")]);
  });
});

test.each([1, 2])("a recovery does not revive a token if read %i fails", async (failing) => {
  const cluster = new Cluster();
  await cluster.start(old);
  cluster.end(revoke);
  const { read } = cluster.service;
  let reads = 0;
  cluster.service.read = async (query) =>
    ++reads === failing ? err({ kind: "noLeader" }) : read(query);
  await cluster.recover(old);
  expect(cluster.isAdmin(old)).toBe(false);
  expect(cluster.warnings).toEqual([expect.stringContaining("was revoked")]);
});

test("the fingerprint that audit logs hold keeps its format", () => {
  expect(activationOrigin({ id: "", digest: "abc" })).toEqual({
    address: "local",
    requestId: "token-47DEQpj8HBSa-_TI-ungWv48Bz-pBQUDe",
  });
});
