/** Observes this process's calls of `node:fs`, and makes them fail. LMDB's own calls bypass it. */
import fs, { constants, existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { dirname, relative } from "node:path";
import { onTestFinished } from "vitest";

/** `traceFiles` and `openFilesIn` look descriptors up in /proc. */
export const canTrace = process.platform === "linux";

/**
 * Routes calls of `owner[name]` through `handler`, also those of named imports, until the test ends
 * or the result is called.
 */
export function intercept(owner: object, name: string, handler): () => void {
  const real = owner[name];
  const proxy = new Proxy(real, {
    apply: (_, self, args) => handler.call(self, real.bind(self), ...args),
  });
  const restore = () => {
    if (owner[name] !== proxy) return;
    owner[name] = real;
    syncBuiltinESMExports();
  };
  owner[name] = proxy;
  syncBuiltinESMExports();
  onTestFinished(restore);
  return restore;
}

export function systemError(code: string | number): Error {
  return Object.assign(new Error(`${code}: injected`), { code });
}

/** Makes the calls of `owner[name]` throw whose first argument matches `path`. */
export function failCalls(owner: object, name: string, code: string | number, path = /(?:)/) {
  return intercept(owner, name, (real, ...args) => {
    if (!path.test(String(args[0]))) return real(...args);
    if (owner === fs.promises) return Promise.reject(systemError(code));
    throw systemError(code);
  });
}

/** The files at and below `root` that this process has open. Without /proc it finds none. */
export function openFilesIn(root: string): string[] {
  return (canTrace ? readdirSync("/proc/self/fd") : [])
    .map((fd) => pathOf(Number(fd)))
    .filter((path) => path.startsWith(root));
}

/** The steps that replace a file atomically and durably. */
export function replacing(path: string, draft = `${path}.new`): string[] {
  return [`write ${draft}`, `sync ${draft}`, `rename ${draft} ${path}`, `sync ${dirname(path)}`];
}

/**
 * Returns the changes and syncs below `root` that had completed when `action` did, in order, such as
 * `sync log/a`. `write through` is a write with O_DSYNC. Repeats of a step count once. A call that
 * starts before the previous one has completed adds `overlap`, which reveals a missing `await`.
 * `note` adds a step of the test's own.
 */
export async function traceFiles(
  root: string,
  action: (note: (step: string) => void) => unknown,
): Promise<string[]> {
  const steps: string[] = [];
  let inFlight = 0;
  const note = (step: string) => {
    if (steps.at(-1)?.replace(/^create/, "write") === step) steps.pop();
    steps.push(step);
  };
  const begin = (verb: string, args) => {
    const paths = args.slice(0, ["rename", "link"].includes(verb) ? 2 : 1).map(pathOf);
    // No start relies on locks and probes.
    if (!paths[0].startsWith(root) || /LOCK|PROBE|lock\.mdb/.test(paths[0])) return () => {};
    if (inFlight++ > 0) note("overlap");
    const changesNothing = existsSync(paths[0])
      ? verb === "create" || verb === "mkdir"
      : verb === "remove";
    const call = verb === "write" && writesThrough(args[0]) ? "write through" : verb;
    return () => {
      inFlight--;
      if (!changesNothing)
        note([call, ...paths.map((path) => relative(root, path) || ".")].join(" "));
    };
  };
  const blocking =
    (verb) =>
    (real, ...args) => {
      begin(verb, args)();
      return real(...args);
    };
  const withCallback =
    (verb) =>
    (real, ...args) => {
      const [end, done] = [begin(verb, args), args.pop()];
      real(...args, (...results) => {
        end();
        done(...results);
      });
    };
  const promised = (verb) =>
    function (real, ...args) {
      const end = begin(verb, this?.fd === undefined ? args : [this.fd]);
      return real(...args).finally(end);
    };

  const handle = await fs.promises.open(root);
  await handle.close();
  const traced = [
    [fs, blocking, { writeSync: "write", writeFileSync: "write", rmSync: "remove" }],
    [fs, blocking, { mkdirSync: "mkdir", renameSync: "rename", linkSync: "link" }],
    [fs, blocking, { fsyncSync: "sync", fdatasyncSync: "sync" }],
    [fs, withCallback, { write: "write", mkdir: "mkdir", fsync: "sync", fdatasync: "sync" }],
    [fs.promises, promised, { open: "create", mkdir: "mkdir", rename: "rename" }],
    [fs.promises, promised, { rm: "remove", unlink: "remove" }],
    [
      Object.getPrototypeOf(handle),
      promised,
      { writeFile: "write", sync: "sync", datasync: "sync" },
    ],
  ] as const;
  const restores = traced.flatMap(([owner, style, verbs]) =>
    Object.entries(verbs).map(([name, verb]) => intercept(owner, name, style(verb))),
  );
  try {
    await action(note);
    return [...steps];
  } finally {
    for (const restore of restores) restore();
  }
}

function pathOf(file: unknown): string {
  if (typeof file !== "number") return String(file);
  try {
    return readlinkSync(`/proc/self/fd/${file}`);
  } catch {
    return "closed";
  }
}

function writesThrough(file: unknown): boolean {
  if (typeof file !== "number") return false;
  const [, flags] = /flags:\s*(\d+)/.exec(readFileSync(`/proc/self/fdinfo/${file}`, "utf8"));
  return (Number.parseInt(flags, 8) & constants.O_DSYNC) !== 0;
}
