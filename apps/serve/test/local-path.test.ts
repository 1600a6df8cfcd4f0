import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { openRepository } from '@reeve/backup/repository/repository';
import { requireLocalDirectories } from '@reeve/command/input/local-path';
import { temporaryDirectory } from '@reeve/testkit';
import { Command } from 'commander';
import { readConfigFile } from '../src/config/read-config.ts';

const REFUSAL = /must be on this machine(?!.*secret)/s;

const check = (...words: string[]) =>
  new Command()
    .argument('[directory]')
    .option('--data-dir <directory>')
    .action((_, __, command) => requireLocalDirectories(command))
    .parse(words, { from: 'user' });

test.each(['keeper@nas:/srv/backups', 'nas:backups', '10.0.0.9::module', 'u:secret@nas:/a', '\\\\nas\\backups'])(
  'the remote address %s is no directory',
  (address) => {
    expect(() => openRepository(address, '--to')).toThrow(REFUSAL);
    expect(() => check('--data-dir', address)).toThrow(REFUSAL);
    expect(() => check(address)).toThrow(REFUSAL);
  },
);

test.each(['backups', './nas:backups', '/srv/12:00', 'a/b:c'])('%s is a directory', (path) => {
  expect(() => [openRepository(path, '--to'), check(path, '--data-dir', path)]).not.toThrow();
});

test.each(['backup: { to: "keeper@nas:/srv" }', 'dataDir: "nas:/srv"'])('readConfigFile() refuses %s', async (line) => {
  const file = join(temporaryDirectory(), 'reeve.yaml');
  writeFileSync(file, line);
  await expect(readConfigFile(file)).rejects.toThrow(REFUSAL);
});
