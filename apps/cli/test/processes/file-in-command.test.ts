import { execFileSync } from 'node:child_process';
import { describe, expect, test } from '@jest/globals';
import { fileInCommand } from '../../src/processes/file-in-command.ts';

/** Contains every shell metacharacter. */
const PATH = `/my "app's" $HOME/\`id\` * \\ {}; (o).json`;

function printed(command: string): string {
  const env = { ...process.env, FILE: PATH };
  return execFileSync('/bin/sh', ['-c', fileInCommand(command, 'FILE')], { env, encoding: 'utf8' });
}

describe('fileInCommand()', () => {
  test.each([
    ['printf "<%s>" {}', `<${PATH}>`],
    ['printf "<%s>" "{}"', `<${PATH}>`],
    [`printf '<%s>' '{}'`, `<${PATH}>`],
    [`printf '<%s>' a\\'{} 'b \\' {}`, `<a'${PATH}><b \\><${PATH}>`],
    ['printf "<%s>" --file={} "in {}."', `<--file=${PATH}><in ${PATH}.>`],
    ['printf "<%s>" "$(printf "[%s]" {})" {}', `<[${PATH}]><${PATH}>`],
    ['(printf "<%s>" {}) && printf "<%s>" "a \\" {}"', `<${PATH}><a " ${PATH}>`],
  ])('passes the path unchanged in %s', (command, expected) => {
    expect(printed(command)).toBe(expected);
  });
});
