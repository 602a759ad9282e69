/**
 * Wraps the service for a simulated process's API. Whenever the service settles a promise or calls
 * back, the API's streams may have work to do, which must finish before the next simulated event.
 */
import type { KeyholdService } from "../../../src/core/service/service.ts";

/** Returns `service`, changed to call `touched` before each result reaches the API. */
export function observedService(service: KeyholdService, touched: () => void): KeyholdService {
  const observed = <Value>(answer: Promise<Value>): Promise<Value> => {
    answer.then(touched, touched);
    return answer;
  };
  return {
    execute: (command, options) => observed(service.execute(command, options)),
    noteRejected: (requestId) => service.noteRejected(requestId),
    awaitFollowed: (options) => observed(service.awaitFollowed(options)),
    hasExecuted: (options) => service.hasExecuted(options),
    check: (command, options) => observed(service.check(command, options)),
    acquire: (command, options) => observed(service.acquire(command, options)),
    read: (query, options) => observed(service.read(query, options)),
    changeMembership: (change, options) => observed(service.changeMembership(change, options)),
    transferLeadership: (to, options) => observed(service.transferLeadership(to, options)),
    whenReached: (revision, options) => observed(service.whenReached(revision, options)),
    confirmCurrent: (options) => observed(service.confirmCurrent(options)),
    currentForMs: () => service.currentForMs(),
    openWatch: (options) =>
      service.openWatch({
        ...options,
        onReady: () => {
          touched();
          options.onReady();
        },
      }),
    watchJob: (name, onChange) =>
      service.watchJob(name, () => {
        touched();
        onChange();
      }),
    listen: (listener) => service.listen(listener),
    openSnapshot: (targets, options) => service.openSnapshot(targets, options),
    visibleTargets: (targets, options) => observed(service.visibleTargets(targets, options)),
    identify: (token, options) => observed(service.identify(token, options)),
    expiringTokens: () => service.expiringTokens(),
    permissionsOf: (caller) => service.permissionsOf(caller),
    isNoOp: (command, caller) => service.isNoOp(command, caller),
    catchUp: (options) => observed(service.catchUp(options)),
    statusFor: (options) => service.statusFor(options),
    breakOf: (hold, caller) => service.breakOf(hold, caller),
    remainingMs: (leaseId, holds) => service.remainingMs(leaseId, holds),
    historyEpoch: () => service.historyEpoch(),
    position: () => service.position(),
    stalenessMs: () => service.stalenessMs(),
    status: () => service.status(),
  };
}
