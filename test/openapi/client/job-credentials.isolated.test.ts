import { expect, test } from "vitest";
import { maskedUrlsIn } from "../../../openapi/client/base/masked-url.ts";
import { logTextOf } from "../../../openapi/client/jobs/failure-text.ts";
import { withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

test.each([
  ["GET https://user:password@host/path failed", "GET https://***@host/path failed"],
  ["https://token@github.com/a/b.git", "https://***@github.com/a/b.git"],
  ["redis://:password@cache:6379", "redis://***@cache:6379"],
  ["mongodb+srv://u:p@a,b/db", "mongodb+srv://***@a,b/db"],
  ["jdbc:postgresql://u:1234@[::1]:5432/db", "jdbc:postgresql://***@[::1]:5432/db"],
  ["postgres://u:p@ss/w#r?d@db/shop", "postgres://***@db/shop"],
  ["smtp://me@example.org:pass/word@mail", "smtp://***@mail"],
  [
    "amqp://a:b@one,amqp://c:d@two\nftp://e:f@three",
    "amqp://***@one,amqp://***@two\nftp://***@three",
  ],
  ["https://proxy/?to=https://u:p@host", "https://proxy/?to=https://***@host"],
  [
    '{"url":"https://u:p@host","by":"me@example.org"}',
    '{"url":"https://***@host","by":"me@example.org"}',
  ],
])("%j is masked as %j", (text, masked) => {
  expect([maskedUrlsIn(text), maskedUrlsIn(masked)]).toEqual([masked, masked]);
});

test.each([
  "at run (file:///app/node_modules/@keyhold/client/dist/index.js:1:2)",
  "at run (file:///C:/app/node_modules/@keyhold/client/dist/index.js:1:2)",
  "https://registry:8443/@scope/name",
  "http://[::1]:80/users/@me",
  "https://host?email=me@example.org",
  "https://host:443 rejected me@example.org",
])("%j has no credentials, and stays as it is", (text) => {
  expect(maskedUrlsIn(text)).toBe(text);
});

test("a job's credentials are not in its record, its error's detail or its log", async () => {
  const { jobs } = connect();
  const thrown = `cannot reach https://app:${"secret".repeat(1_000)}@api/x`;
  const { error } = await jobs.run("masked", { tick: 1, rerun: false }, () =>
    Promise.reject(thrown),
  );
  const masked = "cannot reach https://***@api/x";
  expect(logTextOf(error)).toBe(`tick 1 of job masked failed: ${masked}`);
  expect(error).toMatchObject({ detail: `tick 1 of job masked failed: ${masked}`, cause: thrown });
  // The SDK truncates this message before the "@", so the node alone could not have masked it.
  expect((await jobs.get("masked")).value.runs).toMatchObject([{ error: masked }]);
});
