// The program that the schema checker runs as a `Subprocess`.
import { textMax } from "./check.ts";

/**
 * Compiled schemas are dropped when the heap holds more than this, so that the rest of the memory
 * is free for the next check.
 */
const cacheBytesMax = 64 * 1024 * 1024;

/**
 * The CPU time limit of one check, however many values it has. A value of 1 MiB takes about 20 ms.
 */
export const checkMsMax = 1_000;
const pollMs = 100;

/**
 * A thread that kills the checker when a check exceeds its limit, even if the node has exited.
 * `steps` is odd during a check. It measures CPU time, because on a busy machine a check may not be
 * scheduled for a whole second.
 */
const watchdogProgram = `
const steps = require("node:worker_threads").workerData;
for (;;) {
  const step = Atomics.load(steps, 0);
  const began = process.cpuUsage();
  while (Atomics.wait(steps, 0, step, step % 2 === 0 ? Infinity : ${pollMs}) === "timed-out") {
    const { user, system } = process.cpuUsage(began);
    if (user + system > ${checkMsMax} * 1000) process.kill(process.pid, "SIGALRM");
  }
}
`;

/**
 * Needs `--expose-gc`. Its argument is the URL of the validator module. It responds to each
 * `{ schema, values }`, and exits when its channel to the node closes. The request `"ping"` checks
 * nothing, and shows that the validator has loaded.
 */
export const checkerProgram = `
const { getHeapStatistics } = require("node:v8");
const { Worker } = require("node:worker_threads");
try {
  // A client's schema can make this process abort, and a core dump would contain other clients' values.
  fs.writeFileSync("/proc/self/coredump_filter", "0");
} catch {
  // Only Linux has it.
}
const steps = new Int32Array(new SharedArrayBuffer(4));
const watchdog = new Worker(${JSON.stringify(watchdogProgram)}, { eval: true, execArgv: [], workerData: steps });
process.title = "keyhold schemas";
let compileSchema;
const cache = new Map();

function handle({ schema, values }) {
  try {
    const isNew = values.length === 0;
    const validate = (isNew ? undefined : cache.get(schema)) ?? compileSchema(schema, { isNew });
    cache.set(schema, validate);
    return { ok: true, value: values.map(validate) };
  } catch (error) {
    const why = error instanceof RangeError ? "the schema or the value is nested too deeply" : String(error.message);
    return { ok: false, error: { kind: "unusable", why: why.slice(0, ${2 * textMax}) } };
  }
}

function freeMemory() {
  const isFull = () => getHeapStatistics().used_heap_size > ${cacheBytesMax};
  if (isFull()) gc();
  if (isFull()) {
    cache.clear();
    gc();
  }
}

function step() {
  Atomics.add(steps, 0, 1);
  Atomics.notify(steps, 0);
}

function onRequest(request, respond) {
  if (request === "ping") return respond();
  freeMemory();
  step();
  const response = handle(request);
  step();
  respond(response);
}

watchdog.once("online", async () => {
  ({ compileSchema } = await import(process.argv[1]));
  serve(onRequest);
  watchdog.unref();
});
`;
