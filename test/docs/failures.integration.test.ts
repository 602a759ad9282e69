/**
 * Runs every example of the pages, the doc comments and the SDK's sample programs against a node
 * that denies it, and across a restart of its node.
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { startGuardedApi } from "../kit/api/guarded-api.ts";
import { freePorts } from "../kit/ports.ts";
import { eventually, until } from "../kit/until.ts";
import { startExampleNode } from "./example-node.ts";
import { type ExampleRun, startExamples } from "./example-runner.ts";
import { allExamples, type Example } from "./examples.ts";
import { allPages, blocksOf } from "./pages.ts";
import { Shell } from "./shell.ts";

const examples = allExamples();
const denial = /unauthenticated|permission_denied/;

type Tap = { readonly url: string; readonly wire: { received: string } };

/** A port that leads to the node at `target`, and records what the node sends. */
async function tap(target: string): Promise<Tap> {
  const wire = { received: "" };
  const server = createServer((client) => {
    const node = connect(Number(new URL(target).port), "127.0.0.1");
    node.on("data", (chunk) => {
      wire.received += chunk;
    });
    node.on("error", () => client.destroy()).pipe(client);
    client.on("error", () => node.destroy()).pipe(node);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, wire };
}

async function startGuarded() {
  const api = await startGuardedApi({ etcdApi: true });
  onTestFinished(() => api.on.stop());
  return api;
}

/** A program that runs to its end must fail. For any other example, printing the error is enough. */
function hasReported({
  code,
  isProgram,
  failure,
  printed,
  wire,
}: Example & ExampleRun & Tap): boolean {
  if (failure !== undefined) return true;
  if (isProgram && /^(await )?client\.(close|shutdown)\(/m.test(code)) return false;
  const details = wire.received.match(/(?<="detail":")[^"\\]+/g) ?? [];
  // On a busy machine, a live config can time out before the denial arrives.
  return [...details, "unauthenticated", "permission_denied", "no node returned"].some((text) =>
    printed.includes(text),
  );
}

const placesOf = (found: readonly Example[]) => found.map(({ place }) => place);

test("every example that a node denies fails or prints the error", async () => {
  const { on } = await startGuarded();
  const careless = {
    place: "a careless example",
    code: 'await client.config.put("a", 1);\nconsole.log("done");',
    isProgram: false,
  };
  // A provider reports a denial only when its timeout has passed.
  // On a busy machine, any other call must not time out before its denial has arrived.
  const optionsOf = ({ code }: Example) => {
    if (code.includes("KeyholdProvider")) return { requestTimeoutMs: 3_000 };
    return code.includes(".live(") ? {} : { requestTimeoutMs: 120_000 };
  };
  const runs = startExamples(
    await Promise.all(
      [careless, ...examples].map(async (one) => ({
        ...one,
        options: optionsOf(one),
        ...(await tap(on.url)),
      })),
    ),
  );

  await eventually(() => {
    const pending = runs.filter((run) => !run.isEvaluated && !hasReported(run));
    expect(placesOf(pending)).toEqual([]);
    const denied = runs.filter(({ wire }) => denial.test(wire.received));
    expect(placesOf(denied.filter((run) => !hasReported(run)))).toEqual([careless.place]);
    // An example that breaks before its first request has shown nothing.
    const calls = /^[^/\n]*await .*\bclient\.(?!shutdown)/m;
    const untried = runs.filter((run) => calls.test(run.code) && !denied.includes(run));
    const unexplained = untried.filter(
      ({ code }) => !/\.listen\(|process\.on\("message"/.test(code),
    );
    expect(unexplained.map(({ place, failure }) => `${place}: ${failure}`)).toEqual([]);
  });
});

test("every example whose write under a lock is denied reports that, and records no success", async () => {
  const writers = examples.filter(
    ({ code }) => /guard: hold|lock: hold/.test(code) && !code.includes(".listen("),
  );
  expect(writers.length).toBeGreaterThan(3);
  // Each has its own node, because several use the same lock.
  const placed = writers.map(async (example) => {
    const api = await startGuarded();
    const token = await api.principal([
      { kind: "lock", verbs: ["read", "acquire"], prefix: "" },
      { kind: "config", verbs: ["read"], prefix: "" },
    ]);
    return { ...example, options: { token }, ...(await tap(api.on.url)) };
  });
  const runs = startExamples(await Promise.all(placed));

  await eventually(async () => {
    const open = runs.filter((run) => !denial.test(run.wire.received) || !hasReported(run));
    expect(placesOf(open)).toEqual([]);
    for (const { place, code, url, options } of runs) {
      if (!code.includes(".jobs.")) continue;
      const headers = { authorization: `Bearer ${options.token}` };
      const records = await (await fetch(`${url}/v1/jobs`, { headers })).text();
      expect(records, place).toMatch(/"failed"|"failing"/);
    }
  });
});

test("every shell block that a node denies fails and prints the error", async () => {
  const { on } = await startGuarded();
  const [ownPort = 0] = await freePorts(1);
  const withPorts = (text: string) =>
    text.replaceAll(/\b700[1-3]\b/g, new URL(on.url).port).replaceAll(/\b3000\b/g, `${ownPort}`);
  // The commands of one page call its server.
  const servers = examples.filter(({ code }) => code.includes(".listen(3000"));
  const started = startExamples(servers.map((server) => ({ ...server, url: on.url, ownPort })));
  await until(() => started.every(({ printed }) => printed.includes("listening")));

  const silent: string[] = [];
  for (const page of allPages()) {
    const blocks = blocksOf(page).filter(
      ({ kind, language }) => `${kind} ${language}` === "run sh",
    );
    if (blocks.length === 0) continue;
    const shell = new Shell(on.url);
    for (const { place, text } of blocks) {
      const { output, errors, code } = await shell.run(place, withPorts(text));
      if (code === 0 || !/unauthenticated|token|\b401\b/.test(output + errors))
        silent.push(`${place} exits with ${code}: ${output}${errors}`);
    }
  }
  expect(silent).toEqual([]);
});

test("every example that keeps running still works after a graceful restart of its node", async () => {
  const node = await startExampleNode();
  const lasting = /\.(watch|live|observe|lead|join|schedule)\(|\bio\(|new (Cron|KeyholdProvider)/;
  // One with a `declare` needs a value from the reader.
  const chosen = examples
    .filter(({ code }) => lasting.test(code) && !/^declare /m.test(code))
    // So many start more slowly together than one would alone.
    .map((one) => ({
      ...one,
      code: one.code.replaceAll(/\btimeoutMs: [\d_]+/g, "timeoutMs: 60_000"),
    }));
  const runs = startExamples(
    await Promise.all(chosen.map(async (one) => ({ ...one, ...(await tap(node.url)) }))),
  );
  const read = async (path: string) => (await fetch(node.url + path)).text();
  const watches = async () => Number(/^keyhold_watches (\d+)/m.exec(await read("/metrics"))?.[1]);
  const prefixes = new Set(chosen.flatMap(({ code }) => code.match(/(?<=")[\w/-]+\/(?=")/g) ?? []));
  /** Writes a key under every prefix that an example names. */
  const poke = async (word: string) => {
    for (const prefix of prefixes) {
      const request = { method: "PUT", headers: { "content-type": "application/json" } };
      await fetch(`${node.url}/v1/config/${prefix}poke`, { ...request, body: `"${word}"` });
    }
  };
  const reactions = (word: string) => ({
    received: placesOf(runs.filter(({ wire }) => wire.received.includes(word))),
    printed: placesOf(runs.filter(({ printed }) => printed.includes(word))),
  });
  const states = () => runs.map(({ place, failure, isEvaluated }) => [place, failure, isEvaluated]);

  // Nothing says that an example has reached its steady state, so wait until a whole second
  // changes nothing. That is also the period of every schedule.
  const observe = async (word: string) => {
    await poke(word);
    await sleep(1_000);
    return { ...reactions(word), watches: await watches(), states: states() };
  };
  await until(() =>
    runs.every((run) => run.isEvaluated || run.wire.received !== "" || run.failure),
  );
  // This one ends by itself, which can take more than a second.
  const finite = runs.filter(({ place }) => place === "openapi/example.ts");
  await until(() => finite.every((run) => run.isEvaluated || run.failure !== undefined));
  let before = await observe("first");
  let round = 0;
  await eventually(async () => {
    const earlier = before;
    before = await observe(`round ${++round}.`);
    expect(before).toEqual(earlier);
  });
  expect(runs.flatMap(({ place, failure }) => (failure ? `${place}: ${failure}` : []))).toEqual([]);
  expect(before.printed.length).toBeGreaterThan(2);

  await node.restart();
  const restartedAtMs = Date.now();

  await eventually(async () => expect(await observe(`round ${++round}.`)).toEqual(before));
  await eventually(async () => {
    const jobs: { name: string; tick: number }[] = JSON.parse(await read("/v1/jobs")).items;
    expect(jobs).not.toEqual([]);
    expect(jobs.filter(({ tick }) => tick < restartedAtMs)).toEqual([]);
  });
});
