import { printParseErrorCode, visit } from "jsonc-parser";
import { numberAsWritten } from "../../core/base/exact-json.ts";
import { depthMax, FormatError, objectOf, tooDeep, type Warn } from "./reading.ts";

type Open = { readonly items: unknown[] | Map<string, unknown>; name: string };

/** Parses JSON that may have comments and trailing commas. Empty text is null. Throws FormatError. */
export function parseJson(text: string, warn?: Warn): unknown {
  const root: unknown[] = [];
  const outer: Open[] = [];
  let open: Open = { items: root, name: "" };
  const add = (value: unknown) =>
    void (Array.isArray(open.items) ? open.items.push(value) : open.items.set(open.name, value));
  const begin = (items: Open["items"]) => {
    if (outer.push(open) > depthMax) throw tooDeep();
    open = { items, name: "" };
  };
  const end = () => {
    const { items } = open;
    open = outer.pop() ?? open;
    add(Array.isArray(items) ? items : objectOf(items, outer.length > 0 ? warn : undefined));
  };
  visit(
    text,
    {
      onObjectBegin: () => begin(new Map()),
      onArrayBegin: () => begin([]),
      onObjectEnd: end,
      onArrayEnd: end,
      onObjectProperty(name, _offset, _length, line) {
        if (open.items instanceof Map && open.items.has(name))
          throw new FormatError(`repeats ${name} in line ${line + 1}`);
        open.name = name;
      },
      onLiteralValue: (value, offset, length) =>
        add(
          typeof value === "number" ? numberAsWritten(text.slice(offset, offset + length)) : value,
        ),
      onError(code, offset, _length, line, column) {
        // Python writes these for a float that is not finite.
        const [word] = /^(?:NaN|-?Infinity)\b/.exec(text.slice(offset, offset + 10)) ?? [];
        if (word !== undefined)
          throw new FormatError(
            `has ${word}, which cannot be represented in JSON, in line ${line + 1}`,
          );
        const reason = printParseErrorCode(code).replace(/\B[A-Z]/g, " $&");
        throw new FormatError(
          `is not valid JSON: ${reason.toLowerCase()} in line ${line + 1}, column ${column + 1}`,
        );
      },
    },
    { allowTrailingComma: true, allowEmptyContent: true },
  );
  return root[0] ?? null;
}
