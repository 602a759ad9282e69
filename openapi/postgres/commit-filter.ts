/**
 * A subclass's method bypasses the transaction's `query`, and a query object need not show its text.
 * Both still pass their SQL to the `connection` of `pg`, so a COMMIT can be stopped there.
 */
import type { PgExtras } from "./drivers.ts";

export const noCommit = "do not commit inside a fenced transaction";
export const failingQuery = `SELECT concat('${noCommit}')::boolean`;
/** A syntax error, which PostgreSQL reports with this text even in a failed transaction. */
const unparsable = `"${noCommit}"`;

type Connection = {
  readonly parsedStatements?: Readonly<Record<string, string>>;
  query(text: string): void;
  parse(message: { readonly name?: string; readonly text: string }): void;
  bind(message?: { readonly statement?: string; readonly values?: readonly unknown[] }): void;
};

const methods = ["query", "parse", "bind"] as const;

/**
 * Replaces each statement that `rejects` selects with one that fails, so that the driver gets the
 * response that it waits for. Returns the function that removes the filter, or undefined if the
 * client has no such connection. `rejects` gets no text for a statement with parameters, which
 * cannot end a transaction.
 */
export function filterCommits(
  client: PgExtras,
  rejects: (text: string | undefined) => boolean,
): (() => void) | undefined {
  const connection = client.connection as Connection;
  if (!methods.every((name) => typeof connection?.[name] === "function")) return undefined;
  const { query, parse, bind } = connection;
  const inherited = methods.filter((name) => !Object.hasOwn(connection, name));
  const parsed = new Map<string, string>();

  connection.query = (text) => query.call(connection, rejects(text) ? failingQuery : text);
  connection.parse = (message) => {
    parsed.set(message.name ?? "", message.text);
    parse.call(connection, message);
  };
  // A prepared statement outlives the transaction, so it stays, and only this use of it fails.
  connection.bind = (message) => {
    const name = message?.statement ?? "";
    const text = parsed.get(name) ?? connection.parsedStatements?.[name];
    // After the error, PostgreSQL skips all messages up to the next Sync. A Bind of an unknown name
    // would fail too, but a PgBouncer that tracks prepared statements would close the connection.
    if (rejects(message?.values?.length ? undefined : text))
      parse.call(connection, { text: unparsable });
    else bind.call(connection, message);
  };
  return () => {
    Object.assign(connection, { query, parse, bind });
    for (const name of inherited) Reflect.deleteProperty(connection, name);
  };
}
