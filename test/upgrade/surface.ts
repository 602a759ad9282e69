/**
 * Lists what a release offers to programs: its OpenAPI spec, the SDK's declarations, the CLI's
 * flags, and a node's settings and metrics. Each becomes a flat map of paths, so that one rule finds
 * the breaks in all of them.
 */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { parse } from "yaml";
import { addConnectionFlags } from "../../src/tools/cli/cluster/connection-flags.ts";
import { Command } from "../../src/tools/cli/command.ts";
import { subcommands } from "../../src/tools/cli/subcommands.ts";
import { TestCluster } from "../kit/test-cluster.ts";

type Fact = {
  readonly parent: string;
  /** Whether the user's program supplies the value. Otherwise it receives it. */
  readonly isInput: boolean;
  isRequired: boolean;
  /** Such as `string`, or `string:"held"` for one value of that type. */
  readonly types: Set<string>;
  /** Upper limits as they are, and lower limits negated, so that greater always allows more. */
  readonly limits: Record<string, number>;
};

export class Surface extends Map<string, Fact> {
  /** The branches of a union add to one fact, which is required only if all of them require it. */
  add(parent: string, step: string, { isInput = false, isRequired = false } = {}) {
    const path = parent + step;
    const fact = this.get(path) ?? { parent, isInput, isRequired, types: new Set(), limits: {} };
    fact.isRequired &&= isRequired;
    this.set(path, fact);
    return { path, ...fact };
  }
}

/**
 * The ways in which a program for `old` can fail with `now`. A value that a program receives may
 * have new members of a union or an enumeration, which docs/guarantees.md tells it to ignore.
 */
export function breaks(old: Surface, now: Surface): string[] {
  const found: string[] = [];
  const covers = (types: Set<string>, type: string) =>
    types.has("any") || types.has(type) || types.has(type.split(":")[0]);
  for (const [path, was] of old) {
    const is = now.get(path);
    if (is === undefined) {
      const parent = now.get(was.parent);
      if (was.parent === "" || (parent !== undefined && !(was.isInput && parent.types.has("any"))))
        found.push(`${path} is gone`);
    } else if (was.isInput) {
      for (const type of was.types)
        if (!covers(is.types, type)) found.push(`${path} no longer accepts ${type}`);
      for (const [name, limit] of Object.entries(is.limits))
        if (limit < (was.limits[name] ?? Infinity)) found.push(`${path} has a stricter ${name}`);
    } else {
      if (was.isRequired && !is.isRequired) found.push(`${path} may be missing`);
      for (const type of was.types)
        if (type.includes(":") && !covers(is.types, type)) found.push(`${path} is never ${type}`);
      const kinds = new Set([...was.types].map((type) => type.split(":")[0]));
      for (const type of is.types) if (!covers(kinds, type)) found.push(`${path} may be ${type}`);
    }
  }
  for (const [path, is] of now)
    if (is.isInput && is.isRequired && old.has(is.parent) && !old.get(path)?.isRequired)
      found.push(`${path} is now required`);
  return found;
}

export function specSurface(yaml: string): Surface {
  const spec = parse(yaml, { merge: true, maxAliasCount: -1 });
  const surface = new Surface();
  const resolve = (node) =>
    node.$ref === undefined
      ? node
      : resolve(
          node.$ref
            .split("/")
            .slice(1)
            .reduce((inner, name) => inner[name], spec),
        );

  /** Expands `allOf`, `oneOf` and `anyOf` into a list of plain schemas. */
  const branches = (given) => {
    const { allOf = [], oneOf, anyOf = oneOf, ...own } = resolve(given);
    const parts = [...allOf.map(branches), ...(anyOf ? [anyOf.flatMap(branches)] : [])];
    const merge = (a, b) => ({
      ...a,
      ...b,
      properties: { ...a.properties, ...b.properties },
      required: [...(a.required ?? []), ...(b.required ?? [])],
    });
    return parts.reduce((all, part) => all.flatMap((a) => part.map((b) => merge(a, b))), [own]);
  };

  const walk = (parent, step, given, role, depth = 0) => {
    const { path, types, limits } = surface.add(parent, step, role);
    for (const schema of depth > 8 ? [] : branches(given)) {
      const values = "const" in schema ? [schema.const] : schema.enum;
      const names = values?.map((value) => `${typeof value}:${JSON.stringify(value)}`);
      for (const type of names ?? [schema.type ?? "any"].flat())
        types.add(type === "integer" ? "number" : type);
      for (const [name, limit] of Object.entries<number>(schema))
        if (/^(max|min)/.test(name)) limits[name] = name.startsWith("max") ? limit : -limit;

      const properties = Object.entries(schema.properties ?? {});
      const tag = ["kind", "code"].find((name) => schema.properties?.[name]?.const !== undefined);
      const owner = tag ? surface.add(path, `<${schema.properties[tag].const}>`, role).path : path;
      if (tag) surface.get(owner).isRequired = false;
      for (const [name, inner] of properties) {
        const isRequired = schema.required?.includes(name) ?? false;
        walk(owner, `.${name}`, inner, { ...role, isRequired }, depth + 1);
      }
      if (schema.items) walk(path, "[]", schema.items, { ...role, isRequired: false }, depth + 1);
    }
  };

  for (const [route, item] of Object.entries<object>(spec.paths)) {
    for (const [method, operation] of Object.entries(item)) {
      if (operation.responses === undefined) continue;
      const { path } = surface.add("", `${method.toUpperCase()} ${route}`);
      for (const given of [...(item["parameters"] ?? []), ...(operation.parameters ?? [])]) {
        const { name, "x-alias": alias = name, required = false, schema = {} } = resolve(given);
        for (const sentAs of new Set([name, alias]))
          walk(path, ` ${sentAs}`, schema, { isInput: true, isRequired: required });
      }
      const body = resolve(operation.requestBody ?? {});
      for (const [type, { schema = {} }] of Object.entries<never>(body.content ?? {}))
        walk(path, ` body(${type})`, schema, { isInput: true });
      for (const [status, given] of Object.entries(operation.responses)) {
        if (Number(status) >= 400) continue;
        const { content = {}, headers = {} } = resolve(given);
        const response = surface.add(path, ` ${status}`).path;
        for (const name of Object.keys(headers)) surface.add(response, ` ${name}`);
        for (const [type, { schema = {} }] of Object.entries<never>(content))
          walk(response, `(${type})`, schema, {});
      }
    }
  }
  // Errors and the messages of watches belong to no single operation.
  for (const [name, schema] of Object.entries(spec.components.schemas))
    if (/Problem$|^Watch|^Hello$/.test(name))
      walk("", name, schema, { isInput: /^Watch(Request|Target|Open)/.test(name) });
  return surface;
}

