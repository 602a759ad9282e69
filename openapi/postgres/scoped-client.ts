/** The client that a transaction's function gets. */

type Method = (...args: unknown[]) => unknown;

/** The first argument of `query`. A cursor or a stream has `submit` and `handleError`. */
type Statement = { submit?: unknown; callback?: unknown; handleError: Method };

/**
 * Returns a view of `client` that cannot be released, and that fails each statement for which
 * `check` returns an error. It is a proxy, because libraries inspect a client's class and fields.
 */
export function scopedClient<Client extends object>(
  client: Client,
  check: () => Error | undefined,
): Client {
  const raw = client as { readonly query: Method; readonly connection?: unknown };
  const release = () => {
    throw new TypeError("do not release or end the client of a fenced transaction");
  };
  const query: Method = (...args) => {
    const error = check();
    return error === undefined ? raw.query(...args) : fail(args, error, raw.connection);
  };
  const own = { query, release, end: release };

  const scoped: Client = new Proxy(client, {
    get(_, key) {
      if (Object.hasOwn(own, key)) return Reflect.get(own, key);
      const value: unknown = Reflect.get(client, key);
      if (typeof value !== "function" || key === "constructor" || Object.hasOwn(client, key))
        return value;
      // A method may use private fields, which a proxy lacks. `on` returns the client itself.
      return (...args: unknown[]) => {
        const result = value.apply(client, args);
        return result === client ? scoped : result;
      };
    },
    set: (_, key, value) => Reflect.set(Object.hasOwn(own, key) ? own : client, key, value),
  });
  return scoped;
}

/** Reports `error` where each form of `query` expects it, as `pg` does for a closed client. */
function fail(args: readonly unknown[], error: Error, connection: unknown): unknown {
  const statement = args[0] as Statement | undefined;
  const callback = [args[2], args[1], statement?.callback].find((one) => typeof one === "function");
  if (typeof statement?.submit === "function") {
    statement.callback ??= callback;
    queueMicrotask(() => statement.handleError(error, connection));
    return statement;
  }
  if (callback === undefined) return Promise.reject(error);
  queueMicrotask(() => callback(error));
  return undefined;
}
