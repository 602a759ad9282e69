import { own } from "../../base/objects.ts";
import { err, ok, type Result } from "../../base/result.ts";
import type { AccessError } from "../../machine/caller.ts";
import { readMeta } from "../../machine/state/meta.ts";
import { clusterVersionMin } from "../../machine/versions.ts";
import { type MembershipChange, type NodeId, toNodeId } from "../../raft/types.ts";
import type { Driver } from "../../replica/driver.ts";
import type { LeadershipTransferResult } from "../../replica/leadership-transfers.ts";
import type { Clock, Network } from "../../replica/ports.ts";
import type { Authorizer } from "../authorization.ts";
import type { CallOptions, KeyholdService, MembershipError, MembershipResult } from "../types.ts";
import { awaitCatchUp, proveChange } from "./catch-up.ts";
import type { StateCheck } from "./state-check.ts";

type Node = {
  readonly authorizer: Authorizer;
  readonly driver: Pick<
    Driver,
    "raft" | "tables" | "isStopped" | "appendClockEntry" | "changeMembership" | "transferLeadership"
  >;
  readonly clock: Clock;
  readonly network: Pick<Network, "probe">;
  readonly service: Pick<KeyholdService, "execute">;
  readonly stateCheck: Pick<StateCheck, "mayNeedRepair" | "startPass">;
  /** Resolves at the node's next tick, or when it stops. */
  readonly nextTick: () => Promise<void>;
};

/** A promotion waits for its learner for at most this many election timeouts. */
const learnerWaitElections = 2;

/** See `KeyholdService.changeMembership`. */
export async function changeMembership(
  node: Node,
  change: MembershipChange,
  options: CallOptions,
): Promise<MembershipResult | AccessError> {
  const { authorizer, clock } = node;
  const deadlineMs = clock.monotonicMs() + options.timeoutMs;
  const allowed = await authorizer.mayChangeCluster(options);
  if (!allowed.ok)
    return allowed.error.kind === "notLeader"
      ? { kind: "refused", refusal: allowed.error }
      : allowed.error;
  const refusal = validate(change);
  if (refusal !== undefined) return { kind: "refused", refusal };
  // Half of the time, so that the client gets the reason and not a timeout.
  const unreachable =
    change.kind === "update" ? await probe(node, change, options.timeoutMs / 2) : undefined;
  if (unreachable !== undefined) return { kind: "refused", refusal: unreachable };
  return retryWhileLearnerLags(node, deadlineMs, () => propose(node, change, options, deadlineMs));
}

/**
 * A learner that reports ready cannot know whether its last response has reached the leader, or
 * whether the leader has applied its registration. So the leader waits briefly before it rejects
 * the learner. It uses at most half of the remaining time, and leaves the rest for the commit.
 */
async function retryWhileLearnerLags(
  { driver, clock, nextTick }: Node,
  deadlineMs: number,
  attempt: () => Promise<MembershipResult | AccessError>,
): Promise<MembershipResult | AccessError> {
  const startMs = clock.monotonicMs();
  for (;;) {
    const result = await attempt();
    const reason = result.kind === "refused" ? result.refusal.kind : undefined;
    if (reason !== "notCaughtUp" && reason !== "instanceUnknown") return result;
    if (clock.monotonicMs() >= deadlineMs) return result;

    if (!driver.isStopped) await nextTick();
    if (driver.isStopped) return { kind: "shuttingDown" };
    // Naming the new leader would forward the request, whose time is partly spent.
    if (driver.raft.status.role !== "leader")
      return { kind: "refused", refusal: { kind: "notLeader", leaderId: null } };

    const { electionTicks, tickMs } = driver.raft.options;
    const waitMs = learnerWaitElections * electionTicks * tickMs;
    if (clock.monotonicMs() - startMs >= Math.min(waitMs, (deadlineMs - startMs) / 2))
      return result;
  }
}

async function propose(
  node: Node,
  change: MembershipChange,
  options: CallOptions,
  deadlineMs: number,
): Promise<MembershipResult | AccessError> {
  const refusal = learnerError(node, change);
  if (refusal !== undefined) return { kind: "refused", refusal };
  const recorded = await recordCaller(node, change, {
    ...options,
    timeoutMs: deadlineMs - node.clock.monotonicMs(),
  });
  if (!recorded.ok) return recorded.error;
  const isOver = isHalfwayTo(deadlineMs, node.clock);
  const unproven =
    (await proveChange(node, change, isOver)) ?? (await awaitStateReports(node, change, isOver));
  if (node.driver.isStopped) return { kind: "shuttingDown" };
  if (unproven !== undefined) return { kind: "refused", refusal: unproven };
  // No wait may follow this check, because another change could complete meanwhile.
  const unsafe = repairError(node, change);
  if (unsafe !== undefined) {
    node.stateCheck.startPass();
    return { kind: "refused", refusal: unsafe };
  }
  const removes = change.kind === "remove" || change.kind === "replace";
  const marked = removes ? { ...change, byOperator: true } : change;
  return new Promise((settle) =>
    node.driver.changeMembership({ change: marked, deadlineMs, settle }),
  );
}

