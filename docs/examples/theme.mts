import { createClient, unwrap } from "@keyhold/client";
import { z } from "zod";

const local = "http://127.0.0.1:7001,http://127.0.0.1:7002,http://127.0.0.1:7003";
const endpoints = (process.env.KEYHOLD_ENDPOINTS ?? local).split(",");
const client = createClient({ endpoints, name: "web-1" });

// A copy of everything under app/, which follows every change, even if a node fails.
const schema = z.object({ theme: z.string() });
const app = client.config.live("app/", { schema, defaults: { theme: "plain" } });
await unwrap(app.ready()); // `unwrap` returns the value of a call, or throws its error.
app.onChange(({ value }) => console.log("the theme is now", value.theme));

// The client renews the lock while the function runs. `guard` rejects the write if the lock is lost.
await unwrap(
  client.locks.using("deploy", { ttlMs: 15_000, waitMs: 30_000 }, async (hold) => {
    console.log(`holding the lock with fencing token ${hold.fence}`);
    await unwrap(client.config.put("app/theme", "blue", { guard: hold }));
  }),
);
