// Finds a condition, such as `dryRun` or `If-Match`, that a request has in the wrong place.
// `x-conditions` in the spec lists the names of each condition, and an operation's parameters and
// body say where it takes them.
import type { IncomingHttpHeaders } from "node:http";
import type { Condition, Input, Operation } from "./contract.ts";
import { parseJson } from "./json-text.ts";
import { invalidRequest, type Problem } from "./problem.ts";

type Fields = Readonly<Record<string, unknown>>;

type Sent = {
  readonly headers: IncomingHttpHeaders;
  readonly query: Fields;
  /** The validated body, if the router has parsed one. */
  readonly body: unknown;
  /** The body of an operation that takes none. */
  readonly strayBody: Buffer | undefined;
};

type Checked = Pick<Operation, "method" | "conditions" | "ignored" | "inputs">;

const checks = new WeakMap<Checked, ConditionCheck>();

/** Builds an operation's check on first use, like its validators. */
export function conditionCheckOf(operation: Checked): ConditionCheck {
  return checks.getOrInsertComputed(operation, () => new ConditionCheck(operation));
}

class ConditionCheck {
  readonly #inputs: readonly Input[];
  readonly #conditions: readonly Condition[];
  /** The conditions that must not be ignored, by the `plain` form of a field's name. */
  readonly #byField = new Map<string, Condition>();
  /** The same, by the names of headers that the operation does not read. */
  readonly #byHeader = new Map<string, Condition>();

  constructor(operation: Checked) {
    const { conditions, ignored } = operation;
    const inputs = operation.inputs();
    const isRead = operation.method === "GET";
    this.#inputs = inputs;
    this.#conditions = conditions;
    for (const condition of conditions) {
      const { names, strict = false } = condition;
      if (this.#inputsNamed(names).length === 0 && (isRead || !strict)) continue;
      // Other systems have headers of their own, such as X-Store-Id.
      const prefixes = strict ? ["keyhold-", "x-keyhold-", "x-", ""] : ["keyhold-", "x-keyhold-"];
      for (const name of names.filter((one) => !ignored.includes(one))) {
        this.#byField.set(plain(name), condition);
        for (const prefix of prefixes)
          this.#byHeader.set(prefix + plain(name), condition).set(prefix + dashed(name), condition);
      }
    }
    for (const name of headersOfAllOperations) this.#byHeader.delete(name);
    for (const input of inputs)
      if (input.in === "header") this.#byHeader.delete(input.name.toLowerCase());
  }

  /** Checks the parts of a request that validation ignores: unknown headers, and a stray body. */
  misplacedIn(sent: Sent): Problem | null {
    for (const name in sent.headers) {
      const condition = this.#byHeader.get(name);
      if (condition !== undefined && this.#isLost(condition, sent.headers[name], sent))
        return this.#misplaced({ in: "header", name });
    }
    if (sent.strayBody === undefined) return null;
    for (const [name, value] of fieldsOf(sent.strayBody)) {
      const condition = this.#byField.get(plain(name));
      if (condition !== undefined && this.#isLost(condition, value, sent))
        return this.#misplaced({ in: "body", name });
    }
    return null;
  }

  /** The error for a condition that was sent as `input`. */
  #misplaced(input: Input): Problem {
    const advice = this.#adviceFor(input.name) ?? "It does not support that option.";
    return invalidRequest(
      `Nothing was done, because this operation does not read ${describe(input)}. ${advice}`,
      `${input.in}/${input.name}`,
    );
  }

  /** Adds the right place to an error about an input that the operation does not know. */
  explain(problem: Problem): Problem {
    const advice = problem.unknownInput && this.#adviceFor(problem.unknownInput);
    return advice ? { ...problem, detail: `${problem.detail} ${advice}` } : problem;
  }

  #adviceFor(name: string): string | undefined {
    const isSame = (other: string) => plain(other) === plain(name);
    const condition = this.#conditions.find(({ names }) => names.some(isSame));
    const inputs = this.#inputsNamed(condition?.names ?? [name]);
    if (inputs.length === 0) return undefined;
    return `For that, it takes ${inputs.map(describe).join(" and ")}.`;
  }

  /** The fields of a list's items count only if the request as a whole has no such input. */
  #inputsNamed(names: readonly string[]): readonly Input[] {
    const wanted = names.map(plain);
    const found = this.#inputs.filter(({ name }) => wanted.includes(plain(name)));
    const whole = found.filter(({ list }) => list === undefined);
    return whole.length > 0 ? whole : found;
  }

  /** Nothing is lost if the value asks for nothing, or if the right place has it too. */
  #isLost({ names }: Condition, value: unknown, { headers, query, body }: Sent): boolean {
    const honoured = this.#inputsNamed(names).map(({ in: location, name }) => {
      if (location === "header") return textOf(headers[name.toLowerCase()]);
      return textOf(location === "query" ? query[name] : (body as Fields | undefined)?.[name]);
    });
    const parts = typeof value === "object" && value !== null ? Object.values(value) : [value];
    return parts.map(textOf).some((text) => !["", "false", ...honoured].includes(text));
  }
}

/**
 * The HTTP layer evaluates or rejects these, whatever the operation. The last only qualifies an
 * `Idempotency-Key`.
 */
const headersOfAllOperations = [
  "expect",
  "if-match",
  "if-none-match",
  "keyhold-store",
  "keyhold-request-since",
];

/** `dryRun`, `dry_run` and `Keyhold-Dry-Run` all become `dryrun`. */
function plain(name: string): string {
  return dashed(name).replaceAll(/(?<=[a-z])[-_]/g, "");
}

function dashed(name: string): string {
  return name
    .replace(/^(x-)?(keyhold-)?/i, "")
    .replaceAll(/(?<=[a-z])[A-Z]/g, "-$&")
    .toLowerCase();
}

/** Drops quotes, so that the entity tag `"41"` equals the revision 41. */
function textOf(value: unknown): string {
  return JSON.stringify(value ?? "").replaceAll(/["\\]/g, "");
}

/**
 * Ignores the content type, because `curl -d` labels JSON as a form. Text that is not JSON is
 * searched for `name=value` and `name: value`, which covers forms, and JSON with wrong quotes.
 */
function fieldsOf(body: Buffer): readonly (readonly [string, unknown])[] {
  const parsed = parseJson(body);
  if (parsed.ok && typeof parsed.value !== "string") return Object.entries(parsed.value ?? {});
  const pairs = body
    .toString()
    .matchAll(/\b([\w-]{1,32})[\\"' ]{0,4}[=:][\s\\"']*([^\s&,}\\"']*)/g);
  return Array.from(pairs, ([, name = "", value]) => [name, value]);
}

function describe({ in: location, name, list }: Input): string {
  if (location === "body") return `the body field ${list === undefined ? "" : `${list}[].`}${name}`;
  return location === "header" ? `the header ${name}` : `the ${location} parameter ${name}`;
}
