import {
  Composer,
  type CST,
  isAlias,
  isCollection,
  isMap,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  Parser,
  type Scalar,
  type YAMLMap,
} from "yaml";
import { numberAsWritten } from "../../core/base/exact-json.ts";
import {
  depthMax,
  exportHeading,
  FormatError,
  fileBytesMax,
  hashLikeNumber,
  isFields,
  misplacedNoBreakSpace,
  objectOf,
  tooDeep,
  type Warn,
} from "./reading.ts";

const jsonNumber = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?$/;
/**
 * Text in YAML 1.2 that YAML 1.1 readers, such as PyYAML, SnakeYAML and kubectl, take for a boolean
 * or a number.
 */
const olderBoolean = /^(?:[Yy]es|YES|[Nn]o|NO|[Oo]n|ON|[Oo]ff|OFF)$/;
const olderNumber = /^[-+]?(?:0b[01_]+|\d+_[\d_]*(?:\.[\d_]*)?)$/;
const knownTag =
  /^(?:!|tag:yaml\.org,2002:(?:str|int|float|bool|null|map|seq|binary|timestamp|merge))$/;

/**
 * Parses each document of a YAML stream into JSON values, with aliases and merge keys resolved.
 * Throws FormatError.
 */
export function parseYaml(text: string, warn: Warn): readonly unknown[] {
  const lines = new LineCounter();
  const lineAt = (offset: number) => lines.linePos(offset).line;
  const isExport = exportHeading.test(text);
  // The library's check for repeated keys takes quadratic time, so Converter makes its own.
  const documents = new Composer({ uniqueKeys: false }).compose(tokensOf(text, lines));
  return Array.from(documents, ({ errors: [error], contents }) => {
    const isFlow = isCollection(contents) && contents.flow === true;
    if (error === undefined)
      return new Converter(lineAt, warn, { isExport, isFlow }).convert(contents, 0);
    throw new FormatError(
      `is not valid YAML: ${error.message.split("\n", 1)[0]} (line ${lineAt(error.pos[0])})`,
    );
  });
}

/** Stops at the first token that is nested too deeply. */
function* tokensOf(text: string, lines: LineCounter): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  for (const lexeme of new Lexer().lex(text)) {
    yield* parser.next(lexeme);
    // The stack also holds the document and the current scalar.
    if (parser.stack.length > depthMax + 2) throw tooDeep();
  }
  yield* parser.end();
}

type Anchored = { readonly value: unknown; readonly size: number; readonly height: number };

class Converter {
  readonly #anchors = new Map<string, Anchored>();
  readonly #lineAt: (offset: number) => number;
  readonly #warn: Warn;
  readonly #isExport: boolean;
  /** Whether the whole document is in braces or brackets, like JSON. */
  readonly #isFlow: boolean;
  /** A lower bound of the bytes so far, counting an aliased value once for each use. */
  #size = 0;
  #deepest = 0;

  constructor(
    lineAt: (offset: number) => number,
    warn: Warn,
    { isExport, isFlow }: { readonly isExport: boolean; readonly isFlow: boolean },
  ) {
    this.#isExport = isExport;
    this.#isFlow = isFlow;
    this.#lineAt = lineAt;
    this.#warn = warn;
  }

