import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { toRevision } from "../../../../src/core/service/service.ts";
import { checkSchema } from "../../../kit/api/contract-recorder.ts";
import { send, sendRaw, startApi, type TestApi } from "../../../kit/api/harness.ts";

type Line = Readonly<Record<string, unknown>>;

export function describeSnapshots(api: () => TestApi): void {
  test("every line matches the spec, and the last has the checksum of the others", async () => {
    await send(api(), "PUT", "/v1/config/snap/text", {
      headers: { "content-type": "application/json" },
      body: '{ "a":\n 1.50 }',
    });
    await send(api(), "PUT", "/v1/config/snap/bytes", {
      headers: { "content-type": "application/octet-stream" },
      body: Buffer.from([0, 255, 10]),
    });
    const lock = await send(api(), "POST", "/v1/locks/snap/lock/acquire", {
      body: { ttlMs: 60_000, owner: "me" },
    });
    const answer = await send(api(), "GET", "/v1/snapshot");
    const lines = linesOf(answer.text);
    for (const line of lines) checkSchema("SnapshotLine", line);
    expect(lines[0]).toMatchObject({
      kind: "keyhold",
      storeId: "store-test",
      revision: api().service.position().revision,
    });
    expect(lines.find(({ key }) => key === "snap/text")).toMatchObject({
      value: '{ "a":\n 1.50 }',
      version: 1,
    });
    expect(lines.find(({ key }) => key === "snap/bytes")).toMatchObject({
      value: "AP8K",
      encoding: "base64",
    });
    expect(lines.find(({ kind, name }) => kind === "lock" && name === "snap/lock")).toMatchObject({
      holders: [{ owner: "me", fence: lock.body["fence"] }],
    });
    const end = answer.text.lastIndexOf("\n", answer.text.length - 2) + 1;
    const sha256 = createHash("sha256").update(answer.text.slice(0, end)).digest("hex");
    expect(lines.at(-1)).toEqual({ kind: "end", lines: lines.length - 1, sha256 });
    expect((await send(api(), "HEAD", "/v1/snapshot")).status).toBe(200);
  });

  test("a snapshot of many chunks excludes concurrent writes", async () => {
    const large = "x".repeat(200_000);
    for (let i = 0; i < 8; i++)
      await send(api(), "PUT", `/v1/config/many/${i}`, { body: { large, round: 1 } });
    const asked = sendRaw(api(), "GET", "/v1/snapshot");
    const { revision } = api().service.position();
    let answered = false;
    void asked.then(() => {
      answered = true;
    });
    let written = 0;
    while (!answered) {
      await send(api(), "PUT", `/v1/config/many/${written % 8}`, { body: { round: 2 } });
      written++;
    }
    const lines = linesOf((await asked).text);
    const head = Number(lines[0]?.["revision"]);
    expect(written).toBeGreaterThan(0);
    expect(head).toBeGreaterThanOrEqual(revision);
    expect(
      lines.every(({ kind, modRevision }) => kind !== "config" || Number(modRevision) <= head),
    ).toBe(true);
    expect(lines.filter(({ key }) => String(key).startsWith("many/"))).toHaveLength(8);
    expect(lines.at(-1)?.["kind"]).toBe("end");
  });

  test("a snapshot that fails is aborted without an end line", async () => {
    const other = await startApi();
    try {
      const { openSnapshot } = other.service;
      let closed = 0;
      other.service.openSnapshot = (targets, options) => {
        const opened = openSnapshot(targets, options);
        if (!opened.ok) return opened;
        const next = () =>
          ({ ok: false, error: { kind: "compacted", compactRevision: toRevision(9) } }) as const;
        return {
          ok: true,
          value: {
            revision: toRevision(1),
            cursor: null,
            next,
            skip: () => {},
            close: () => void closed++,
          },
        };
      };
      await expect(sendRaw(other, "GET", "/v1/snapshot")).rejects.toThrow("aborted");
      expect(closed).toBe(1);
      expect(
        other.logged.find(({ message }) => message === "response aborted")?.fields,
      ).toMatchObject({
        why: expect.stringContaining("compacted"),
      });
    } finally {
      await other.stop();
    }
  });
}

function linesOf(text: string): readonly Line[] {
  return text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as Line);
}
