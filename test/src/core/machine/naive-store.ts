/** The naive model's keys and revisions: an array, and a full copy of it for every revision. */

import { err, ok } from "../../../../src/core/base/result.ts";
import type { PrincipalCaller } from "../../../../src/core/machine/caller.ts";
import type { Change } from "../../../../src/core/machine/change.ts";
import type { CommandError, ConfigWritten, Outcome } from "../../../../src/core/machine/command.ts";
import {
  type ConfigRecord,
  type LeaseId,
  type Review,
  type Revision,
  toFence,
  toRevision,
} from "../../../../src/core/machine/types.ts";
import { NaiveIdentity } from "./naive-identity.ts";
import type { Body, Hold, Key, Lease, Version } from "./naive-records.ts";
import { byText, isMet, mismatch, versionOf } from "./naive-records.ts";
import { breachOf, NaiveRetention, protectedBy, stagedAs, type Wanted } from "./naive-rules.ts";

const hasCondition = (body: Pick<Body<"configPut">, "precondition" | "guard">) =>
  body.precondition.kind !== "none" || "guard" in body;
const saysTrue = (record: ConfigRecord | undefined) =>
  new TextDecoder().decode(record?.value) === "true";

const lostAccess = { author: null, comment: "rollout aborted: its author has lost access" };

/** What all of the model changes. */
export abstract class NaiveStore {
  nowMs = 0;
  wallTimeMs = 0;
  revision = 0;
  keys: Key[] = [];
  holds: Hold[] = [];
  leases: Lease[] = [];
  rollouts: { key: string; healthKey: string | null; deadlineMs: number; failed: boolean }[] = [];
  batches: { revision: number; wallTimeMs: number; changes: Change[] }[] = [];
  /** The current command's caller. A null caller is trusted. */
  caller: PrincipalCaller | null = null;
  /** All keys as they were at each revision, by key. */
  keysAt: Key[][] = [[]];
  readonly identity = new NaiveIdentity();
  readonly retention = new NaiveRetention();
  protected open: Change[] = [];
  /** Who has started or raised each key's last rollout. */
  readonly #starters = new Map<string, PrincipalCaller | null>();
  readonly #bases = new Map<string, number | undefined>();

  /** The lease, if it is there and not due. */
  abstract lease(id: string): Lease | undefined;
  /** The lease, if the command that runs may use it. */
  protected abstract usable(id: LeaseId): Lease | undefined;

  /**
   * The newest version of a key. One on a lease that is due is deleted before anything else happens
   * to it.
   */
  protected settledKey(key: string): ConfigRecord | undefined {
    const record = this.keys.find((one) => one.key === key)?.record;
    if (record === undefined || record.leaseId === null || this.lease(record.leaseId) !== undefined)
      return record;
    this.removeKey(key, "leaseEnded");
    this.commit();
    return undefined;
  }

  /** Whether a lease has expired, rather than being ended earlier. */
  protected hasExpired(leaseId: LeaseId | null | undefined): boolean {
    return this.leases.some(
      ({ id, ending, deadlineMs }) => id === leaseId && ending === null && deadlineMs <= this.nowMs,
    );
  }

