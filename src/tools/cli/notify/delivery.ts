/** Turns reports into requests to the webhook, and repeats each one until it is accepted. */

import { createHash } from "node:crypto";
import type { KeyholdClient } from "../../../../openapi/client/index.ts";
import { at } from "../../../core/base/assert.ts";
import { exactJson } from "../../../core/base/exact-json.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { Masking, readSensitive } from "../cluster/masking.ts";
import { pause } from "../cluster/standby.ts";
import { consoleFragment, type Notification, type Report } from "./notifications.ts";
import { type RetryOptions, retry } from "./retry.ts";
import { slackIntervalMs, slackMessage } from "./slack.ts";
import { type ValueSource, withValues } from "./values.ts";
import { post, type Webhook } from "./webhook.ts";

export type DeliveryOptions = RetryOptions & {
  readonly client: KeyholdClient;
  /** Copies with the same name share a lock and a checkpoint. */
  readonly name: string;
  readonly webhook: Webhook;
  readonly slack: boolean;
  readonly values: boolean;
  readonly consoleUrl: string;
};

export type DatedReport = Report & { readonly revision: number; readonly wallTimeMs: number };

export class Delivery {
  readonly #options: DeliveryOptions;
  readonly #storeId: string;
  readonly #over: AbortSignal;
  #sentAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: DeliveryOptions, storeId: string, over: AbortSignal) {
    this.#options = options;
    this.#storeId = storeId;
    this.#over = over;
  }

  /** How long the next message must wait to stay within the receiver's rate limit. */
  get waitMs(): number {
    const intervalMs = this.#options.slack ? slackIntervalMs : 0;
    return Math.max(0, this.#sentAtMs + intervalMs - performance.now());
  }

  /** Resolves when the receiver has accepted all reports, in order, or when `over` aborts. */
  async deliver(reports: readonly DatedReport[]): Promise<void> {
    for (let sent = 0; sent < reports.length && !this.#over.aborted;) {
      if (this.waitMs > 0) await pause(this.#over, this.waitMs);
      sent += await (this.#options.slack
        ? this.#toSlack(reports.slice(sent))
        : this.#toWebhook(at(reports, sent)));
      this.#sentAtMs = performance.now();
    }
  }

  /** Sends as many reports as fit into one message, and returns their number. */
  async #toSlack(reports: readonly DatedReport[]): Promise<number> {
    let sent = 0;
    await this.#retry(at(reports, 0), async () => {
      const { message, count } = slackMessage(await this.#notificationsOf(reports));
      sent = count;
      return this.#post(reports.slice(0, count), message);
    });
    return sent;
  }

  async #toWebhook(report: DatedReport): Promise<number> {
    await this.#retry(report, async () =>
      this.#post([report], at(await this.#notificationsOf([report]), 0)),
    );
    return 1;
  }

  #retry({ type, revision }: DatedReport, attempt: () => ReturnType<typeof post>) {
    const what = `deliver ${type} of revision ${revision}`;
    return retry(what, attempt, { ...this.#options, over: this.#over });
  }

  #post(reports: readonly DatedReport[], message: object): ReturnType<typeof post> {
    const { name, webhook } = this.#options;
    // Every copy derives the same id, so that the receiver can drop duplicates.
    const parts = reports.flatMap(({ revision, type, request }) => [revision, type, request?.id]);
    const identity = JSON.stringify([name, this.#storeId, ...parts]);
    const id = `msg_${createHash("sha256").update(identity).digest("hex").slice(0, 32)}`;
    return post(webhook, { id, body: exactJson.stringify(message) }, this.#over);
  }

  /** Runs for each attempt: during an outage, a prefix may become sensitive or a value be purged. */
  async #notificationsOf(reports: readonly DatedReport[]): Promise<Notification[]> {
    const source = this.#options.values ? await this.#valueSource() : undefined;
    return Promise.all(
      reports.map(async (report) => {
        const { type, revision, wallTimeMs, ...content } = report;
        const url = this.#options.consoleUrl + consoleFragment(report);
        const changes = await withValues(report.changes, source);
        const data = { storeId: this.#storeId, revision, url, ...content, changes };
        return { type, timestamp: new Date(wallTimeMs).toISOString(), data };
      }),
    );
  }

  async #valueSource(): Promise<ValueSource> {
    const { config } = this.#options.client;
    return {
      isSensitive: await this.#sensitivity(),
      read: async ({ key, revision }) => {
        const read = await config.get(key, { revision, signal: this.#over });
        if (read.ok) return read.value;
        return read.error.code === "key_not_found" ? "absent" : "unavailable";
      },
    };
  }

  async #sensitivity(): Promise<(key: string) => boolean> {
    const { client, say } = this.#options;
    const sensitive = await readSensitive(client, { signal: this.#over });
    if (this.#over.aborted) return () => true;
    const masking = new Masking({}, sensitive, say);
    return (key) => masking.hides(stagedRoot + key);
  }
}
