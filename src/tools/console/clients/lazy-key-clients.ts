import { lazy } from "../design/lazy.tsx";

/** Loaded after the value that it stands beside. */
export const KeyClients = lazy(async () => (await import("./key-clients.tsx")).KeyClients);
