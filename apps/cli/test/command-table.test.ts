import { describe, expect, test } from '@jest/globals';
import { buildProgram } from '../src/build-program.ts';

const built = (line: string) => buildProgram(line.split(' '), { act: async () => {}, version: '1.2.3' });

describe('arguments after "--"', () => {
  test.each([
    'submit -- ls -l',
    'lock --timeout 5s nightly -- ls -l',
    '--connect 127.0.0.1:1 --json elect sweeper -- ls -l',
    'queue take mail -- ls -l',
    'config --root /r exec limits -- ls -l',
    'znode create /a --ephemeral -- ls -l',
  ])('are a user command in "%s"', async (line) => {
    expect((await built(line)).own).toEqual(line.split(' -- ')[0]?.split(' '));
  });

  test.each(['queue put mail -- -5', 'config set -- a=b', 'tasks get -- -x', 'znode set /a -- lock'])(
    'are operands of the Reeve command in "%s"',
    async (line) => expect((await built(line)).own).toEqual(line.split(' ')),
  );
});
