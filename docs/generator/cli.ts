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

const allRows = commands.flatMap(({ options }) => options.filter((one) => !one.hidden).map(rowOf));
/** The flags that ten or more commands have in exactly the same form. They are listed once. */
const commonRows = [...new Map(allRows.map((row) => [`${row}`, row])).values()].filter(
  (row) => allRows.filter((other) => `${other}` === `${row}`).length >= 10,
);
const isCommon = (option: Option) => commonRows.some((row) => `${row}` === `${rowOf(option)}`);

const nameOf = (option: Option) => code(option.long ?? option.flags);
const connectionFlags = root.options.map(({ flags }) => flags);

/** Names a command's common flags. If it has all connection flags, they get one name. */
function commonNames(options: readonly Option[]): readonly string[] {
  const common = options.filter(isCommon);
  const others = common.filter(({ flags }) => !connectionFlags.includes(flags));
  return common.length - others.length === connectionFlags.length
    ? ["connection", ...others.map(nameOf)]
    : common.map(nameOf);
}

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

/** The first earlier command that has three or more of these flags in exactly the same form. */
function sharedWithEarlier(
  command: Command,
  flags: readonly Option[],
): { readonly path: string; readonly flags: readonly Option[] } | undefined {
  return commands
    .slice(0, commands.indexOf(command))
    .map((earlier) => {
      const rows = earlier.options.map((option) => `${rowOf(option)}`);
      return {
        path: pathOf(earlier),
        flags: flags.filter((one) => rows.includes(`${rowOf(one)}`)),
      };
    })
    .find((shared) => shared.flags.length >= 3);
}

function section(command: Command): string {
  const flags = command.options.filter(
    (option) => !option.hidden && !(takesSettings(command) && nodeFlags.includes(option.flags)),
  );
  const common = commonNames(flags);
  const own = flags.filter((option) => !isCommon(option));
  const shared = sharedWithEarlier(command, own);
  // The usage `lock show <name>` already says "lock name".
  const explained = command.registeredArguments.filter(
    (argument) =>
      argument.description.toLowerCase() !== `${command.parent?.name()} ${argument.name()}`,
  );
  const rows = [
    ...explained.map((argument) => [
      code(argument.name()),
      plain(help.argumentDescription(argument)),
    ]),
    ...own.filter((option) => !shared?.flags.includes(option)).map(rowOf),
  ];
  const notes = notesOf(command);
  const repeatsUsage = notes === `Example:\n  ${pathOf(command)}`;
  return [
    `${command.parent === root ? "##" : "###"} ${pathOf(command)}`,
    `${code(`${pathOf(command)} ${command.usage()}`)}: ${plain(command.description())}`,
    rows.length > 0 && table(["Argument or flag", "Meaning"], rows),
    shared !== undefined &&
      `As for [${shared.path}](#${shared.path.replaceAll(" ", "-")}): ${shared.flags.map(nameOf).join(", ")}.`,
    common.length > 0 && `[Common flags](#common-flags): ${common.join(", ")}.`,
    takesSettings(command) &&
      "It takes `--config <file>`, and the [settings](settings.md) as flags.",
    notes !== "" && !repeatsUsage && `\`\`\`text\n${notes}\n\`\`\``,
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

Below, *connection* stands for ${root.options.map(({ long }) => code(long ?? "")).join(", ")}.

${table(["Flag", "Meaning"], commonRows)}

${commands.map(section).join("\n\n")}

## Other names

The manual does not use these aliases. A permission may also be written \`KIND:ACTION\`.

${table(
  ["Name", "Same as"],
  otherNames.map((names) => names.map(code)),
)}
`;
