import { Command, type Option } from "commander";
import { addConnectionFlags } from "../../src/cli/cluster/connection-flags.ts";
import { withNodeOptions } from "../../src/cli/commands/server.ts";
import { subcommands } from "../../src/cli/subcommands.ts";
import { code, table } from "./markdown.ts";

const root = addConnectionFlags(new Command("keyhold"));
for (const { name, aliases = [], summary, load } of subcommands)
  (await load())(root.command(name).aliases(aliases).description(summary), subcommands);
const help = root.createHelp();

/** Help is plain text, in which Markdown must not find tags or emphasis. */
function plain(text: string): string {
  return text
    .replaceAll(/\s+/g, " ")
    .replaceAll(/`[^`]*`|[<*\\]/g, (match) => (match.length > 1 ? match : `\\${match}`));
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}

/** The command and its subcommands, without those that only the completion scripts call. */
function withSubcommands(command: Command): readonly Command[] {
  const visible = help.visibleCommands(command).filter((inner) => command.commands.includes(inner));
  return [command, ...visible.flatMap(withSubcommands)];
}

const commands = withSubcommands(root).slice(1);
const rowOf = (option: Option) => [
  code(option.flags),
  plain([option.helpGroupHeading, help.optionDescription(option)].filter(Boolean).join(" ")),
];

const get = root.commands.find((command) => command.name() === "get");
/** The flags of `get` that most commands have in exactly that form. They are listed once. */
const commonRows = (get?.options ?? []).map(rowOf).filter((row) => {
  const has = ({ options }: Command) => options.some((option) => `${rowOf(option)}` === `${row}`);
  return commands.filter(has).length > commands.length / 3;
});
const isCommon = (option: Option) => commonRows.some((row) => `${row}` === `${rowOf(option)}`);

/** The flags for node settings, which settings.md lists. */
const nodeFlags = withNodeOptions(new Command()).options.map(({ flags }) => flags);
const takesSettings = ({ options }: Command) =>
  nodeFlags.every((wanted) => options.some(({ flags }) => flags === wanted));

/** What the help prints after the flags: notes and examples. */
function notesOf(command: Command): string {
  let text = "";
  command.configureOutput({ writeOut: (part) => (text += part), getOutHasColors: () => false });
  command.configureHelp({ formatHelp: () => "" }).outputHelp();
  return text.trim();
}

function section(command: Command): string {
  const flags = command.options.filter(
    (option) => !option.hidden && !(takesSettings(command) && nodeFlags.includes(option.flags)),
  );
  const common = flags.filter(isCommon).map((option) => code(option.long ?? option.flags));
  const rows = [
    ...command.registeredArguments.map((argument) => [
      code(argument.name()),
      plain(help.argumentDescription(argument)),
    ]),
    ...flags.filter((option) => !isCommon(option)).map(rowOf),
  ];
  const notes = notesOf(command);
  return [
    `${command.parent === root ? "##" : "###"} ${pathOf(command)}`,
    `${code(`${pathOf(command)} ${command.usage()}`)}: ${plain(command.description())}`,
    rows.length > 0 && table(["Argument or flag", "Meaning"], rows),
    common.length > 0 && `[Common flags](#common-flags): ${common.join(", ")}.`,
    takesSettings(command) &&
      "It takes `--config <file>`, and the [settings](settings.md) as flags.",
    notes !== "" && `\`\`\`text\n${notes}\n\`\`\``,
  ]
    .filter(Boolean)
    .join("\n\n");
}

const index = [...new Set(subcommands.map(({ group }) => group))].map((group) => [
  group.replace(/:$/, ""),
  subcommands
    .filter((subcommand) => subcommand.group === group)
    .map(({ name }) => `[${name}](#keyhold-${name})`)
    .join(", "),
]);

const otherNames = commands.flatMap((command) =>
  command.aliases().map((alias) => [pathOf(command).replace(/\S+$/, alias), pathOf(command)]),
);

export const cliPage: string = `# CLI reference

Every command, with the text of its \`--help\`. The [CLI guide](../guides/cli.md) shows how to use them, and
[exit codes](exit-codes.md) and [deprecated forms](deprecated.md) have their own pages.

${table(["Group", "Commands"], index)}

## Common flags

${table(["Flag", "Meaning"], commonRows)}

${commands.map(section).join("\n\n")}

## Other names

The manual does not use these aliases. A permission may also be written \`KIND:ACTION\`.

${table(
  ["Name", "Same as"],
  otherNames.map((names) => names.map(code)),
)}
`;
