// The checker's main program. It is a string so that it can close inherited files before it loads anything.
import { textMax } from "./check.ts";

/** Compiled schemas are dropped when the heap holds more than this, so that the rest of the memory is free for the next check. */
const keptBytesMax = 64 * 1024 * 1024;

/** Milliseconds of a processor for one check, however many values it has: a value of a MiB takes some 20. */
export const checkMsMax = 1_000;
/** Milliseconds between two looks at how much a check has taken. */
const lookMs = 100;

/**
 * A thread of the checker, which ends it when a check takes too much, also if the node is gone by then. `steps` is odd while one is under
 * way. It goes by the processor: on a busy machine a second may pass in which the check did not run at all.
 */
const watchdogProgram = `
const steps = require("node:worker_threads").workerData;
for (;;) {
  const step = Atomics.load(steps, 0);
  const began = process.cpuUsage();
  while (Atomics.wait(steps, 0, step, step % 2 === 0 ? Infinity : ${lookMs}) === "timed-out") {
    const { user, system } = process.cpuUsage(began);
    if (user + system > ${checkMsMax} * 1000) process.kill(process.pid, "SIGALRM");
  }
}
`;

/**
 * Needs `--expose-gc`. Its arguments are the URL of the validator module and, optionally, the path of a `require` hook. It sends `"ready"`,
 * then one response for each `{ schema, values }`, and exits when its channel to the node closes.
 */
export const checkerProgram = `
"use strict";
const { closeSync, existsSync, fstatSync, readdirSync, writeFileSync } = require("node:fs");
const { fileURLToPath } = require("node:url");
const { getHeapStatistics } = require("node:v8");
const { Worker } = require("node:worker_threads");
// LMDB lets programs inherit its file. Held here, that of a replaced state would keep its room on the disk.
for (const fd of existsSync("/dev/fd") ? readdirSync("/dev/fd") : []) {
  try {
    if (fstatSync(Number(fd)).isFile()) closeSync(Number(fd));
  } catch {
    // The descriptor by which the list was read is in it, and closed by now.
  }
}
try {
  // Who sends a schema can make this process abort, and its memory has the values of others.
  writeFileSync("/proc/self/coredump_filter", "0");
} catch {
  // Only Linux has it.
}
const steps = new Int32Array(new SharedArrayBuffer(4));
const watchdog = new Worker(${JSON.stringify(watchdogProgram)}, { eval: true, execArgv: [], workerData: steps });
process.title = "keyhold schemas";
let compileSchema;
const kept = new Map();

function answerTo({ schema, values }) {
  try {
    const validate = kept.get(schema) ?? compileSchema(schema);
    kept.set(schema, validate);
    return { ok: true, value: values.map(validate) };
  } catch (error) {
    const why = error instanceof RangeError ? "the schema or the value is nested too deeply" : String(error.message);
    return { ok: false, error: { kind: "unusable", why: why.slice(0, ${2 * textMax}) } };
  }
}

function makeRoom() {
  const isFull = () => getHeapStatistics().used_heap_size > ${keptBytesMax};
  if (isFull()) gc();
  if (isFull()) {
    kept.clear();
    gc();
  }
}

function step() {
  Atomics.add(steps, 0, 1);
  Atomics.notify(steps, 0);
}

process.on("message", (asked) => {
  makeRoom();
  step();
  const answer = answerTo(asked);
  step();
  process.send(answer);
});
watchdog.once("online", async () => {
  const [, url, hook] = process.argv;
  if (hook !== undefined) require(hook);
  ({ compileSchema } = hook === undefined ? await import(url) : require(fileURLToPath(url)));
  watchdog.unref();
  process.send("ready");
});
`;
