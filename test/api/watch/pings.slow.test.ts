import { expect, onTestFinished, test, vi } from "vitest";
import { useWatchApi } from "./watch-fixture.ts";

const watched = useWatchApi();

test("a ping that asks for it says whether a quorum has confirmed the node", async () => {
  const client = await watched.client(watched.api);
  expect(await client.ask("ping", {})).toEqual({ ok: true });
  expect(await client.ask("ping", { confirm: true })).toEqual({ ok: true, current: true });

  const { promise, resolve } = Promise.withResolvers();
  const confirm = vi.spyOn(watched.api.service, "confirmCurrent").mockReturnValue(promise);
  onTestFinished(() => confirm.mockRestore());
  const first = client.ask("ping", { confirm: true });
  // Only one waits at a time.
  expect(await client.ask("ping", { confirm: true })).toEqual({ ok: true });
  resolve({ ok: false, error: { kind: "noLeader" } });
  expect(await first).toEqual({ ok: true, current: false });
});

test("a socket is told the members' URLs at first, and again when they change", async () => {
  const { service } = watched.api;
  const client = await watched.client(watched.api);
  const position = { ...service.position(), memberUrls: "http://a:7001 http://b:7001" };
  expect(client.of("hello")[0].members.urls).toBe(service.position().memberUrls);

  const spy = vi.spyOn(service, "position").mockReturnValue(position);
  onTestFinished(() => spy.mockRestore());
  await client.until(() => client.of("members").length > 0);
  expect(client.of("members")).toEqual([
    { urls: position.memberUrls, position: `${position.storeId}.${position.appliedIndex}` },
  ]);
});
