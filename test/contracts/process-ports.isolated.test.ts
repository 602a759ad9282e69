/** The ports of time, logging, bootstrap, the API and the SDK: the real ones and the simulator's. */
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { pino } from "pino";
import { describe, expect, test } from "vitest";
import { hostEnvironment } from "../../openapi/client/environment.ts";
import { recordsIn } from "../../src/node/bootstrap/ports.ts";
import { realPorts } from "../../src/node/bootstrap/real-ports.ts";
import { realApiPorts } from "../../src/server/real-ports.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { SdkMachine } from "../simulation/clients/sdk-machine.ts";
import { SdkProcess } from "../simulation/clients/sdk-process.ts";
import { scripted } from "../simulation/scripted.ts";
import { recordsOf } from "../simulation/world/process-ports.ts";
import { silentLog } from "../simulation/world/silent-log.ts";
import { Startup } from "../simulation/world/startup.ts";

/**
 * The required members of a port, read from its declaration. Tests are not type-checked, so this is
 * what notices a member that a stand-in lacks.
 */
function membersOf(file: string, name: string): string[] {
  const source = readFileSync(new URL(`../../${file}`, import.meta.url), "utf8");
  const body = new RegExp(`^export (?:type|interface) ${name} (?:= )?\\{$([^]*?)^\\}`, "m").exec(
    source,
  )?.[1];
  const members = [...(body ?? "").matchAll(/^ {2}(?:readonly )?(\w+)[:(<]/gm)].map(([, it]) => it);
  if (members.length === 0) throw new Error(`${file} declares no port ${name}`);
  return members;
}

function missingIn(implementation, file: string, name: string): string[] {
  return membersOf(file, name).filter((member) => implementation[member] === undefined);
}

async function real() {
  const dataDir = temporaryDirectory();
  const config = {
    nodeId: "n0",
    dataDir,
    tickMs: 10,
    electionTicks: 10,
    insecure: true,
    peerSecret: "",
    peerCertFile: "",
    restoreFrom: "",
  };
  const log = pino({ enabled: false });
  return {
    log,
    api: realApiPorts(),
    bootstrap: realPorts(config, { credentials: undefined, clusterSize: () => 1, log }),
    records: recordsIn(dataDir),
    sdk: hostEnvironment,
    until: async (isDone) => {
      while (!isDone()) await delay(1);
    },
  };
}

async function simulated() {
  const { cluster, node, runUntil } = scripted(1, 1);
  const { scheduler, streams } = cluster;
  await runUntil(() => node(0).alive);
  const records = recordsOf(node(1), { streams, injectsFaults: () => false });
  const startup = new Startup(node(1).id, {
    records,
    scheduler,
    clock: node(1).clock,
    firstMembers: [],
    joins: [],
  });
  const random = streams.sdk;
  const machine = new SdkMachine(0, { scheduler, random, rate: 1 });
  const { ports, service } = node(0).process.api.standIns;
  return {
    log: silentLog,
    api: ports,
    service,
    node: node(0).process.ports,
    bootstrap: startup.ports(),
    records,
    sdk: new SdkProcess(machine, { random, name: "c", endpoints: ["http://n0:2"] }).environment,
    until: async (isDone) => {
      scheduler.touched();
      await scheduler.settled();
      expect(await runUntil(isDone)).toBe(true);
    },
  };
}

test("a logger without `error` is reported", () => {
  const log = { info: () => undefined, warn: () => undefined };
  expect(missingIn(log, "src/node/bootstrap/ports.ts", "BootstrapLog")).toEqual(["error"]);
});

test("the simulated API sees every method of the service", async () => {
  const { service } = await simulated();
  expect(missingIn(service, "src/core/service/types.ts", "KeyholdService")).toEqual([]);
});

test.each([
  ["Disk", "src/core/replica/ports.ts", "disk"],
  ["Snapshots", "src/core/replica/ports.ts", "snapshots"],
  ["Network", "src/core/replica/ports.ts", "network"],
  ["Clock", "src/core/replica/ports.ts", "clock"],
  ["EventLoop", "src/core/replica/ports.ts", "eventLoop"],
  ["Timers", "src/core/replica/ports.ts", "timers"],
])("a simulated node has every member of %s", async (name, file, port) => {
  const { node } = await simulated();
  expect(missingIn(node[port], file, name)).toEqual([]);
});

describe.each([
  ["the real ports", real],
  ["the simulator's ports", simulated],
])("%s", (_, open) => {
  test.each([
    ["BootstrapLog", "src/node/bootstrap/ports.ts", ({ log }) => log],
    ["BootstrapPorts", "src/node/bootstrap/ports.ts", ({ bootstrap }) => bootstrap],
    ["DirectoryRecords", "src/node/bootstrap/ports.ts", ({ records }) => records],
    ["Logger", "src/core/base/logger.ts", ({ log }) => log],
    ["ApiPorts", "api/ports.ts", ({ api }) => api],
    ["Clock", "src/core/replica/ports.ts", ({ api }) => api.clock],
    ["EventLoop", "src/core/replica/ports.ts", ({ api }) => api.eventLoop],
    ["Timers", "src/core/replica/ports.ts", ({ api }) => api.timers],
    ["Environment", "openapi/client/environment.ts", ({ sdk }) => sdk],
    ["Clock", "openapi/client/environment.ts", ({ sdk }) => sdk.clock],
  ])("have every member of %s in %s", async (name, file, portOf) => {
    expect(missingIn(portOf(await open()), file, name)).toEqual([]);
  });

  test("run deferred tasks in order, after the current call", async () => {
    const { api, until } = await open();
    const ran = [];
    for (const task of [1, 2]) api.eventLoop.soon(() => ran.push(task));
    expect(ran).toEqual([]);
    await until(() => ran.length === 2);
    expect(ran).toEqual([1, 2]);
  });

  test.each([
    ["a node", ({ api }) => [api.clock, api.timers.after]],
    ["the SDK", ({ sdk }) => [sdk.clock, sdk.clock.setTimer]],
  ])("fire a timer of %s once and later, unless it is cancelled", async (_, timeOf) => {
    const ports = await open();
    const [clock, setTimer] = timeOf(ports);
    const startMs = clock.monotonicMs();
    const fired = [];
    setTimer(1, () => fired.push("cancelled"))();
    setTimer(0, () => fired.push("first"));
    const cancel = setTimer(30, () => fired.push("last"));
    expect(fired).toEqual([]);
    await ports.until(() => fired.includes("last"));
    cancel();
    expect(fired).toEqual(["first", "last"]);
    expect(clock.monotonicMs()).toBeGreaterThan(startMs);
  });

  test("repeat a periodic timer until it is cancelled", async () => {
    const { api, until } = await open();
    let ticks = 0;
    let isOver = false;
    const cancel = api.timers.every(2, () => {
      if (++ticks < 3) return;
      cancel();
      api.timers.after(20, () => {
        isOver = true;
      });
    });
    await until(() => isOver);
    expect(ticks).toBe(3);
  });

  test.each(["before", "during"])("end a pause that is aborted %s it", async (when) => {
    const { bootstrap, until } = await open();
    const end = new AbortController();
    let isOver = false;
    if (when === "before") end.abort();
    void bootstrap.pause(3_600_000, end.signal).then(() => {
      isOver = true;
    });
    end.abort();
    await until(() => isOver);
    expect(isOver).toBe(true);
  });

  test("resolve an address to itself", async () => {
    const { bootstrap } = await open();
    const url = "http://127.0.0.1:7300";
    expect(await bootstrap.resolve(url)).toEqual({ ok: true, value: [url] });
  });

  test("start with empty records, and keep the peers that were written", async () => {
    const { records } = await open();
    expect(records.readIdentity()).toBeUndefined();
    expect(records.readPeers()).toEqual({ incarnations: new Map(), damaged: undefined });
    const peer = {
      instanceId: "i",
      incarnationNumber: 1,
      incarnationId: "r",
      ancestors: [],
      forgotten: 0,
    };
    records.writePeers(new Map([["n2", peer]]));
    expect(records.readPeers().incarnations).toEqual(new Map([["n2", peer]]));
  });

  test("make distinct UUIDs, secrets and request ids", async () => {
    const { api, sdk } = await open();
    expect(api.newId()).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
    expect(api.newSecret()).toMatch(/^[\w-]{43}$/);
    for (const make of [api.newId, api.newSecret, sdk.newRequestId])
      expect(make()).not.toBe(make());
  });

  test("have no value for an unset variable, and throw for a missing file", async () => {
    const { sdk } = await open();
    expect(sdk.variable("KEYHOLD_NEVER_SET")).toBeUndefined();
    expect(() => sdk.readFile(`${temporaryDirectory()}/missing`)).toThrow(/missing/);
  });
});
