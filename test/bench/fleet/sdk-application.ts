/** An application on Keyhold, written as a user would write it. */
import { openWatchSocket } from "../../../openapi/client/connection/socket.ts";
import type { Hold } from "../../../openapi/client/index.ts";
import type { Tally } from "./tally.ts";
import { type Application, type ApplicationPlan, configPrefix, markName } from "./workload.ts";

/** The variable names the `index.js` of a released SDK, which must find our socket.io-client. */
const { createClient } = await import(
  process.env["FLEET_SDK"] ?? "../../../openapi/client/index.ts"
);

export function startSdkApplication(plan: ApplicationPlan, tally: Tally): Application {
  // With a `ca`, a client has its own connection pool, also for plain HTTP.
  const { endpoints, ca, token, ttlMs } = plan;
  let parsedMark = 0;
  const openSocket: typeof openWatchSocket = (options) => {
    const socket = openWatchSocket(options);
    socket.on("watch:events", ({ watchId, batches, ack }) => {
      parsedMark = batches.at(-1).events[0].value;
      tally.noteChange(application);
      if (ack) socket.emit("watch:ack", { watchId });
    });
    return {
      ...socket,
      on: (name, handler) => name === "watch:events" || socket.on(name, handler),
    };
  };
  const connect = (options = {}) =>
    createClient({
      ...options,
      endpoints,
      ca,
      token,
      // The report counts the same events.
      environment: { warn: () => undefined, ...(plan.minimal && { openSocket }) },
      hooks: {
        call: ({ operation }) => {
          if (operation === "keepAliveLease") tally.count("renewalCalls");
          return () => undefined;
        },
        retry: ({ operation, detail }) => tally.countRetry(operation, detail),
      },
    });
  const client = connect(plan.minimal && { callsOver: "socket" });
  const lockClient = plan.socketRenewals ? client : connect({ callsOver: "rest" });

  const live = client.config.live(configPrefix);
  let hold: Hold | undefined;
  let isClosed = false;
  const application: Application = {
    mark: () => Math.max(parsedMark, Number(live.value?.[markName] ?? 0)),
    isLive: () => live.status.state === "live",
    fence: () => hold?.fence,
    hasLostLock: () => hold?.state === "lost",
    close: () => {
      isClosed = true;
      client.close();
      lockClient.close();
    },
  };
  live.onChange(() => tally.noteChange(application));
  live.onStatus(({ state }) => {
    if (state === "away") tally.count("away");
    tally.compare(application);
  });

  const acquire = async () => {
    while (hold === undefined && !isClosed) {
      const acquired = await lockClient.locks.acquire(plan.lockName, { ttlMs, waitMs: 20_000 });
      if (acquired.ok) hold = acquired.value;
      else tally.countRetry("acquire failed", acquired.error.code);
    }
    hold?.onState((state) => state === "jeopardy" && tally.count("jeopardy"));
  };
  void acquire();
  return application;
}
