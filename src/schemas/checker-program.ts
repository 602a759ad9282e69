/**
 * This file is the program of the checker: JavaScript as a text, because the node itself runs from TypeScript, compiled, or bundled into one file, and a
 * file of its own would have to be found from each. It answers each message, in order.
 */

/** Bytes that may stay from earlier checks: the rest of the memory is for the next one. ajv never lets go of a schema that it has tried. */
const keptBytesMax = 64 * 1024 * 1024;
/** Characters of a path, or of what is wrong: the names in a value may be long. */
const textMax = 200;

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
 * Needs `--expose-gc`, and the paths of ajv and its formats as arguments. Says `"ready"`, then one answer for each `{ schema, values }`, and ends with its channel to
 * the node.
 */
export const checkerProgram = `
"use strict";
const { closeSync, existsSync, fstatSync, readdirSync, writeFileSync } = require("node:fs");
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
const watchdog = new Worker(${JSON.stringify(watchdogProgram)}, { eval: true, workerData: steps });
const { Ajv2020 } = require(process.argv[1]);
const addFormats = require(process.argv[2]);
process.title = "keyhold schemas";
let ajv;
const kept = new Map();
renew();

function renew() {
  // A keyword that nobody knows is a typing error. Schemas with the same $id must not meet.
  ajv = new Ajv2020({ strict: false, strictSchema: true, addUsedSchema: false, logger: false });
  addFormats(ajv);
  // With it a check would give a promise, which says nothing of the value.
  ajv.removeKeyword("$async");
  kept.clear();
}

function validatorOf(text) {
  const known = kept.get(text);
  if (known !== undefined) return known;
  const validate = ajv.compile(JSON.parse(text));
  kept.set(text, validate);
  return validate;
}

function faultOf(validate, bytes) {
  let value;
  try {
    value = JSON.parse(Buffer.from(bytes).toString());
  } catch {
    return { path: "", message: "is no JSON" };
  }
  if (validate(value) === true) return null;
  const { instancePath, message, params } = validate.errors[0];
  const extra = params.additionalProperty ?? params.unevaluatedProperty;
  const allowed = params.allowedValues === undefined ? "" : ": " + JSON.stringify(params.allowedValues).slice(1, -1);
  const path = extra === undefined ? instancePath : instancePath + "/" + extra;
  const what = extra === undefined ? message + allowed : "is not a known property";
  return { path: path.slice(0, ${textMax}), message: what.slice(0, ${textMax}) };
}

function answerTo({ schema, values }) {
  try {
    const validate = validatorOf(schema);
    return { ok: true, value: values.map((bytes) => faultOf(validate, bytes)) };
  } catch (error) {
    return { ok: false, error: { kind: "unusable", why: String(error.message).slice(0, ${textMax}) } };
  }
}

function makeRoom() {
  const isFull = () => getHeapStatistics().used_heap_size > ${keptBytesMax};
  if (isFull()) gc();
  if (isFull()) {
    renew();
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
watchdog.once("online", () => {
  watchdog.unref();
  process.send("ready");
});
`;
