/** Replicas of one program, on manual clocks, in front of a real node. */
import { setImmediate as nextIteration } from "node:timers/promises";
import { onTestFinished } from "vitest";
import {
  type ClientOptions,
  createClient,
  type JobError,
  type JobFunction,
  type JobScheduleOptions,
} from "../../../openapi/client/index.ts";
import { ManualClock } from "./manual-clock.ts";

type Schedule = Partial<JobScheduleOptions>;

export class Replicas {
  /** Every start of a job: its owner, the tick's UTC day and time, and the attempt if above 1. */
  readonly starts: string[] = [];
  readonly errors: (JobError & { readonly owner: string })[] = [];
  readonly warnings: string[] = [];
  /** Replaces the node's response, or throws to lose the request. */
  intercept: (request: Request) => Response | undefined = () => undefined;
  readonly #given: { readonly url: string; readonly name: string } & Schedule;
  readonly #clocks = new Set<ManualClock>();
  #nowMs: number;
  readonly #inFlight = new Set<Promise<Response>>();

  constructor(time: string, given: { readonly url: string; readonly name: string } & Schedule) {
    this.#nowMs = Date.parse(time);
    this.#given = given;
  }

  get nowMs(): number {
    return this.#nowMs;
  }

  /** The errors since the last call, as owner and code. */
  reported(): string[] {
    return this.errors.splice(0).map(({ owner, code }) => `${owner} ${code}`);
  }

  connect({ skewMs = 0, ...options }: { readonly skewMs?: number } & Partial<ClientOptions> = {}) {
    const clock = new ManualClock();
    clock.moveWall(this.#nowMs + skewMs - clock.wallTimeMs());
    this.#clocks.add(clock);
    let isDead = false;
    const exchange = async (request: Request) => {
      const response = this.intercept(request) ?? (await fetch(request));
      return new Response(await response.text(), response);
    };
    const send = async (request: Request) => {
      if (isDead) throw new Error("the process has died");
      const sent = exchange(request).finally(() => this.#inFlight.delete(sent));
      this.#inFlight.add(sent);
      return sent;
    };
    const warn = (message: string) => this.warnings.push(message);
    const environment = { clock, fetch: send, warn };
    const client = createClient({ endpoints: [this.#given.url], environment, ...options });
    onTestFinished(client.close);
    const crash = () => {
      isDead = true;
      this.#clocks.delete(clock);
    };
    return { client, clock, crash };
  }

  /** Starts a replica that keeps the job on schedule. */
  async start(
    owner: string,
    { skewMs = 0, token, ...own }: Schedule & { skewMs?: number; token?: string } = {},
    job: JobFunction<unknown> = () => {},
  ) {
    const { url: _, name, ...shared } = this.#given;
    const replica = this.connect({ skewMs, ...(token === undefined ? {} : { token }) });
    const onError = (error: JobError) => this.errors.push({ ...error, owner });
    const terms = { cron: "0 * * * *", ttlMs: 600_000, rerun: true };
    const options = { ...terms, owner, onError, ...shared, ...own };
    const schedule = replica.client.jobs.schedule(name, options, (hold, run) => {
      const time = new Date(run.tick).toISOString().slice(8, 16);
      this.starts.push(`${owner} ${time}${run.attempt > 1 ? ` #${run.attempt}` : ""}`);
      return job(hold, run);
    });
    await this.settle();
    return { ...replica, ...schedule };
  }

  /** Waits until the replicas wait for nothing but their clocks. */
  async settle(): Promise<void> {
    for (let quiet = 0; quiet < 10; quiet = this.#inFlight.size > 0 ? 0 : quiet + 1) {
      await Promise.allSettled(this.#inFlight);
      await nextIteration();
    }
  }

  /** Lets time pass from timer to timer. */
  async pass(byMs: number): Promise<void> {
    await this.settle();
    for (let leftMs = byMs; leftMs > 0;) {
      const clocks = [...this.#clocks];
      const stepMs = Math.max(0, Math.min(leftMs, ...clocks.flatMap((clock) => clock.dueInMs())));
      for (const clock of clocks) clock.advance(stepMs);
      this.#nowMs += stepMs;
      leftMs -= stepMs;
      await this.settle();
    }
  }

  /** Skips idle time, and lets the last 15 seconds before `time` pass. */
  async goTo(time: string): Promise<void> {
    const skippedMs = Math.max(0, Date.parse(time) - 15_000 - this.#nowMs);
    for (const clock of this.#clocks) clock.moveWall(skippedMs);
    this.#nowMs += skippedMs;
    await this.pass(Date.parse(time) - this.#nowMs);
  }
}