/** The exports of the SDK's entry points in a built checkout, and all that they lead to. */
export function sdkSurface(root: string): Surface {
  const entries = [
    "client/index",
    "node/cache-file",
    "postgres/fenced-postgres",
    "redis/fenced-redis",
    "openfeature/provider",
  ]
    .map((name) => ({ name, file: join(root, "openapi/dist", `${name}.d.ts`) }))
    .filter(({ file }) => existsSync(file));
  const program = ts.createProgram(
    entries.map(({ file }) => file),
    { strict: true, module: ts.ModuleKind.NodeNext, target: ts.ScriptTarget.ESNext, types: [] },
  );
  const checker = program.getTypeChecker();
  const surface = new Surface();
  const isOurs = (symbol?: ts.Symbol) =>
    symbol?.declarations?.every((node) => !node.getSourceFile().fileName.includes("node_modules"));

  const nameOf = (type: ts.Type) => {
    const { flags } = type;
    if (flags & (ts.TypeFlags.Any | ts.TypeFlags.Unknown | ts.TypeFlags.Instantiable)) return "any";
    if (type.isLiteral()) return `${typeof type.value}:${JSON.stringify(type.value)}`;
    if (flags & ts.TypeFlags.BooleanLike) return "boolean";
    return flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)
      ? "object"
      : checker.typeToString(type);
  };

  const walk = (parent, step, given: ts.Type, role, above: readonly ts.Type[]) => {
    const { path, types } = surface.add(parent, step, role);
    const whole = checker.getAwaitedType(given) ?? given;
    for (const type of whole.isUnion() ? whole.types : [whole]) {
      if (type.flags & (ts.TypeFlags.Undefined | ts.TypeFlags.Void | ts.TypeFlags.Never)) continue;
      types.add(nameOf(type));
      if (nameOf(type) !== "object" || above.includes(type) || above.length > 7) continue;
      const below = [...above, type];
      const inner = (step, member, isRequired = false, owner = path) =>
        walk(owner, step, member, { isInput: role.isInput, isRequired }, below);

      const isMapped = (type as ts.ObjectType).objectFlags & ts.ObjectFlags.Mapped;
      if (!isMapped && isOurs(type.symbol) === false) {
        // A type of the platform, such as an array or an async iterable, matters by its elements.
        const [element] = checker.getTypeArguments(type as ts.TypeReference);
        if (element !== undefined) inner("[]", element);
        continue;
      }
      const signatures = [...type.getCallSignatures(), ...type.getConstructSignatures()];
      for (const signature of signatures) {
        for (const [index, parameter] of signature.parameters.entries()) {
          const node = parameter.valueDeclaration as ts.ParameterDeclaration | undefined;
          const isRequired = !node?.dotDotDotToken && !node?.questionToken;
          // What one overload requires, another may not.
          const isOverloaded = signatures.length > 1;
          const given = { isInput: !role.isInput, isRequired, isOverloaded };
          walk(path, `(${index})`, checker.getTypeOfSymbol(parameter), given, below);
        }
        inner("()", signature.getReturnType());
      }
      const tag = ["ok", "kind", "code"]
        .flatMap((name) => type.getProperty(name) ?? [])
        .map((symbol) => checker.getTypeOfSymbol(symbol))
        .find(({ flags }) => flags & ts.TypeFlags.Literal);
      const owner = tag ? surface.add(path, `<${checker.typeToString(tag)}>`).path : path;
      // The spec's own comparison covers the fields of each error, and the raw REST client.
      if (type.getProperty("code") && type.getProperty("title")) continue;
      for (const symbol of type.getProperties()) {
        if (/^(#|__#|rest$)/.test(symbol.name) || isOurs(symbol) === false) continue;
        const isRequired = !(symbol.flags & ts.SymbolFlags.Optional) && !role.isOverloaded;
        const name = symbol.name.replace(/@\d+$/, "");
        inner(`.${name}`, checker.getTypeOfSymbol(symbol), isRequired, owner);
      }
    }
  };

  for (const { name, file } of entries) {
    const module = checker.getSymbolAtLocation(program.getSourceFile(file));
    for (const exported of checker.getExportsOfModule(module)) {
      const isAlias = exported.flags & ts.SymbolFlags.Alias;
      const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported;
      const step = `${name.split("/")[0]}:${exported.name}`;
      if (symbol.flags & ts.SymbolFlags.Value)
        walk("", step, checker.getTypeOfSymbol(symbol), {}, []);
      else surface.add("", step);
    }
  }
  return surface;
}

/** The commands, arguments and flags that the help of a built CLI shows. */
export function helpSurface(main: string, words: readonly string[] = [], surface = new Surface()) {
  const help = helpOf(main, words);
  const path = ["keyhold", ...words].join(" ");
  const usage = help.split("\n\n")[0].replace(/\[(options|command)\]/g, "");
  for (const [index, [word]] of [...usage.matchAll(/[<[][^>\]]+/g)].entries())
    surface.add(path, ` #${index}`, { isInput: true, isRequired: word.startsWith("<") });
  for (const [, names, value = ""] of help.matchAll(/^ {2}((?:-\w, )?--[\w-]+)( [<[])?/gm))
    for (const name of names.split(", "))
      surface.add(path, ` ${name}`, { isInput: true }).types.add(value === "" ? "flag" : "value");

  for (const name of subcommandsIn(help).flat()) {
    surface.add(words.length === 0 ? "" : path, `${words.length === 0 ? path : ""} ${name}`);
    helpSurface(main, [...words, name], surface);
  }
  return surface;
}

/** Every command in the help of a built CLI, such as `lock run`, without aliases and mere groups. */
export function helpCommands(main: string, words: readonly string[] = []): string[] {
  const help = helpOf(main, words);
  const inner = subcommandsIn(help).flatMap(([name]) => helpCommands(main, [...words, name]));
  const isGroup = inner.length > 0 && !help.split("\n\n")[0].includes("<");
  return isGroup ? inner : [words.join(" "), ...inner];
}

function helpOf(main: string, words: readonly string[]): string {
  return execFileSync(process.execPath, [main, ...words, "--help"], { encoding: "utf8" });
}

/** The name and the aliases of each subcommand. */
function subcommandsIn(help: string): string[][] {
  const parts = help.split("\n\n");
  if (!parts[0].includes("[command]")) return [];
  const lists = parts.filter((part) => !/^(Usage|Options|Arguments)/.test(part)).join("\n");
  return [...lists.matchAll(/^ {2}(?!keyhold|help )([a-z][\w|-]*) /gm)].map(([, names]) =>
    names.split("|"),
  );
}

/** The same for this checkout, with the names that its help hides. */
export async function cliSurface(): Promise<Surface> {
  const root = addConnectionFlags(new Command("keyhold").version("0", "-V, --version"));
  for (const { name, aliases = [], load } of subcommands)
    (await load())(root.command(name).aliases(aliases), subcommands);
  const surface = new Surface();
  const walk = (parent: string, step: string, command: Command) => {
    const { path } = surface.add(parent, step);
    for (const [index, { required }] of command.registeredArguments.entries())
      surface.add(path, ` #${index}`, { isInput: true, isRequired: required });
    for (const option of [...command.options, { short: "-h", long: "--help" }]) {
      for (const name of [option.short, option.long].filter(Boolean)) {
        const { types } = surface.add(path, ` ${name}`, { isInput: true });
        if (option.required || option.optional) types.add("value");
        if (!option.required) types.add("flag");
      }
    }
    for (const inner of command.commands)
      for (const name of [inner.name(), ...inner.aliases()]) walk(path, ` ${name}`, inner);
  };
  walk("", "keyhold", root);
  return surface;
}

/** The settings that a built CLI prints, and the metrics that its node exports. */
export async function nodeSurface(main: string): Promise<Surface> {
  const surface = new Surface();
  const printed = execFileSync(process.execPath, [main, "config", "print"], { encoding: "utf8" });
  for (const name of Object.keys(parse(printed))) surface.add("", `setting ${name}`);
  await using cluster = await TestCluster.start({ nodes: 1, main });
  const metrics = await (await fetch(`${cluster.urls[0]}/metrics`)).text();
  for (const [, name] of metrics.matchAll(/^# TYPE (keyhold_\w+)/gm))
    surface.add("", `metric ${name}`);
  return surface;
}

export const specOf = (root: string) => readFileSync(join(root, "openapi/keyhold.yaml"), "utf8");
