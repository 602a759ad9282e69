/**
 * Wraps the service for a simulated process's API. Whenever the service settles a promise or calls back, the API's streams may
 * have work to do, which must finish before the next simulated event.
 */
import type { KeyholdService } from "../../../src/service/service.ts";

/** Returns `service`, changed to call `touched` before each result reaches the API. */
export function heardService(service: KeyholdService, touched: () => void): KeyholdService {
  const heard = <Value>(answer: Promise<Value>): Promise<Value> => {
    answer.then(touched, touched);
    return answer;
  };
  return {
    execute: (command, options) => heard(service.execute(command, options)),
    check: (command, options) => heard(service.check(command, options)),
    acquire: (command, options) => heard(service.acquire(command, options)),
    read: (query, options) => heard(service.read(query, options)),
    changeMembership: (change, options) => heard(service.changeMembership(change, options)),
    transferLeadership: (to, options) => heard(service.transferLeadership(to, options)),
    whenReached: (revision, options) => heard(service.whenReached(revision, options)),
    openWatch: (options) =>
      service.openWatch({
        ...options,
        onReady: () => {
          touched();
          options.onReady();
        },
      }),
    openSnapshot: (targets, options) => service.openSnapshot(targets, options),
    visibleTargets: (targets, options) => heard(service.visibleTargets(targets, options)),
    identify: (token, options) => heard(service.identify(token, options)),
    permissionsOf: (caller) => service.permissionsOf(caller),
    isNoOp: (command, caller) => service.isNoOp(command, caller),
    catchUp: (options) => heard(service.catchUp(options)),
    statusFor: (options) => service.statusFor(options),
    remainingMs: (leaseId, holds) => service.remainingMs(leaseId, holds),
    position: () => service.position(),
    status: () => service.status(),
  };
}
