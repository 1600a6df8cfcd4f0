import type { Command, Option } from 'commander';
import { buildProgram } from '../../apps/cli/src/build-program.ts';
import { anchorFor } from '../map-paths.ts';
import { page, pageHeader, prose, table } from './markdown.ts';
import { createSharedTables, type SectionTable } from './shared-rows.ts';

/** An option that at least this many commands share is listed once. */
const COMMON_MIN = 30;

const HEAD = ['Parameter', 'Description'];

/** The `reeve` command with all its subcommands loaded. */
export async function loadProgram(): Promise<Command> {
  return (await buildProgram([], { act: async () => {}, version: '' })).program;
}

/** Renders the CLI reference from the definitions behind `--help`. */
export async function cliReference(): Promise<string> {
  const program = await loadProgram();
  const commands = descendants(program);
  const options = commands.flatMap(visibleOptions);
  const common = new Map(
    [...Map.groupBy(options, optionKey)]
      .filter(([, uses]) => uses.length >= COMMON_MIN)
      .map(([key, [first]]) => [key, first as Option]),
  );
  const index = subcommands(program).map((command) => [
    `[\`${command.name()}\`](#${anchorFor(fullName(command))})`,
    prose(command.summary() || command.description()),
  ]);
  const sectionTable = createSharedTables(HEAD);
  return page(
    pageHeader('CLI reference', 'the command definitions in apps/cli'),
    'See also [JSON output](json-output.md), [exit codes](errors.md#exit-codes) and [environment variables](configuration.md).',
    table(['Command', 'Description'], index),
    '## Common options',
    'Most commands accept these options. Where a command has its own `-n`, write `--namespace`, or put `-n` before the command.',
    table(HEAD, optionRows(program, [...common.values()])),
    ...commands.flatMap((command) => section(command, common, sectionTable)),
  );
}

function section(command: Command, common: ReadonlyMap<string, Option>, sectionTable: SectionTable): string[] {
  const help = command.createHelp();
  const own = visibleOptions(command).filter((option) => !common.has(optionKey(option)));
  const described = help.visibleArguments(command).filter(({ description }) => description !== '');
  const isGroup = subcommands(command).length > 0 && own.length === 0;
  const trailer = helpTrailer(command);
  return [
    `${command.parent?.parent ? '###' : '##'} ${fullName(command)}`,
    prose(command.description()),
    isGroup ? '' : `\`\`\`\n${help.commandUsage(command)}\n\`\`\``,
    sectionTable(fullName(command), [
      ...described.map((argument) => [`\`${argument.name()}\``, prose(help.argumentDescription(argument))]),
      ...optionRows(command, own),
    ]),
    trailer === '' ? '' : `\`\`\`console\n${trailer}\n\`\`\``,
  ];
}

function optionRows(command: Command, options: readonly Option[]): string[][] {
  const help = command.createHelp();
  return options.map((option) => [`\`${option.flags}\``, prose(help.optionDescription(option))]);
}

/** The text that `addHelpText` appends, usually examples. Commander exposes it only by printing it. */
function helpTrailer(command: Command): string {
  let printed = '';
  command.configureOutput({
    writeOut: (text) => {
      printed += text;
    },
    getOutHasColors: () => false,
  });
  command.outputHelp();
  return printed
    .replace(command.helpInformation(), '')
    .trim()
    .replace(/^Examples:\n/, '')
    .replace(/^ {2}\$/gm, '$');
}

function subcommands(command: Command): Command[] {
  return command
    .createHelp()
    .visibleCommands(command)
    .filter((child) => child.name() !== 'help');
}

function descendants(command: Command): Command[] {
  return subcommands(command).flatMap((child) => [child, ...descendants(child)]);
}

function visibleOptions(command: Command): Option[] {
  return command.options.filter(({ hidden }) => !hidden);
}

function optionKey({ long, description }: Option): string {
  return `${long} ${description}`;
}

function fullName(command: Command): string {
  return command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`;
}
