/**
 * Lets many examples share one process. Each gets its own `console` and `process`, and the parent
 * receives what it prints and how it ends. example-runner.ts is the parent's side.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { Console } from "node:console";
import { Socket } from "node:net";
import { Writable } from "node:stream";
import * as sdk from "@keyhold/client";
import { cacheFile } from "@keyhold/client/node";
import { KeyholdProvider } from "@keyhold/client/openfeature";
import * as postgres from "@keyhold/client/postgres";
import { fencedRedis } from "@keyhold/client/redis";
import { OpenFeature } from "@openfeature/server-sdk";
import { Pool } from "pg";
import { z } from "zod";

const current = new AsyncLocalStorage();
/** False in a process that an example has forked. */
const isHost = process.argv[1] === import.meta.filename;

/** What the doc comments use without an import. No example reaches a database without a lock. */
Object.assign(globalThis, sdk, postgres, { cacheFile, fencedRedis, KeyholdProvider, OpenFeature });
globalThis.Redis = class {};
globalThis.Pool = Pool;
globalThis.z = z;

const { connect } = Socket.prototype;
Socket.prototype.connect = function (...args) {
  const [{ host, port }] = args.flat();
  const allowed = process.env.EXAMPLE_PORTS.split(",");
  if (host === "127.0.0.1" && allowed.includes(String(port))) return connect.apply(this, args);
  throw new Error(`an example tried to connect to ${host}:${port}, which is not its node`);
};

export function scopeOf(id) {
  if (!isHost) return { console, process };
  const stdout = new Writable({
    write(chunk, _encoding, done) {
      process.send({ id, printed: String(chunk) });
      done();
    },
  });
  const exit = (code) => process.send(code ? { id, failure: `exit code ${code}` } : { id });
  const own = { argv: process.argv.slice(0, 2), env: process.env, pid: process.pid };
  return {
    console: new Console(stdout),
    process: {
      ...own,
      stdout,
      stderr: stdout,
      on() {},
      once() {},
      exit,
      set exitCode(code) {
        exit(code);
      },
    },
  };
}

function fail(error) {
  const id = current.getStore();
  if (id === undefined) throw error;
  process.send({ id, failure: String(error) });
}

if (isHost) {
  // The SDK's own warnings go to the global console.
  console.warn = (...parts) => scopeOf(current.getStore()).console.warn(...parts);
  process.on("uncaughtException", fail).on("unhandledRejection", fail);
  process.on("disconnect", () => process.exit());
  for (const [id, file] of process.argv.slice(2).entries())
    current.run(id, () => import(file).then(() => process.send({ id, isEvaluated: true }), fail));
}
