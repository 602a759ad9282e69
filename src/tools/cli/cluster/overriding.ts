/** Finds the methods of the SDK that take the option `override`. */
import type { KeyholdClient, Result } from "../../../../openapi/client/index.ts";
import type { Failure } from "../terminal/failure.ts";

/**
 * The position of the options of each such method. The type is derived from the SDK, so this does
 * not compile while a method is missing or a position is wrong.
 */
const positions: {
  readonly [Method in Overriding<KeyholdClient> as Method["path"]]: Method["at"];
} = {
  "config.put": 2,
  "config.patch": 2,
  "config.update": 2,
  "config.add": 2,
  "config.delete": 1,
  "config.deletePrefix": 1,
  "config.transact": 1,
  "config.rollback": 1,
  "config.rollbackPrefix": 1,
  "config.rollouts.start": 2,
  "config.rollouts.raise": 1,
  "config.rollouts.promote": 1,
  "config.schemas.delete": 1,
  "config.policies.delete": 1,
};

/** One member for each method, at any depth of `Api`, that has a parameter with `override`. */
type Overriding<Api, Path extends string = ""> = {
  [Name in keyof Api & string]: Api[Name] extends (...args: infer Args) => unknown
    ? { [At in keyof Args]-?: Parameter<Args[At], `${Path}${Name}`, At> }[number]
    : Overriding<Api[Name], `${Path}${Name}.`>;
}[keyof Api & string];

/** A parameter that takes any property, such as a stored value, has no options. */
type Parameter<Given, Path, At> = Given extends unknown
  ? string extends keyof Given
    ? never
    : ["override", At] extends [keyof Given, `${infer Index extends number}`]
      ? { readonly path: Path; readonly at: Index }
      : never
  : never;

type Write = (...args: unknown[]) => Promise<Result<unknown, Failure>>;

/** Returns a client in which each such method gets `options`, and has its error passed to `advise`. */
export function withOverride(
  client: KeyholdClient,
  options: { readonly override?: string },
  advise: (error: Failure) => Failure,
): KeyholdClient {
  const wrap = (member: unknown, path: readonly string[]): unknown => {
    if (typeof member === "object" && member !== null)
      return Object.fromEntries(
        Object.entries(member).map(([name, inner]) => [name, wrap(inner, [...path, name])]),
      );
    const at: number | undefined = positions[path.join(".") as keyof typeof positions];
    if (at === undefined) return member;
    return async (...args: unknown[]) => {
      args[at] = { ...(args[at] as object | undefined), ...options };
      const done = await (member as Write)(...args);
      return done.ok ? done : { ...done, error: advise(done.error) };
    };
  };
  return wrap(client, []) as KeyholdClient;
}
