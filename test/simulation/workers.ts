/**
 * Distributes seeds over worker processes. Each runs the bundled `main.ts` on its share and prints
 * its totals as JSON lines.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { addTotals, type BatchTotals, emptyTotals } from "./batch.ts";
import { noneReplaced, type Replaced, withSimulatorScript } from "./bundle.ts";

/**
 * A run creates much short-lived garbage. With this young generation, collection takes 5 % of the
 * time instead of 10 %.
 */
const semiSpaceMib = 64;

export type WorkerOptions = {
  readonly workers: number;
  readonly from: number;
  /** Arguments for every worker, in addition to its seed range. */
  readonly arguments: readonly string[];
  /** Replacement source files. Default: none. */
  readonly replaced?: Replaced;
  /** Workers that take longer are killed. */
  readonly timeoutMs: number;
  readonly progress: (totals: BatchTotals) => void;
};

/** Runs the workers to completion and sums their totals. Rejects if a worker crashes. */
export async function runWithWorkers(options: WorkerOptions): Promise<BatchTotals> {
  const newest = new Map<number, BatchTotals>();
  const sum = (): BatchTotals => {
    const totals = emptyTotals();
    for (const part of newest.values()) addTotals(totals, part);
    return totals;
  };
  await withSimulatorScript(options.replaced ?? noneReplaced, (script) =>
    Promise.all(
      Array.from({ length: options.workers }, (_, worker) =>
        runWorker(script, options, worker, (totals) => {
          newest.set(worker, totals);
          options.progress(sum());
        }),
      ),
    ),
  );
  return sum();
}

async function runWorker(
  script: string,
  options: WorkerOptions,
  worker: number,
  onTotals: (totals: BatchTotals) => void,
): Promise<void> {
  const { from, workers, timeoutMs } = options;
  const share = ["--from", String(from + worker), "--step", String(workers), "--report"];
  const child: ChildProcess = spawn(
    process.execPath,
    [`--max-semi-space-size=${semiSpaceMib}`, script, ...share, ...options.arguments],
    { stdio: ["ignore", "pipe", "pipe"] },
  );
  const { stdout, stderr } = child;
  if (stdout === null || stderr === null) throw new Error("a worker without pipes");
  let stderrTail = "";
  stderr.on("data", (text: Buffer) => {
    stderrTail = (stderrTail + text.toString()).slice(-4000);
  });
  createInterface({ input: stdout }).on("line", (line) =>
    onTotals(JSON.parse(line) as BatchTotals),
  );
  await new Promise<void>((resolve, reject) => {
    const timer = setTimeout(() => {
      child.kill("SIGKILL");
      reject(new Error(`worker ${worker} took more than ${timeoutMs} ms`));
    }, timeoutMs);
    child.on("error", reject);
    child.on("close", (code) => {
      clearTimeout(timer);
      if (code === 0) resolve();
      else reject(new Error(`worker ${worker} ended with ${code}: ${stderrTail}`));
    });
  });
}
