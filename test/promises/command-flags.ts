import { buildProgram } from '../../apps/cli/src/build-program.ts';

type Command = Awaited<ReturnType<typeof buildProgram>>['program'];
type Option = Command['options'][number];

/** Returns each command's options. Hidden options are included, because scripts may still use them. */
export async function commandFlags(): Promise<ReadonlyMap<string, readonly string[]>> {
  const { program } = await buildProgram([], { act: async () => {}, version: '' });
  return new Map(flagsOf(program, ''));
}

function flagsOf(command: Command, parent: string): readonly (readonly [string, readonly string[]])[] {
  const names = [command.name(), ...command.aliases()].map((name) => `${parent}${name}`);
  const positions = command.registeredArguments.map(({ variadic }, at) => `ARGUMENT-${at + 1}${variadic ? '…' : ''}`);
  const taken = [...positions, ...command.options.flatMap(listSpellings)];
  return names.flatMap((name) => [
    [name, taken] as const,
    ...command.commands.flatMap((part) => flagsOf(part, `${name} `)),
  ]);
}

/** Returns each spelling of an option: `-n`, `--limit=…`, `--state=failed`. */
function listSpellings({ short, long, required, optional, argChoices }: Option): readonly string[] {
  const names = [short, long].filter((name) => name !== undefined);
  const values = argChoices ?? ['…'];
  return names.flatMap((name) => [
    ...(required ? [] : [name]),
    ...(required || optional ? values.map((value) => `${name}=${value}`) : []),
  ]);
}
