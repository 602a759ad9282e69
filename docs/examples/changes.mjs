import { io } from "socket.io-client";

const [node] = (process.env.KEYHOLD_ENDPOINTS ?? "http://127.0.0.1:7001").split(",");
const options = { path: "/v1/socket.io", transports: ["websocket"] };
const socket = io(new URL("/watch", node).href, options);
const watch = { watchId: "app", targets: [{ kind: "config", prefix: "app/" }], from: "now" };
const retry = (error) => {
  console.error(error);
  socket.disconnect();
};

socket.on("hello", () => socket.emit("watch:open", watch, ({ ok, error }) => ok || retry(error)));
socket.on("watch:synced", () => console.log("watching"));
socket.on("watch:events", ({ watchId, batches, ack }) => {
  for (const { events } of batches)
    for (const { kind, key, value } of events) console.log(kind, key, value);
  if (ack) socket.emit("watch:ack", { watchId });
});
socket.on("watch:error", retry);
socket.on("connect_error", (error) => console.error(error.data ?? error.message));
socket.on("disconnect", () => setTimeout(() => socket.connect(), 1_000));
