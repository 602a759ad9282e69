/** How the libraries for PostgreSQL take a statement, return its rows and report its error. */

/** A template tag that runs a statement, with the template's values as its parameters. */
export type SqlTag = (
  strings: TemplateStringsArray,
  ...values: string[]
) => PromiseLike<{ readonly rows: readonly unknown[] }>;

type Rows = readonly unknown[] | { readonly rows: readonly unknown[] };

export type AnyTag = (strings: TemplateStringsArray, ...values: string[]) => PromiseLike<unknown>;

/** An open transaction: a template tag, or that of `pg`, TypeORM, Knex or Prisma. */
export type OpenTransaction =
  | AnyTag
  | { query(text: string, values?: string[]): PromiseLike<Rows> }
  | { raw(text: string, values: string[]): PromiseLike<unknown> }
  | { readonly $queryRaw: AnyTag };

type Fields = Readonly<Record<string, unknown>>;

export function tagOf(transaction: OpenTransaction): AnyTag {
  const { query, raw, queryBuilder, $queryRaw } = (transaction ?? {}) as Fields;
  // Knex's transaction is a function too, which would take the statement for a table's name.
  if (typeof raw === "function" && typeof queryBuilder === "function")
    return (strings, ...values) => raw.call(transaction, strings.join("?"), values);
  if (typeof transaction === "function") return transaction;
  if (typeof query === "function")
    return (strings, ...values) =>
      query.call(
        transaction,
        strings.reduce((text, part, index) => `${text}$${index}${part}`),
        values,
      );
  if (typeof $queryRaw === "function") return $queryRaw.bind(transaction);
  throw new TypeError(
    "claimFence needs a pg client, a transaction of TypeORM, Knex or Prisma, or a template tag that runs a statement",
  );
}

export type OnReady = (message: { readonly status?: string }) => void;

/** What a client of `pg` has, but a compatible one may lack. */
export type PgExtras = {
  readonly pipeline?: boolean;
  readonly readyForQuery?: boolean;
  readonly connection?: {
    readonly stream?: { destroy?(): void };
    prependListener?(event: "readyForQuery", listener: OnReady): unknown;
    off?(event: "readyForQuery", listener: OnReady): unknown;
  };
  getTransactionStatus?(): string | null;
};

/** Whether a subclass has added methods to `pg.Client`, which is the first class with `query`. */
export function hasAddedMethods(client: object): boolean {
  const own = Object.getPrototypeOf(client);
  const parent = own && Object.getPrototypeOf(own);
  if (!parent?.query) return false;
  return Object.getOwnPropertyNames(own).some((name) => !(name in parent)) || hasAddedMethods(own);
}

type PgClient = {
  query(text: string, values?: string[]): PromiseLike<Rows>;
  escapeLiteral?(text: string): string;
};

/**
 * A tag that sends `begin` in the round trip of its first statement. A message with two statements
 * cannot have parameters, so `pg` quotes the values. A client that cannot quote sends two messages.
 * Later statements are quoted too, because one with parameters keeps its snapshot until the next one.
 */
export function beginningTagOf(client: PgClient, begin: string): AnyTag {
  const quote = client.escapeLiteral?.bind(client);
  let hasBegun = false;
  return async (strings, ...values) => {
    const prefix = hasBegun ? "" : `${begin};`;
    hasBegun = true;
    if (quote === undefined) {
      if (prefix !== "") await client.query(begin);
      return tagOf(client)(strings, ...values);
    }
    const statement = String.raw({ raw: strings }, ...values.map((value) => quote(value)));
    const last = [await client.query(prefix + statement)].flat().at(-1);
    // A pool that maps rows may lose those of several results. A claim without rows is repeated.
    return (last as Fields | undefined)?.["rows"] ?? [];
  };
}

/** Turns a parameter into what `pg` sends. */
export type Encoder = (value: unknown) => string | Uint8Array | null;

const encoders = new WeakMap<object, Encoder>();

/** `pg` hands its encoder only to a parameter's `toPostgres`, so this costs each client one statement. */
export async function encoderOf(client: {
  query(text: string, values: unknown[]): unknown;
}): Promise<Encoder | undefined> {
  const toPostgres = (encode: Encoder) => void encoders.set(client, encode);
  if (!encoders.has(client)) await client.query("SELECT $1::text", [{ toPostgres }]);
  return encoders.get(client);
}

export function rowsOf(result: unknown): readonly unknown[] {
  const rows = (result as Fields | undefined)?.["rows"] ?? result;
  if (!Array.isArray(rows))
    throw new TypeError("claimFence's template tag must return an array of rows, or { rows }");
  // From version 4 on, these are accessors of the array's class.
  if (["state", "statement", "columns"].every((field) => Object.hasOwn(rows, field)))
    throw new TypeError(
      "cannot fence postgres.js 3: after a timeout, it reconnects and sends the remaining statements outside the transaction. Use version 4.4 or later.",
    );
  return rows;
}

/** The SQLSTATE of an error that the server has sent, which a library may have wrapped. */
export function sqlStateOf(error: unknown): string | undefined {
  if (typeof error !== "object" || error === null) return undefined;
  const { severity, code, cause, original, meta, driverAdapterError, originalCode } =
    error as Fields;
  if (severity !== undefined) return String(code);
  // Drizzle has `cause`, Sequelize `original`, and Prisma `meta.driverAdapterError.cause.originalCode`.
  if (typeof originalCode === "string") return originalCode;
  return sqlStateOf(cause ?? original ?? meta ?? driverAdapterError);
}
