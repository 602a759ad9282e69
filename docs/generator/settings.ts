import type { OptionSpec } from "../../src/node/settings/options.ts";
import { commandVariables, options } from "../../src/node/settings/options.ts";
import { bytes, code, count, table } from "./markdown.ts";

const specs = Object.values<OptionSpec>(options);

function range(spec: OptionSpec): string {
  switch (spec.kind) {
    case "integer": {
      const format = spec.unit === "bytes" ? bytes : spec.unit === "port" ? String : count;
      return `${format(spec.min)} to ${format(spec.max)}`;
    }
    case "boolean":
      return "`true`, `false`";
    case "choice":
      return spec.choices.map(code).join(", ");
    default:
      return spec.bound
        .replace(/^empty, (or )?/, "")
        .replace(/https?:\/\/host:port|id=\S+Url/g, code);
  }
}

function row(spec: OptionSpec): readonly string[] {
  const shown =
    spec.kind === "integer" && spec.unit === "bytes" ? bytes(spec.default) : code(spec.default);
  return [code(spec.env), spec.default === "" ? "" : shown, range(spec), spec.description];
}

export const settingsPage: string = `# Settings

\`keyhold server\` takes each setting from a flag, an environment variable, a config file or the default, in that order of precedence.
\`KEYHOLD_NODE_ID\` is \`--node-id\` as a flag and \`nodeId\` in a file, and so on. \`--config\` or \`KEYHOLD_CONFIG\` names the file, in YAML,
JSON or TOML. Write sizes in bytes and durations in milliseconds, without a unit. Secrets have no flag, because \`ps\` shows flags.

An invalid or unknown setting stops the start with [exit code](exit-codes.md) 2, and an unsafe one with 78.

- \`keyhold config check\` validates the settings and the files that they name. On another machine, pass \`--settings-only\`.
  It opens no port and no data directory, and contacts no other service, so only a start finds problems there.
- \`keyhold config print\` shows every value and its source, as a YAML settings file. A secret that is set appears as
  \`null\`. A node rejects that value unless the secret is in its environment.
- Both also accept a systemd environment file in \`--config\`. \`keyhold server\` does not: systemd passes it that file's variables.

## Node settings

${table(["Variable", "Default", "Values", "Description"], specs.map(row))}

## CLI variables

${table(
  ["Variable", "Description"],
  Object.entries(commandVariables).map(([name, description]) => [code(name), description]),
)}
`;
