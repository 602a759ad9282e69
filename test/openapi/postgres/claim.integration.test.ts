/** The statement that claims the fences, and the ways in which it reaches PostgreSQL. */
import { types } from "pg";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { claimFence, fencedPostgres } from "../../../openapi/postgres/fenced-postgres.ts";
import { lacks } from "../../programs.ts";
import { holdOfSet, losable, neighbouringFences } from "../fences.ts";
import { failure, holdOf, keepOpen, openPool, pay, useDatabases } from "./database.ts";

/** A claim that waits for another transaction fails, instead of blocking its test. */
const impatient = "-c lock_timeout=5s";

async function connectTo(pool) {
  const client = await pool.connect();
  onTestFinished(() => client.release(true));
  return client;
}

describe.skipIf(lacks("postgres", "pgbouncer"))("in PostgreSQL,", () => {
  const createDatabase = useDatabases();
  async function setUp() {
    const database = await createDatabase();
    const fences = () => database.rows("SELECT store_id, fence FROM keyhold_fences ORDER BY name");
    return { ...database, fences, db: fencedPostgres(database.pool) };
  }

  test.each(neighbouringFences)("fence %d writes until %d has", async (earlier, later) => {
    const { db, fences, payments } = await setUp();
    for (const [index, fence] of [earlier, earlier, later, later].entries())
      await unwrap(db.transaction(holdOf(fence), pay(`${index}`)));
    expect(await db.transaction(holdOf(earlier), pay("stale"))).toMatchObject(
      failure("stale_fence", { name: "a", seen: later }),
    );
    await expect(
      db.transaction(holdOf(later), (tx) => claimFence(holdOf(earlier), tx)),
    ).rejects.toMatchObject({ cause: { code: "stale_fence", seen: later } });
    expect(await fences()).toEqual([["s1", `${later}`]]);
    expect(await payments()).toEqual(["0", "1", "2", "3"]);
  });

  describe.each(["a", "b", "c"])("a set of a, b and c whose lock %s", (name) => {
    const set = { a: 7, b: 8, c: 9 };

    test.each([
      ["has a later holder", "fence = 10", "stale_fence", 10],
      ["is from another store", "store_id = 's2'", "store_changed", "s2"],
    ])("%s does no work, and raises no fence", async (_, change, code, seen) => {
      const { db, rows, fences } = await setUp();
      await unwrap(db.transaction(holdOfSet({ a: 1, b: 2, c: 3 }), () => {}));
      await rows(`UPDATE keyhold_fences SET ${change} WHERE name = $1`, [name]);
      const before = await fences();
      const work = vi.fn();
      expect(await db.transaction(holdOfSet(set), work)).toMatchObject(
        failure(code, { name, seen }),
      );
      expect(work).not.toHaveBeenCalled();
      expect(await fences()).toEqual(before);
      expect(await rows("SELECT FROM keyhold_fences FOR UPDATE NOWAIT")).toHaveLength(3);
    });

    test("alone has risen raises that fence", async () => {
      const { db, fences } = await setUp();
      await unwrap(db.transaction(holdOfSet({ ...set, [name]: 1 }), () => {}));
      await unwrap(db.transaction(holdOfSet(set), () => {}));
      expect(await fences()).toEqual([
        ["s1", "7"],
        ["s1", "8"],
        ["s1", "9"],
      ]);
    });
  });

  test("a rejected claim leaves the fence as it was, even if its caller commits", async () => {
    const { db, fences } = await setUp();
    for (const hold of [holdOf(4), holdOf(4, { storeId: "s2" }), holdOf(6, { storeId: "s2" })]) {
      await unwrap(db.transaction(holdOf(5), (tx) => claimFence(hold, tx).catch(String)));
      expect(await fences()).toEqual([["s1", "5"]]);
    }
  });

  test("a hold that is lost while its claim waits is stale, and raises no fence", async () => {
    const { db, fences, untilBlocked } = await setUp();
    const { hold, lose } = losable(holdOf(2));
    const earlier = await keepOpen(db, holdOf(1), () => {});
    const waiting = db.transaction(hold, pay("lost"));
    await untilBlocked();
    lose();
    await earlier.finish();
    expect(await waiting).toMatchObject(failure("stale_fence", { name: "a", seen: 2 }));
    expect(await fences()).toEqual([["s1", "1"]]);
  });

  test.each([
    ["0", "100000"],
    ["99999", "99999"],
    ["100000", "100000"],
    ["100001", "100000"],
    ["3600000", "100000"],
  ])(
    "a TTL of 100 s turns timeouts of %s ms into %s ms, until the commit",
    async (before, inside) => {
      const { address } = await setUp();
      const names = [
        "statement_timeout",
        "idle_in_transaction_session_timeout",
        "tcp_user_timeout",
      ];
      const show = async (tx, name) =>
        (await tx.query("SELECT setting FROM pg_settings WHERE name = $1", [name])).rows[0].setting;
      const hold = holdOf(1, { ttlMs: 100_000 });
      for (const name of names) {
        const pool = openPool({ ...address, options: `-c ${name}=${before}` });
        const shown = await unwrap(fencedPostgres(pool).transaction(hold, (tx) => show(tx, name)));
        expect([shown, await show(pool, name)], name).toEqual([inside, before]);
      }
    },
  );

  test("a claim blocks no other lock, no other schema, and nothing after its commit", async () => {
    const { address, admin, pool } = await setUp();
    await admin.query(
      "CREATE SCHEMA other CREATE TABLE keyhold_fences (LIKE public.keyhold_fences INCLUDING ALL)",
    );
    const claimIn = (schema, hold) =>
      fencedPostgres(
        openPool({ ...address, options: `${impatient} -c search_path=${schema}` }),
      ).transaction(hold, () => {});
    const tx = await connectTo(pool);
    await tx.query("BEGIN");
    await claimFence(holdOf(1), tx);
    expect(await claimIn("public", holdOf(1, { name: "b" }))).toEqual({ ok: true });
    expect(await claimIn("other", holdOf(1))).toEqual({ ok: true });
    await tx.query("COMMIT");
    expect(await claimIn("public", holdOf(1))).toEqual({ ok: true });
  });

  test("a claim does not depend on how the driver parses a bigint", async () => {
    const { address } = await setUp();
    const getTypeParser = (type) =>
      type === types.builtins.INT8 ? (digits) => ({ digits }) : types.getTypeParser(type);
    const db = fencedPostgres(openPool({ ...address, types: { getTypeParser } }));
    expect(await db.transaction(holdOf(1), pay("a"))).toEqual({ ok: true, value: "a" });
  });

  test("a claim that the server denies fails with the server's error", async () => {
    const { address, admin } = await setUp();
    const user = `stranger_${address.database}`;
    await admin.query(`CREATE ROLE ${user} LOGIN`);
    const pool = openPool({ ...address, user });
    expect(await fencedPostgres(pool).transaction(holdOf(1), pay("a"))).toMatchObject(
      failure("postgres_failed", { cause: { code: "42501" } }),
    );
    const tx = await connectTo(pool);
    await tx.query("BEGIN");
    await expect(claimFence(holdOf(1), tx)).rejects.toMatchObject({ code: "42501" });
  });

  const numbered = (parts) => parts.reduce((text, part, index) => `${text}$${index}${part}`);
  const tagOn =
    (tx, convert = ({ rows }) => rows) =>
    (parts, ...values) =>
      tx.query(numbered(parts), values).then(convert);
  const wrappingErrors =
    (tag, fieldsOf) =>
    (...query) =>
      tag(...query).catch((error) => Promise.reject(Object.assign(new Error(), fieldsOf(error))));

  /** `libraries.long.test.ts` installs the libraries whose transactions have these shapes. */
  const shapes = {
    TypeORM: (tx) => ({ query: async (text, values) => (await tx.query(text, values)).rows }),
    Knex: (tx) =>
      Object.assign(() => {}, {
        queryBuilder() {},
        raw: (text, values) => tx.query(numbered(text.split("?")), values),
      }),
    Prisma: (tx) => ({
      $queryRaw: wrappingErrors(tagOn(tx), ({ code }) => ({
        code: "P2010",
        meta: { driverAdapterError: { cause: { originalCode: code } } },
      })),
    }),
    Sequelize: (tx) => wrappingErrors(tagOn(tx), (original) => ({ original })),
    "a tag with a method raw": (tx) => Object.assign(tagOn(tx), { raw() {} }),
    "a tag with a method queryBuilder": (tx) => Object.assign(tagOn(tx), { queryBuilder() {} }),
    "a tag whose rows name their columns": (tx) =>
      tagOn(tx, ({ rows, fields }) => Object.assign(rows, { columns: fields })),
  };

  test.each(Object.keys(shapes))("claimFence reads the rows and errors of %s", async (shape) => {
    const tx = await connectTo((await setUp()).pool);
    const claim = (fence) => claimFence(holdOf(fence), shapes[shape](tx));
    await expect(claim(10)).rejects.toMatchObject({ name: "TypeError", cause: expect.any(Error) });
    await tx.query("BEGIN");
    await claim(10);
    await expect(claim(9)).rejects.toMatchObject({ cause: { code: "stale_fence", seen: 10 } });
    await tx.query("DROP TABLE keyhold_fences");
    await expect(claim(10)).rejects.toMatchObject({ code: "table_missing" });
  });

  test("claimFence rejects a tag whose result it cannot rely on", async () => {
    const tx = await connectTo((await setUp()).pool);
    await tx.query("BEGIN");
    for (const [convert, message] of [
      [() => undefined, "an array of rows"],
      [({ rowCount }) => rowCount, "an array of rows"],
      [() => [null], "no row for a"],
      [({ rows }) => rows.toSpliced(0, 1), "no row for a"],
      [({ rows }) => rows.toSpliced(1, 1), "no row for b"],
      [({ rows }) => rows.toSpliced(2, 1), "no row for c"],
      [({ rows }) => Object.assign(rows, { state: 1, statement: 1, columns: 1 }), "postgres.js 3"],
    ])
      await expect(claimFence(holdOfSet({ a: 1, b: 2, c: 3 }), tagOn(tx, convert))).rejects.toThrow(
        message,
      );
  });
});