/**
 * A diverged voter reports its state to each new leader before it acknowledges an entry. So a
 * leader that removes itself first applies its log, which has those reports after the proof.
 */
async function awaitStateReports(
  { driver, nextTick }: Node,
  change: MembershipChange,
  isOver: () => boolean,
): Promise<MembershipError | undefined> {
  const { id, role, diverged, lastIndex } = driver.raft.status;
  const removes = change.kind === "remove" || change.kind === "replace";
  if (!removes || change.id !== id || role !== "leader" || diverged) return undefined;
  while (driver.raft.status.appliedIndex < lastIndex) {
    if (driver.isStopped || isOver()) return { kind: "changeInProgress" };
    await nextTick();
  }
  return undefined;
}

/** A proof gets half of the remaining time, and the change or the transfer gets the rest. */
function isHalfwayTo(deadlineMs: number, clock: Clock): () => boolean {
  const untilMs = (clock.monotonicMs() + deadlineMs) / 2;
  return () => clock.monotonicMs() >= untilMs;
}

/** See `KeyholdService.transferLeadership`. */
export async function transferLeadership(
  node: Node,
  to: NodeId | null,
  options: CallOptions,
): Promise<LeadershipTransferResult | AccessError> {
  const { authorizer, driver, clock } = node;
  const deadlineMs = clock.monotonicMs() + options.timeoutMs;
  const allowed = await authorizer.mayChangeCluster(options);
  if (!allowed.ok) return allowed.error;
  const { role, id: self } = driver.raft.status;
  if (role === "leader" && to !== self) {
    const failure = await proveSuccessor(node, to, isHalfwayTo(deadlineMs, clock));
    if (failure !== undefined) return failure;
  }
  return new Promise((settle) => driver.transferLeadership({ to, deadlineMs, settle }));
}

/**
 * The leader rejects writes during a transfer, so it starts one only when the target has caught up.
 * Without a target, the driver chooses the longest log, which then has the proof's entry too.
 */
async function proveSuccessor(
  node: Node,
  to: NodeId | null,
  isOver: () => boolean,
): Promise<LeadershipTransferResult | undefined> {
  const { raft } = node.driver;
  const isTarget = (id: NodeId) =>
    id !== raft.options.id && id === (to ?? id) && raft.status.membership.voters.includes(id);
  const catchUp = await awaitCatchUp(
    node,
    ({ stored, awaited }) => stored.some(isTarget) || !awaited.some(isTarget) || isOver(),
  );
  if (node.driver.isStopped) return { kind: "shuttingDown" };
  if (catchUp !== undefined)
    return catchUp.stored.some(isTarget) ? undefined : { kind: "noTarget" };
  return raft.status.transferTo === null
    ? { kind: "notLeader", leaderId: null }
    : { kind: "inProgress" };
}

/** Rejects an address that Raft would accept, but that no peer could reach. */
function validate(change: MembershipChange): MembershipError | undefined {
  if (change.kind === "addLearner" || change.kind === "update") {
    for (const field of ["peerUrl", "apiUrl"] as const) {
      const url = change.address[field];
      if (url === undefined) continue;
      if (!URL.canParse(url)) return { kind: "badAddress", field, why: "is not a valid URL" };
      if (!/^https?:$/.test(new URL(url).protocol))
        return { kind: "badAddress", field, why: "is not an HTTP or HTTPS URL" };
    }
  }
  return undefined;
}

/**
 * Why the learner that `change` promotes cannot vote yet. Raft knows nothing of instance IDs, so a
 * learner without one must never reach it: the learner could catch up before Raft's next step.
 */
function learnerError(
  { driver: { raft, tables } }: Node,
  change: MembershipChange,
): MembershipError | undefined {
  if (change.kind !== "promote" && change.kind !== "replace") return undefined;
  const { role, membership } = raft.status;
  const learner = change.kind === "promote" ? change.id : change.by;
  // Raft gives the result in these cases.
  if (role !== "leader" || !membership.learners.includes(learner)) return undefined;
  if (change.kind === "replace" && !membership.voters.includes(change.id)) return undefined;
  const isRegistered = tables.get("nodes", learner) !== undefined;
  return raft.promotionError(learner) ?? (isRegistered ? undefined : { kind: "instanceUnknown" });
}

