import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { textInBytes } from "../../../node/formats/text.ts";
import type { FieldChange } from "../../shared/changes/three-way.ts";
import { Text } from "../design/text.tsx";
import type { Content } from "./content.ts";
import { Diff } from "./diff.tsx";

/**
 * The fields that either side of a three-way merge has changed. Conflicts stand out, and a text of
 * several lines has a diff for each side.
 */
export function MergeTable({ changes }: { readonly changes: readonly FieldChange[] }) {
  const short = changes.filter((change) => !hasLines(change));
  return (
    <>
      {short.length > 0 && <Fields changes={short} />}
      {changes.filter(hasLines).map(({ path, base, theirs, yours }) => (
        <div class="change" key={path}>
          {path !== "" && (
            <h3>
              <Text text={path} />
            </h3>
          )}
          <Diff
            before={contentOf(base)}
            after={contentOf(theirs)}
            labels={["Original", "Current"]}
          />
          <Diff before={contentOf(base)} after={contentOf(yours)} labels={["Original", "Yours"]} />
        </div>
      ))}
    </>
  );
}

function hasLines({ base, theirs, yours }: FieldChange): boolean {
  return [base, theirs, yours].some((value) => textOf(value)?.includes("\n"));
}

function textOf(value: unknown): string | undefined {
  if (value instanceof Uint8Array) return textInBytes(value);
  return typeof value === "string" ? value : undefined;
}

function contentOf(value: unknown): Content | undefined {
  if (value === undefined) return undefined;
  return { value: textOf(value) ?? jsonAsWritten.stringify(value), contentType: "text/plain" };
}

function Fields({ changes }: { readonly changes: readonly FieldChange[] }) {
  return (
    <div class="scroll">
      <table>
        <thead>
          <tr>
            <th scope="col">Path</th>
            <th scope="col">Original</th>
            <th scope="col">Current</th>
            <th scope="col">Yours</th>
          </tr>
        </thead>
        <tbody>
          {changes.map(({ path, isConflict, ...versions }) => (
            <tr class={isConflict ? "both" : ""} key={path}>
              <th scope="row">{path === "" ? "whole value" : path}</th>
              <td>{shown(versions.base)}</td>
              <td>{shown(versions.theirs)}</td>
              <td>{shown(versions.yours)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function shown(value: unknown) {
  if (value instanceof Uint8Array) return <Text text={textInBytes(value) ?? "binary"} />;
  return value === undefined ? "not set" : <Text text={jsonAsWritten.stringify(value)} />;
}