  #unguarded({ guard }: Pick<Body<"configPut">, "guard">): CommandError | undefined {
    if (guard === undefined || isMet(this, { kind: "fence", ...guard })) return undefined;
    const holder = this.holds.find(
      ({ name, leaseId }) => name === guard.name && this.lease(leaseId) !== undefined,
    );
    return { kind: "notHolder", fence: holder === undefined ? null : toFence(holder.fence) };
  }

  /** Why a key cannot be put on a lease. */
  #untied(
    key: string,
    leaseId: LeaseId | null,
    old: ConfigRecord | undefined,
  ): Outcome | undefined {
    if (leaseId === null || leaseId === old?.leaseId) return undefined;
    if (this.usable(leaseId) === undefined) return err({ kind: "leaseNotFound", leaseId });
    if (old === undefined || (old.leaseId !== null && this.usable(old.leaseId) !== undefined))
      return undefined;
    const mayDelete = this.identity.may(this.caller, { verb: "delete", kind: "config", name: key });
    return mayDelete
      ? undefined
      : err({ kind: "permissionDenied", verb: "delete", resource: "config", name: key });
  }

  #breach(...wanted: readonly Wanted[]): Outcome | undefined {
    const refusal = breachOf(this.keys, wanted, this.caller?.name ?? null);
    return refusal && err(refusal);
  }

  protected startRollout({ key, plan, comment, ...body }: Body<"rolloutStart">): Outcome {
    const old = this.#withoutFailedRollout(key);
    const refusal = mismatch(body, old);
    if (refusal !== undefined || old === undefined) return err(refusal ?? { kind: "keyNotFound" });
    const fall = plan.steps.findIndex((one, i) =>
      plan.steps.slice(0, i).some(({ percent }) => percent > one.percent),
    );
    if (fall >= 0) return err({ kind: "rolloutFalls", step: fall });
    const mayRead = this.identity.may(this.caller, { verb: "read", kind: "config", name: key });
    if (mayRead && old.contentType === "application/json" && `${old.value}` === `${plan.value}`)
      return err({ kind: "rolloutChangesNothing" });
    const { healthKey } = plan;
    if (healthKey !== null && !saysTrue(this.settledKey(healthKey)))
      return err({ kind: "rolloutUnhealthy", healthKey });
    const news = { comment, author: this.caller?.name ?? null, rollout: { ...plan, step: 0 } };
    const wanted = { key, version: { ...old, ...news }, isConditional: hasCondition(body) };
    const outcome = this.#breach(wanted) ?? this.#rewrite(key, news);
    if (outcome.ok) this.#starters.set(key, this.caller);
    return outcome;
  }

  protected raiseRollout({ key, percent: wanted, ...body }: Body<"rolloutRaise">): Outcome {
    const old = this.#withoutFailedRollout(key);
    const refusal = mismatch(body, old);
    if (refusal !== undefined || old?.rollout === undefined)
      return err(refusal ?? { kind: "rolloutNotFound" });
    const past = old.rollout.steps.slice(0, old.rollout.step + 1);
    const now = Math.max(...past.map((one) => one.percent));
    const higher = old.rollout.steps.filter((one) => one.percent > now);
    const percent = wanted ?? higher[0]?.percent ?? now;
    if (percent <= now) return err({ kind: "rolloutNotRaised", percent: now, wanted });
    const below = old.rollout.steps.findLast((one) => one.percent < percent);
    const later = higher.filter((one) => one.percent >= percent);
    if (later[0]?.percent !== percent) later.unshift({ percent, forMs: below?.forMs ?? null });
    const news = {
      comment: body.comment ?? old.comment,
      author: this.caller?.name ?? null,
      rollout: { ...old.rollout, steps: [...past, ...later], step: past.length },
    };
    const change = { key, version: { ...old, ...news }, isConditional: hasCondition(body) };
    const outcome = this.#breach(change) ?? this.#rewrite(key, news);
    if (!outcome.ok) return outcome;
    this.#starters.set(key, this.caller);
    return ok({ ...(outcome.value as ConfigWritten), percent });
  }

  protected endRollout({ key, outcome, ...body }: Body<"rolloutEnd">): Outcome {
    const old = this.#withoutFailedRollout(key);
    const refusal = mismatch(body, old);
    if (refusal !== undefined || old?.rollout === undefined)
      return err(refusal ?? { kind: "rolloutNotFound" });
    const ended =
      outcome === "promoted"
        ? { value: old.rollout.value, contentType: "application/json" }
        : { comment: "rollout aborted" };
    const wanted = {
      key,
      version: { ...old, ...ended, rollout: undefined },
      isConditional: hasCondition(body),
    };
    const breach = outcome === "promoted" ? this.#breach(wanted) : undefined;
    return breach ?? this.#rewrite(key, { ...ended, author: this.caller?.name ?? null });
  }

  /** Aborts one failed rollout, or else advances one whose step is over. */
  protected advanceRollout(): void {
    const due =
      this.rollouts.find(({ failed }) => failed) ??
      this.rollouts.find(({ deadlineMs }) => deadlineMs <= this.nowMs);
    const rollout = due && this.#withoutFailedRollout(due.key)?.rollout;
    if (due === undefined || rollout === undefined) return;
    const starter = this.#starters.get(due.key) ?? null;
    if (!this.identity.may(starter, { verb: "write", kind: "config", name: due.key }))
      this.#rewrite(due.key, lostAccess);
    else if (protectedBy(this.keys, due.key) !== undefined)
      this.#rewrite(due.key, {
        author: null,
        comment: "rollout aborted: its key needs approvals now",
      });
    else if (rollout.step === rollout.steps.length - 1)
      this.#rewrite(due.key, { value: rollout.value, contentType: "application/json" });
    else this.#rewrite(due.key, { rollout: { ...rollout, step: rollout.step + 1 } });
  }

  /** Aborts the rollouts of a deleted principal, and withdraws its staged changes. */
  protected endWritesOf(principal: string): void {
    const own = this.keys
      .filter(({ record }) => record.author === principal)
      .sort((a, b) => byText(a.key, b.key));
    for (const { key, record } of own)
      if (record.rollout !== undefined && this.settledKey(key)) this.#rewrite(key, lostAccess);
    for (const { key, record } of own.filter((one) => one.key.startsWith("_staged/"))) {
      const review = { ...this.#review(record, "withdrawn"), reason: "its proposer was deleted" };
      this.removeKey(key, "deleted", review);
      this.commit();
    }
  }

  #withoutFailedRollout(key: string): ConfigRecord | undefined {
    this.settledKey(this.settledKey(key)?.rollout?.healthKey ?? key);
    if (this.rollouts.some((one) => one.key === key && one.failed))
      this.#rewrite(key, { author: null, comment: "rollout aborted by its health key" });
    return this.settledKey(key);
  }

  /** The current version without its rollout, with `news` applied. */
  #rewrite(key: string, news: Partial<Version>): Outcome {
    const [old, { caller }] = [this.settledKey(key) as ConfigRecord, this];
    this.caller = null;
    const { version, createRevision, modRevision } = this.putKey(
      { key, ...old, rollout: undefined, metadata: undefined, ...news },
      old,
    );
    this.caller = caller;
    this.commit();
    return ok({ created: false, version, createRevision, modRevision });
  }

  #changed(key: string, record?: ConfigRecord): void {
    this.rollouts = this.rollouts.filter((one) => one.key !== key);
    const { healthKey = null, steps = [], step = 0 } = record?.rollout ?? {};
    const deadlineMs = this.nowMs + (steps[step]?.forMs ?? Number.POSITIVE_INFINITY);
    if (steps.length > 0) this.rollouts.push({ key, healthKey, deadlineMs, failed: false });
    for (const one of this.rollouts)
      if (one.healthKey === key && !saysTrue(record))
        Object.assign(one, { failed: true, deadlineMs: this.nowMs });
  }

  protected put(body: Body<"configPut">): Outcome {
    const old = this.settledKey(body.key);
    const refusal = this.#unguarded(body) ?? mismatch(body, old);
    if (refusal !== undefined) return err(refusal);
    const { leaseId } = body;
    const breach = this.#breach({
      key: body.key,
      version: body,
      isConditional: hasCondition(body),
      namesRevision: body.precondition.kind === "modRevision",
    });
    if (breach !== undefined) return breach;
    const untied = this.#untied(body.key, leaseId, old);
    if (untied !== undefined) return untied;
    const { version, createRevision, modRevision } = this.putKey(body, old);
    this.commit();
    return ok({ created: old === undefined, version, createRevision, modRevision });
  }

  protected add({ key, by, min, max, comment, ...body }: Body<"configAdd">): Outcome {
    const old = this.settledKey(key);
    const refusal = this.#unguarded(body) ?? mismatch(body, old);
    if (refusal !== undefined) return err(refusal);
    const text = old === undefined ? "0" : new TextDecoder().decode(old.value);
    if (!/^-?[0-9]+(\.0+)?(e[0-9])?$/.test(text)) return err({ kind: "notANumber" });
    const value = Number(text) + by;
    if (value < min || value > max)
      return err({ kind: "outOfRange", value: Number(text), min, max });
    const { leaseId, contentType } = { contentType: "application/json", leaseId: null, ...old };
    const asked = body.leaseId ?? leaseId;
    const put = {
      key,
      value: new TextEncoder().encode(`${value}`),
      contentType,
      comment,
      leaseId: asked,
      metadata: { counter: true } as const,
    };
    const breach = this.#breach({ key, version: put, isConditional: true });
    if (breach !== undefined) return breach;
    const untied = this.#untied(key, asked, old);
    if (untied !== undefined) return untied;
    const { version, createRevision, modRevision } = this.putKey(put, old);
    this.commit();
    return ok({ created: old === undefined, version, createRevision, modRevision, value });
  }

  protected putKey(
    put: Omit<Version, "author"> & { readonly author?: string | null },
    old: ConfigRecord | undefined,
  ): ConfigRecord {
    const now = { revision: this.next(), wallTimeMs: this.wallTimeMs };
    const record = versionOf({ ...put, author: this.caller?.name ?? put.author ?? null }, old, now);
    this.keys = [...this.keys.filter((one) => one.key !== put.key), { key: put.key, record }];
    this.open.push({ kind: "configPut", key: put.key, record });
    if (put.key.startsWith("_staged/")) {
      const target = put.key.slice("_staged/".length);
      const { leaseId, modRevision } = this.keys.find(({ key }) => key === target)?.record ?? {};
      const exists = leaseId === null || (leaseId !== undefined && !!this.lease(leaseId));
      this.#bases.set(target, exists ? modRevision : undefined);
    }
    this.#changed(put.key, record);
    return record;
  }

  protected delete(body: Body<"configDelete">): Outcome {
    const old = this.settledKey(body.key);
    const refusal = this.#unguarded(body) ?? mismatch(body, old);
    if (refusal !== undefined) return err(refusal);
    if (old === undefined) return err({ kind: "keyNotFound" });
    const breach = this.#breach({ key: body.key, isConditional: hasCondition(body) });
    if (breach !== undefined) return breach;
    this.removeKey(body.key, "deleted");
    return ok({ revision: this.commit() });
  }

  protected deleteRange({
    prefix,
    from,
    below,
    unchangedSince,
    guard,
  }: Body<"configDeleteRange">): Outcome {
    const unguarded = this.#unguarded(guard === null ? {} : { guard });
    if (unguarded !== undefined) return err(unguarded);
    if ((unchangedSince ?? 0) > this.revision)
      return err({ kind: "futureRevision", revision: toRevision(this.revision) });
    const inRange = this.keys
      .filter(
        ({ key }) =>
          key.startsWith(prefix) &&
          byText(key, from) >= 0 &&
          (below === null || byText(key, below) < 0),
      )
      .sort((a, b) => byText(a.key, b.key));
    const live = inRange.filter(
      ({ record }) => record.leaseId === null || this.lease(record.leaseId) !== undefined,
    );
    const newer = live.find(({ record }) => record.modRevision > (unchangedSince ?? this.revision));
    if (newer !== undefined)
      return err({ kind: "revisionMismatch", actual: newer.record.modRevision });
    const isConditional = unchangedSince !== null || guard !== null;
    const wanted = live.map(({ key }) => ({ key, isConditional }));
    const breach = this.#breach(...wanted);
    if (breach !== undefined) return breach;
    const reviews = this.#approvals(wanted.filter((one) => !this.#hasMoved(wanted, one)));
    for (const { key } of inRange) this.settledKey(key);
    for (const { key } of live) this.removeKey(key, "deleted", reviews.get(key));
    return ok({
      deleted: live.length,
      revision: live.length === 0 ? toRevision(this.revision) : this.commit(),
    });
  }

  protected transact({ conditions, writes, otherwise, ...body }: Body<"transaction">): Outcome {
    const refusal = this.#unguarded(body);
    if (refusal !== undefined) return err(refusal);
    const first = conditions.findIndex((condition) => !isMet(this, condition));
    const chosen = (first < 0 ? writes : otherwise).map((write) => ({
      write,
      old: this.settledKey(write.key),
    }));
    const wanted = chosen
      .filter(({ write, old }) => write.kind === "put" || old !== undefined)
      .map(({ write }) => ({
        key: write.key,
        isConditional:
          "guard" in body ||
          (first < 0 && conditions.some((one) => one.kind === "fence" || one.key === write.key)),
        namesRevision:
          first < 0 &&
          conditions.some(
            (one) => one.key === write.key && one.precondition?.kind === "modRevision",
          ),
        ...(write.kind === "put" && { version: write }),
      }));
    const isNamed = (key: string) =>
      first < 0 &&
      conditions.some(
        (one) =>
          one.kind === "key" &&
          one.key === key &&
          ["modRevision", "absent"].includes(one.precondition.kind),
      );
    const moved = wanted.filter((one) => this.#hasMoved(wanted, one) && !isNamed(one.key));
    if (moved.length > 0)
      return err({ kind: "keysMoved", keys: moved.map(({ key }) => key), count: moved.length });
    const breach = this.#breach(...wanted);
    if (breach !== undefined) return breach;
    for (const { write, old } of chosen) {
      const untied = this.#untied(write.key, write.kind === "put" ? write.leaseId : null, old);
      if (untied !== undefined) return untied;
    }
    const reviews = this.#approvals(wanted);
    for (const { write, old } of chosen) {
      const review = reviews.get(write.key);
      if (write.kind === "put")
        this.putKey({ ...write, ...(review && { metadata: { review } }) }, old);
      else if (old !== undefined) this.removeKey(write.key, "deleted", review);
    }
    const revision = this.open.length === 0 ? toRevision(this.revision) : this.commit();
    return ok({ unmet: first < 0 ? null : first, revision });
  }

  /** Whether `one` is an approval, and its key is not as it was when the change was staged. */
  #hasMoved(wanted: readonly Wanted[], one: Wanted): boolean {
    if (stagedAs(this.keys, wanted, one) === undefined) return false;
    const current = this.keys.find(({ key }) => key === one.key)?.record;
    return current?.modRevision !== this.#bases.get(one.key);
  }

  #approvals(wanted: readonly Wanted[]): Map<string, Review> {
    const reviews = new Map<string, Review>();
    for (const one of wanted) {
      const staged = stagedAs(this.keys, wanted, one);
      if (staged !== undefined)
        for (const key of [one.key, `_staged/${one.key}`])
          reviews.set(key, this.#review(staged, "approved"));
    }
    return reviews;
  }

  #review({ modRevision, author, comment }: ConfigRecord, state: Review["state"]): Review {
    const decidedBy = this.caller?.name ?? null;
    return { id: modRevision, state, size: 1, proposer: author, comment, decidedBy, reason: null };
  }

  protected removeKey(key: string, reason: "deleted" | "leaseEnded", approval?: Review): void {
    const old = this.keys.find((one) => one.key === key)?.record;
    const state = old?.author === (this.caller?.name ?? null) ? "withdrawn" : "rejected";
    const isDiscarded = old !== undefined && reason === "deleted" && key.startsWith("_staged/");
    const review = approval ?? (isDiscarded ? this.#review(old, state) : undefined);
    const isExpired =
      reason === "leaseEnded" &&
      this.hasExpired(this.keys.find((one) => one.key === key)?.record.leaseId);
    this.#changed(key);
    this.keys = this.keys.filter((one) => one.key !== key);
    this.open.push({
      kind: "configDeleted",
      key,
      reason,
      ...(isExpired && { expired: true }),
      ...(reason === "deleted" &&
        /^_(policies|schemas)\//.test(key) && { author: this.caller?.name ?? null }),
      ...(review && { review }),
    });
  }

  protected next(): Revision {
    return toRevision(this.revision + 1);
  }

  protected commit(): Revision {
    this.revision += 1;
    this.batches.push({ revision: this.revision, wallTimeMs: this.wallTimeMs, changes: this.open });
    this.open = [];
    this.keysAt.push([...this.keys].sort((a, b) => byText(a.key, b.key)));
    return toRevision(this.revision);
  }
}
