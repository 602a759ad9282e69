import { quoted } from "../words.ts";

/** How the CLI and the SDK read the changes under `prefixes`. */
export function commandsFor(
  prefixes: readonly string[],
  since: string,
): readonly { readonly name: string; readonly text: string }[] {
  const period = since === "all" ? "" : ` --since ${quoted(since)}`;
  const commands = prefixes.map((prefix) => `keyhold history --prefix ${quoted(prefix)}${period}`);
  const calls = prefixes.map(
    (prefix, i) =>
      `const ${i === 0 ? "page" : "proposals"} = await client.config.changes(${JSON.stringify(prefix)});`,
  );
  return [
    { name: "keyhold", text: commands.join("\n") },
    { name: "SDK", text: calls.join("\n") },
  ];
}
