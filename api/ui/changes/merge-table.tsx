import { jsonAsWritten } from "../../../src/base/exact-json.ts";
import type { FieldChange } from "../../../src/isomorphic/changes/three-way.ts";
import { textInBytes } from "../../../src/isomorphic/formats/text.ts";
import { Text } from "../design/text.tsx";

/** The fields that either side of a three-way merge has changed. Conflicts stand out. */
export function MergeTable({ changes }: { readonly changes: readonly FieldChange[] }) {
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
