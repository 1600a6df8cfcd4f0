import { expect, test } from '@jest/globals';
import { buildProgram } from '../../../apps/cli/src/build-program.ts';
import { COMMANDS, WITHOUT_ROLES } from './commands.ts';

/** Lists the full names of all commands that have an action. */
async function commandNames(): Promise<readonly string[]> {
  const names: string[] = [];
  type Command = Awaited<ReturnType<typeof buildProgram>>['program'];
  const look = (command: Command, parents: readonly string[]) => {
    for (const part of command.commands) {
      const words = [...parents, part.name()];
      if (Reflect.get(part, '_actionHandler') !== null) names.push(words.join(' '));
      look(part, words);
    }
  };
  look((await buildProgram([], { act: async () => {}, version: '' })).program, []);
  return names;
}

test('every command is in the table of roles, or needs no role', async () => {
  const known = new Set([...COMMANDS.map(([command]) => command), ...Object.keys(WITHOUT_ROLES)]);
  expect([...known].toSorted()).toEqual((await commandNames()).toSorted());
});
