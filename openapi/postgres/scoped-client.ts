/** The client that a transaction's function gets. */

type Method = (...args: unknown[]) => unknown;

/** The first argument of `query`. A cursor or a stream has `submit` and `handleError`. */
export type Statement = {
  readonly text?: unknown;
  readonly values?: unknown;
  readonly submit?: unknown;
  readonly read?: unknown;
  readonly on?: Method;
  readonly handleError: Method;
  callback?: unknown;
};

/**
 * Returns a view of `client` that cannot be released, and that has another `query`. It is a proxy,
 * because libraries inspect a client's class and fields.
 */
export function scopedClient<Client extends object>(client: Client, query: Method): Client {
  const release = () => {
    throw new TypeError("do not release or end the client of a fenced transaction");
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

export function isSubmittable(statement: Statement | undefined): boolean {
  return typeof statement?.submit === "function";
}

export function callbackOf(args: readonly unknown[]): Method | undefined {
  const candidates = [args[2], args[1], (args[0] as Statement | undefined)?.callback];
  return candidates.find((one): one is Method => typeof one === "function");
}

/** Reports `error` where each form of `query` expects it, as `pg` does for a closed client. */
export function fail(args: readonly unknown[], error: Error, connection: unknown): unknown {
  const statement = args[0] as Statement;
  const callback = callbackOf(args);
  if (isSubmittable(statement)) {
    statement.callback ??= callback;
    queueMicrotask(() => statement.handleError(error, connection));
    return statement;
  }
  if (callback === undefined) return Promise.reject(error);
  queueMicrotask(() => callback(error));
  return undefined;
}
