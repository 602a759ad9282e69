/**
 * Resumes a watch on another node from a saved revision, without the SDK. Start a cluster with
 * `make run`, then:
 *   node openapi/resume.ts [URL of one node] [URL of another]
 */
import { io } from "socket.io-client";
import type {
  ConfigWritten,
  WatchError,
  WatchEvents,
  WatchOpen,
  WatchOpenAck,
} from "./generated/types.ts";

const [first = "http://127.0.0.1:7001", second = "http://127.0.0.1:7002"] = process.argv.slice(2);
const say = (line: string) => process.stdout.write(`${line}\n`);

const saved = await put("slow");
await put("fast");

const socket = io(`${second}/watch`, { path: "/v1/socket.io", transports: ["websocket"] });
socket.on("hello", () => {
  const from = { revision: saved.revision + 1 };
  const open: WatchOpen = {
    watchId: "modes",
    targets: [{ kind: "config", key: "app/mode" }],
    from,
    storeId: saved.storeId,
  };
  socket.emit("watch:open", open, (response: WatchOpenAck) =>
    response.ok ? say("opened") : fail(response.error),
  );
});
socket.on("watch:events", ({ batches, ack }: WatchEvents) => {
  if (ack) socket.emit("watch:ack", { watchId: "modes" });
  for (const event of batches.flatMap((batch) => batch.events)) {
    if (event.kind === "configPut") say(`${event.key} = ${JSON.stringify(event.value)}`);
  }
  socket.close();
});
socket.on("watch:error", fail);
socket.on("connect_error", (error) => {
  throw error;
});
socket.on("disconnect", (reason) => {
  if (reason !== "io client disconnect") throw new Error(`the connection was lost: ${reason}`);
});

function fail({ code, detail }: WatchError): never {
  throw new Error(`${code}: ${detail}`);
}

/** Writes `app/mode`, and returns the position that a client would save. */
async function put(
  value: string,
): Promise<{ readonly revision: number; readonly storeId: string }> {
  const response = await fetch(`${first}/v1/config/app/mode`, {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(value),
  });
  if (!response.ok) throw new Error(`the write failed: ${await response.text()}`);
  const { modRevision } = (await response.json()) as ConfigWritten;
  return { revision: modRevision, storeId: response.headers.get("keyhold-store") ?? "" };
}
