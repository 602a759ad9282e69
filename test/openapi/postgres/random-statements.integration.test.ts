/** All or nothing, for random statements. PostgreSQL itself, without a fence, says what "all" is. */
import { once } from "node:events";
import * as fc from "fast-check";
import { Query } from "pg";
import { describe, expect, test } from "vitest";
import { fencedPostgres } from "../../../openapi/postgres/fenced-postgres.ts";
import { lacks } from "../../programs.ts";
import { holdOf, openPool, useDatabases } from "./database.ts";

const write = "INSERT INTO written VALUES ('?')";
const endings = ["COMMIT", "end work", "COMMIT AND CHAIN", "ROLLBACK", "abort and chain"];
const savepoints = ["SAVEPOINT s", "ROLLBACK TO s", "rollback work\nto savepoint s"];
const others = [
  "RELEASE s",
  "BEGIN",
  "CLOSE ALL",
  "RESET ALL",
  "DO $$ BEGIN EXECUTE 'CLOSE ALL'; END $$",
];
/** Each has an ending that is none, or a quote that could hide the next command. */
const decoys = [
  "SELECT 'it''s; COMMIT; --'",
  "SELECT 'C:\\', '; ROLLBACK; /*'",
  "SELECT E'a''\\'; END; ', e'\\\\'",
  "SELECT e'a'\n'\\'; END; '",
  "SELECT name'\\'",
  `SELECT 1 AS "; END; '", 2 AS a$b$, 3 AS é$$`,
  "SELECT $a$ $$; COMMIT; $A$;\nEND; ' $a$",
  "SELECT /* /* ' */; COMMIT; */ 1",
  "SELECT CASE WHEN true THEN 1 -- ; COMMIT; '\nEND",
  "CREATE OR REPLACE PROCEDURE p() BEGIN ATOMIC SELECT CASE WHEN true THEN 1 END;\nSELECT; END",
  "create or replace procedure p() begin  atomic end",
];

const command = fc.oneof(
  { weight: 5, arbitrary: fc.constant(write) },
  { weight: 5, arbitrary: fc.constantFrom(...decoys) },
  { weight: 4, arbitrary: fc.constantFrom(...savepoints) },
  { weight: 2, arbitrary: fc.constantFrom(...endings) },
  { weight: 2, arbitrary: fc.constantFrom(...others) },
  { weight: 1, arbitrary: fc.constant("TABLE missing") },
);

const forms = {
  promise: (tx, text) => tx.query(text),
  callback: (tx, text) => new Promise((done) => tx.query(text, done)),
  object: (tx, text) => once(tx.query(new Query(text)), "end"),
  unseen(tx, text) {
    const submit = (connection) => void connection.query(text);
    return once(tx.query(Object.assign(new Query({}), { submit })), "end");
  },
};

const statement = fc.record({
  commands: fc.array(command, { minLength: 1, maxLength: 3 }),
  separator: fc.constantFrom(";", " ;;\n", "; /* ; */", "; -- '\r"),
  form: fc.constantFrom(...Object.keys(forms)),
  isAwaited: fc.boolean(),
});

/** Writes a row, sets a savepoint, and then sends the statements and swallows their errors. */
async function send(tx, statements, hasFailed: boolean): Promise<void> {
  await tx.query(`${write}; SAVEPOINT s; ${hasFailed ? "TABLE missing" : ""}`).catch(String);
  const sent: Promise<unknown>[] = [];
  for (const [index, { commands, separator, form, isAwaited }] of statements.entries()) {
    const text = commands.join(separator);
    const result =
      text === write
        ? tx.query("INSERT INTO written VALUES ($1)", [index])
        : forms[form](tx, text.replaceAll("?", index));
    sent.push(result.catch(String));
    if (isAwaited) await sent.at(-1);
  }
  await Promise.all(sent);
}

describe.skipIf(lacks("postgres", "pgbouncer"))("a fenced transaction of random statements", () => {
  const createDatabase = useDatabases();

  test.each([false, true])("commits all or nothing, with pipeline: %s", async (pipeline) => {
    const { address, rows } = await createDatabase();
    await rows("CREATE TABLE written (id text)");
    const takeRows = async () => (await rows("DELETE FROM written RETURNING id")).flat().sort();
    const pool = openPool({ ...address, pipeline });
    const outcomes = new Set<string>();

    async function withoutFence(work): Promise<string[]> {
      const plain = await pool.connect();
      await plain.query("BEGIN");
      await work(plain);
      await plain.query("COMMIT").finally(() => plain.release());
      return takeRows();
    }

    const statements = fc.array(statement, { minLength: 1, maxLength: 6 });
    const property = fc.property(statements, fc.nat(3), fc.nat(3), async (all, start, end) => {
      const work = (tx) => send(tx, all, start === 3);
      const outcome = await fencedPostgres(pool)
        .transaction(holdOf(1), (tx) => work(tx).then(() => end === 3 && Promise.reject("thrown")))
        .then((done) => (done.ok ? "committed" : done.error.code), String);
      outcomes.add(outcome);
      const written = await takeRows();

      const mayFail =
        end === 3 || all.some(({ commands }) => commands.some((one) => endings.includes(one)));
      const expected = mayFail && outcome !== "committed" ? [] : await withoutFence(work);
      expect([outcome === "committed", written]).toEqual([expected.length > 0, expected]);
    });
    await fc.assert(property, { numRuns: 600 });
    expect([...outcomes]).toEqual(
      expect.arrayContaining(["committed", "postgres_failed", "thrown"]),
    );
  });
});
