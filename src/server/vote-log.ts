import type { EventLogger } from "./event-log.ts";

/** Returns a function to call periodically with `NodeStatus.voteWithheld`. It logs each change. */
export function voteLog(logger: EventLogger): (cause: string | null) => void {
  let logged: string | null = null;
  return (cause) => {
    if (cause === logged) return;
    logged = cause;
    if (cause === null) logger.info({}, "this node votes again");
    else logger.warn({}, `this node does not vote: ${cause}`);
  };
}
