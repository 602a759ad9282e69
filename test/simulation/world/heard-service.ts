/**
 * This file is the service as the API of a simulated process sees it: whenever it settles a promise or calls back, something may go on in the
 * streams of the API, which must have ended before the next thing happens.
 */
import type { KeyholdService } from "../../../src/service/service.ts";

/** `service`, which says `touched` before the API hears from it. */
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