  convert(node: unknown, depth: number): unknown {
    // No error names an alias or a tag: it may be a password that starts with * or !.
    if (isAlias(node)) {
      const found = this.#anchors.get(node.source);
      if (found === undefined)
        throw this.#error(
          node,
          "has an alias without an anchor before it",
          "Put text that starts with * in quotes",
        );
      this.#count(found.size, depth + found.height);
      return found.value;
    }
    if (!isScalar(node) && !isMap(node) && !isSeq(node)) return null;
    if (node.tag !== undefined && !knownTag.test(node.tag)) {
      throw this.#error(
        node,
        "has an unsupported YAML tag",
        "Replace it with its value, or put it in quotes",
      );
    }
    const [sizeBefore, deepestBefore] = [this.#size, this.#deepest];
    this.#deepest = 0;
    this.#count(1 + (isScalar(node) ? (node.source?.length ?? 0) : 0), depth);
    let value: unknown;
    if (isScalar(node)) value = this.#scalar(node, depth);
    else
      value = isMap(node)
        ? this.#map(node, depth + 1)
        : node.items.map((item) => this.convert(item, depth + 1));
    if (node.anchor !== undefined) {
      this.#anchors.set(node.anchor, {
        value,
        size: this.#size - sizeBefore,
        height: this.#deepest - depth,
      });
    }
    this.#deepest = Math.max(this.#deepest, deepestBefore);
    return value;
  }

  #count(size: number, depth: number): void {
    this.#size += size;
    this.#deepest = Math.max(this.#deepest, depth);
    if (depth > depthMax) throw tooDeep();
    if (this.#size > fileBytesMax)
      throw new FormatError(`has aliases that expand to more than ${fileBytesMax / 2 ** 20} MiB`);
  }

  #map(map: YAMLMap, depth: number): unknown {
    const fields = new Map<string, unknown>();
    const own = new Set<string>();
    for (const { key, value } of map.items) {
      const name = this.#name(key, map);
      // YAML reads {a:1} as the name "a:1" without a value.
      if (map.flow === true && value === null)
        throw this.#error(map, `has no value for ${name}`, "Write {name: value}");
      const converted = this.convert(value, depth);
      // Release 0.1 exported a stored field named << without quotes, and never with an alias.
      const isStoredField = this.#isExport && !(isSeq(value) ? value.items : [value]).some(isAlias);
      if (
        name === "<<" &&
        isScalar(key) &&
        key.type === "PLAIN" &&
        !isStoredField &&
        [converted].flat().every(isFields)
      ) {
        // A map's own fields win, and then those of the earliest merged map.
        for (const [field, merged] of [converted]
          .flat()
          .flatMap((source) => Object.entries(source as object))) {
          if (!fields.has(field)) fields.set(field, merged);
        }
        continue;
      }
      if (own.has(name)) throw this.#error(isScalar(key) ? key : map, `repeats ${name}`);
      own.add(name);
      fields.set(name, converted);
    }
    // The outermost names are keys, which have no order of their own.
    return objectOf(fields, depth > 1 ? this.#warn : undefined);
  }

  /** Names are text, so `007:` and `1.10:` stay as they are written. */
  #name(key: unknown, map: YAMLMap): string {
    const name = isScalar(key) ? key.source : isAlias(key) ? this.convert(key, 0) : undefined;
    if (typeof name !== "string") {
      throw this.#error(
        map,
        "has a name that is a map or a list",
        "Put a value such as {{ x }} in quotes",
      );
    }
    if (isScalar(key) && this.#isUntyped(key)) this.#checkPlainText(key);
    if (isScalar(key) && key.anchor !== undefined)
      this.#anchors.set(key.anchor, { value: name, size: name.length, height: 0 });
    this.#size += name.length;
    return name;
  }

  #scalar(node: Scalar, depth: number): unknown {
    const { value, source = "" } = node;
    if (value instanceof Uint8Array && depth > 1)
      throw this.#error(node, "has a nested !!binary value, which JSON cannot hold");
    if (value instanceof Date || typeof value === "symbol") return source;
    if (typeof value === "string" && this.#isUntyped(node)) {
      this.#checkPlainText(node);
      const remedy = olderBoolean.test(value)
        ? "true or false"
        : olderNumber.test(value)
          ? "a number in plain digits"
          : undefined;
      if (remedy !== undefined)
        this.#warn(
          `${this.#where(node)}, which was read as text. Write ${remedy}, or put it in quotes`,
        );
    }
    if (typeof value !== "number") return value;
    // YAML 1.1 reads this as text. With a leading zero, it stays text here too.
    if (this.#isUntyped(node) && hashLikeNumber.test(source) && !source.startsWith("0"))
      throw this.#error(
        node,
        "has a value that may be text or a number",
        "Put it in quotes, or write e+ for an exponent",
      );
    if (jsonNumber.test(source)) return numberAsWritten(source);
    if (!/\d/.test(source))
      throw this.#error(node, `has ${source}, which cannot be represented in JSON,`);
    if (node.tag === undefined && /^(?:-?0\d|\+\d+$)/.test(source)) {
      this.#warn(
        `${this.#where(node)}, which was read as text to keep its leading ${source.startsWith("+") ? "plus" : "zero"}`,
      );
      return source;
    }
    const number = /^0[ox][\da-f]+$/i.test(source)
      ? BigInt(source).toString()
      : jsonNumberOf(source, value);
    return numberAsWritten(number);
  }

  /** Whether a person wrote the scalar without quotes or a tag. */
  #isUntyped({ type, tag }: Scalar): boolean {
    return type === "PLAIN" && tag === undefined && !this.#isExport;
  }

  #checkPlainText(node: Scalar): void {
    if (misplacedNoBreakSpace.test(node.source ?? ""))
      throw this.#error(node, "has a no-break space", "Put the text in quotes to keep it");
    if (this.#isFlow && /(?:^|\s)\/[/*]/.test(node.source ?? ""))
      throw this.#error(node, "has a JSON comment", "Start a YAML comment with #");
  }

  /** A number is not quoted, because it may be a PIN. */
  #where({ source = "", range }: Scalar): string {
    return `has ${olderBoolean.test(source) ? "a word such as yes or off" : "a number"} in line ${this.#lineAt(range?.[0] ?? 0)}`;
  }

  #error(
    node: { readonly range?: readonly number[] | null },
    problem: string,
    remedy?: string,
  ): FormatError {
    return new FormatError(
      `${problem} in line ${this.#lineAt(node.range?.[0] ?? 0)}${remedy ? `. ${remedy}` : ""}`,
    );
  }
}

/** Rewrites a YAML number such as `+.5` or `7.` in JSON's syntax, with all of its digits. */
function jsonNumberOf(source: string, value: number): string {
  const [, sign = "", whole = "", fraction = "", power = ""] =
    /^\+?(-?)0*(\d*)\.?(\d*)(.*)$/.exec(source) ?? [];
  const text = `${sign}${whole || "0"}${fraction === "" ? "" : `.${fraction}`}${power}`;
  return jsonNumber.test(text) ? text : String(value);
}
