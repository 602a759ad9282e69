/**
 * Files outside the data directory. They may be on a mount that hangs, or be a FIFO that nothing
 * writes to.
 */

import fs from "node:fs";
import { resolve } from "node:path";
import { promisify } from "node:util";
import { type Helper, HelperUnavailable, helperOnDemand } from "./helper-process.ts";
import { fileText } from "./text-file.ts";

export type FileCalls = Pick<Helper, "call" | "keepAlive">;

/** The calls of a helper, in this process and without a timeout. */
export const inProcess: FileCalls = {
  call: (async (name: keyof typeof fs, ...args: number[]) => {
    if (name !== "read") return Reflect.apply(promisify(fs[name] as () => void), fs, args);
    const [fd = -1, bytesMax = 0] = args;
    const { buffer, bytesRead } = await promisify(fs.read)(
      fd,
      Buffer.alloc(bytesMax),
      0,
      bytesMax,
      null,
    );
    return buffer.subarray(0, bytesRead);
  }) as FileCalls["call"],
  keepAlive: () => () => undefined,
};

/**
 * Returns where to run the calls for the absolute `path`: in the helper, unless it cannot run them.
 */
export async function callsFor(path: string, start: () => Helper): Promise<FileCalls> {
  // In another process, a path such as /dev/stdin or /dev/fd/3 is another file.
  if (/^\/(dev|proc)(\/|$)/.test(path)) return inProcess;
  const helper = start();
  const isUnavailable = await helper.call("stat", "/").then(
    () => false,
    (error: unknown) => error instanceof HelperUnavailable,
  );
  // Certificates must still be reloaded, and backups written, on a node that can no longer start a
  // process.
  return isUnavailable ? inProcess : helper;
}

/**
 * The timeout is no multiple of a polling interval, so that it does not keep interrupting the reads
 * of other files.
 */
const reader = helperOnDemand({ title: "files", threads: 16, timeoutMs: 8_300 });

/** Reads a small file. Rejects with the code ETIMEDOUT if it hangs. */
export async function readText(path: string): Promise<string> {
  return (await readWithMode(path)).text;
}

export type FileText = { readonly text: string; readonly mode: number };

export async function readWithMode(path: string, through?: FileCalls): Promise<FileText> {
  const absolute = resolve(path);
  const calls = through ?? (await callsFor(absolute, reader));
  const text = fileText(path, await calls.call("readFile", absolute));
  return { text, mode: (await calls.call("stat", absolute)).mode };
}