/**
 * Rejects a change that leaves only diverged voters. A repair needs the snapshot of a healthy
 * leader, so they would never serve again. Nothing could undo that, so `force` does not allow it.
 */
function repairError(
  { driver, stateCheck }: Node,
  change: MembershipChange,
): MembershipError | undefined {
  if (change.kind !== "remove" && change.kind !== "replace") return undefined;
  const { role, membership } = driver.raft.status;
  if (role !== "leader" || !membership.voters.includes(change.id)) return undefined;
  const voters = membership.voters.filter((id) => id !== change.id);
  if (change.kind === "replace") voters.push(change.by);
  const isStranded = voters.length > 0 && voters.every((id) => stateCheck.mayNeedRepair(id));
  return isStranded ? { kind: "lastHealthyVoter", voters } : undefined;
}

/**
 * Checks that a member responds at its new peer URL, and that it and its peers will accept each
 * other's certificates. An address takes effect when it is appended, so a wrong one could cost the
 * quorum that is needed to correct it.
 */
async function probe(
  { driver, network }: Node,
  { id, address: { peerUrl }, force }: Extract<MembershipChange, { readonly kind: "update" }>,
  timeoutMs: number,
): Promise<MembershipError | undefined> {
  const { role, memberships } = driver.raft.status;
  const addresses = memberships.at(-1)?.membership.addresses ?? {};
  const known = own(addresses, id);
  if (
    force === true ||
    role !== "leader" ||
    known === undefined ||
    peerUrl === undefined ||
    peerUrl === known.peerUrl
  )
    return undefined;
  const others = Object.entries(addresses).flatMap(([other, address]) =>
    other === id ? [] : [{ id: toNodeId(other), peerUrl: address.peerUrl }],
  );
  const failures = await Promise.all([
    network
      .probe?.(id, peerUrl, timeoutMs)
      .then(
        (failure) =>
          failure &&
          `the leader cannot reach it there: ${failure}. Start the node at this URL first, or use force`,
      ),
    ...plainCallers({ id, peerUrl }, others).map(async (caller) => {
      const { hostname, port } = new URL(caller.peerUrl);
      const tlsUrl = `https://${hostname}:${port === "" ? 80 : port}`;
      const failure = await network.probe?.(caller.id, tlsUrl, timeoutMs);
      if (failure === undefined) return undefined;
      return (
        `members with https:// URLs would reject ${caller.id}, which fails a TLS check at ${tlsUrl}: ${failure}. ` +
        `First run ${caller.id} with a peer certificate, and update its http:// peer URL to a host that the certificate names`
      );
    }),
  ]);
  const why = failures.find((failure) => failure !== undefined);
  return why === undefined ? undefined : { kind: "memberUnreachable", peerUrl, why };
}

type Peer = { readonly id: NodeId; readonly peerUrl: string };

/**
 * The members with an http:// URL that the change makes call an https:// one. Such a caller's
 * certificate must identify it at its own URL. Its peer port presents the same certificate, so a
 * probe over TLS shows whether it does.
 */
function plainCallers(updated: Peer, others: readonly Peer[]): readonly Peer[] {
  const usesTls = ({ peerUrl }: Peer) => peerUrl.startsWith("https:");
  if (usesTls(updated)) return others.filter((other) => !usesTls(other));
  return others.some(usesTls) ? [updated] : [];
}

/**
 * Logs the caller for the audit log, because a membership entry has no field for it. The change is
 * proposed only if this command succeeds. Apply checks the caller's permission again.
 */
async function recordCaller(
  { driver, service }: Node,
  change: MembershipChange,
  options: CallOptions,
): Promise<
  Result<
    null,
    AccessError | Extract<MembershipResult, { readonly kind: "refused" | "shuttingDown" }>
  >
> {
  const isIdentified = options.caller.kind === "principal" || options.origin !== undefined;
  const isSupported = readMeta(driver.tables).clusterVersion >= clusterVersionMin;
  // A follower will reject the change anyway.
  if (!isIdentified || !isSupported || driver.raft.status.role !== "leader") return ok(null);
  const ids = change.kind === "replace" ? [change.id, change.by] : [change.id];
  const recorded = await service.execute<"membershipAsk">(
    { kind: "membershipAsk", ids },
    { ...options, requestId: null },
  );
  if (recorded.ok) return ok(null);
  const { error } = recorded;
  if (
    error.kind === "unauthenticated" ||
    error.kind === "permissionDenied" ||
    error.kind === "shuttingDown"
  )
    return err(error);
  return err({ kind: "refused", refusal: { kind: "notLeader", leaderId: null } });
}
