/**
 * Runs before each file that shares its process with others. It fails a file that does something
 * whose effect a later file could see, so that no result depends on which files share a process.
 */
import { ChildProcess } from "node:child_process";
import { Server, Socket } from "node:net";
import { afterAll, vi } from "vitest";

/** The globals that Vitest, `fetch`, the SDK and libraries such as lmdb add for themselves. */
const libraryGlobal = /^(__|Symbol\((\$\$jest-|undici\.|keyhold\.workCalls\.))/;
/** The SDK has this one until its unchecked failures are collected. It only warns their clients. */
const isOwnListener = ({ name }: { name: string }) => name !== "reportUnseenAtExit";

const violations = new Set<string>();

const allowAgain = [
  forbid(Socket.prototype, "connect", "opens a socket"),
  forbid(Server.prototype, "listen", "opens a socket"),
  forbid(ChildProcess.prototype, "spawn", "starts a process"),
  forbid(vi, "mock", "mocks a module"),
  forbid(vi, "doMock", "mocks a module"),
  // They would also catch the timers that an earlier file's client sets while it closes.
  forbid(vi, "useFakeTimers", "uses fake timers"),
];
const before = processState();

afterAll(() => {
  for (const allow of allowAgain) allow();
  vi.restoreAllMocks().unstubAllEnvs().unstubAllGlobals();

  const after = processState();
  for (const name of new Set([...before.keys(), ...after.keys()]))
    if (!Object.is(before.get(name), after.get(name))) violations.add(`changes ${name}`);
  if (violations.size > 0) throw isolationError();
});

/** The violation is also recorded, because the code under test may catch the error. */
function forbid(owner: object, method: string, what: string): () => void {
  const original = owner[method];
  owner[method] = () => {
    violations.add(what);
    throw isolationError();
  };
  return () => {
    owner[method] = original;
  };
}

function isolationError(): Error {
  const what = [...violations].join(" and ");
  return new Error(`This file ${what}, so it needs its own process. Name it *.isolated.test.ts.`);
}

function processState(): ReadonlyMap<string, unknown> {
  const state = new Map<string, unknown>([["the working directory", process.cwd()]]);
  for (const [name, value] of Object.entries(process.env)) state.set(`process.env.${name}`, value);
  for (const event of process.eventNames()) {
    const { length } = process.listeners(event).filter(isOwnListener);
    if (length > 0) state.set(`the listeners of ${String(event)}`, length);
  }
  for (const key of Reflect.ownKeys(globalThis))
    if (!libraryGlobal.test(String(key))) state.set(`the global ${String(key)}`, globalOf(key));
  return state;
}

/** Node.js prints a warning when its own getter of `localStorage` runs. */
function globalOf(key: string | symbol): unknown {
  const getter = key === "localStorage" && Object.getOwnPropertyDescriptor(globalThis, key)?.get;
  return getter || globalThis[key];
}
