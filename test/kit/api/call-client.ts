import { expect, onTestFinished } from "vitest";
import type { Schemas } from "../../../api/contract/contract.ts";
import { type StartOptions, send, startApi, type TestApi } from "./harness.ts";
import { WatchClient } from "./watch-client.ts";

export type CallAnswer = Omit<Schemas["SocketAnswer"], "body"> & {
  readonly body: Record<string, unknown>;
};

/** An API that stops when the test ends. */
export async function ownApi(options: StartOptions = {}): Promise<TestApi> {
  const api = await startApi(options);
  onTestFinished(() => api.stop());
  return api;
}

/** Sends calls. The test fails if a message is not as documented, or a call has two answers. */
export class CallClient extends WatchClient {
  #lastId = 0;

  static async open(api: TestApi, options: Record<string, unknown> = {}): Promise<CallClient> {
    const client = new CallClient(api, options);
    onTestFinished(() => {
      client.close();
      expect(client.faults).toEqual([]);
      expect(new Set(client.answers.map(({ id }) => id)).size).toBe(client.answers.length);
    });
    await client.until(() => client.of("hello").length === 1);
    return client;
  }

  get answers(): readonly CallAnswer[] {
    return this.of("answers").flatMap((message) => message["answers"] as CallAnswer[]);
  }

  get greeting(): NonNullable<Schemas["Hello"]["calls"]> {
    return this.of("hello")[0]?.["calls"] as never;
  }

  async allowWrites(api: TestApi, headers: Record<string, string> = {}): Promise<this> {
    const body = { operations: [], connectionId: this.greeting.connectionId };
    await send(api, "POST", "/v1/batch", { body, headers });
    await this.until(() => this.of("calls:writable").length === 1);
    return this;
  }

  /** Sends one message. Its calls are numbered from 1 for each client. */
  all(calls: readonly object[], message: object = {}): Promise<CallAnswer[]> {
    const numbered = calls.map((call) => ({ id: ++this.#lastId, timeoutMs: 10_000, ...call }));
    this.socket.emit("calls", JSON.stringify({ ...message, calls: numbered }));
    return Promise.all(numbered.map(({ id }) => this.answerTo(id)));
  }

  call(operation: object, fields: object = {}, message: object = {}): Promise<CallAnswer> {
    void this.all([{ operation, ...fields }], message);
    return this.answerTo(this.#lastId);
  }

  async answerTo(id: number): Promise<CallAnswer> {
    const find = () => this.answers.find((answer) => answer.id === id);
    await this.until(() => find() !== undefined);
    return find() as CallAnswer;
  }
}

/** The error code of each answer, with its limit if it has one, or else its status. */
export function outcomes(answers: readonly CallAnswer[]): readonly unknown[] {
  return answers.map(({ status, body }) =>
    status < 400 ? status : [body["code"], body["limit"]].filter(Boolean).join(" "),
  );
}
