import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { pino } from 'pino';
import { configOfFile, runCoordinator } from '../src/run-coordinator.ts';

interface Line {
  readonly msg: string;
  readonly level: number;
}

function recorder() {
  const lines: (Line & Record<string, unknown>)[] = [];
  const logger = pino({ level: 'debug' }, { write: (line: string) => void lines.push(JSON.parse(line)) });
  return { logger, lines, messages: () => lines.map(({ msg }) => msg) };
}

function word(port: number, letters: string): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    const socket = connect({ host: '127.0.0.1', port });
    socket.setEncoding('latin1').on('data', (part: string) => {
      text += part;
    });
    socket.on('close', () => resolve(text)).write(letters);
  });
}

describe('runCoordinator()', () => {
  test('serves on a free port without a zoo.cfg, and logs its start and stop', async () => {
    const { logger, lines, messages } = recorder();
    const dataDir = temporaryDirectory();
    const coordinator = await runCoordinator({ dataDir, port: 0, logger });
    expect(await word(coordinator.port, 'ruok')).toBe('imok');
    expect(coordinator.config.extendedTypes).toBe('enabled');
    await coordinator.stop();
    expect(messages()).toEqual(['coordinator started', 'coordinator stopping', 'coordinator stopped']);
    expect(lines[0]).toMatchObject({ port: coordinator.port, dataDirectory: dataDir, lastZxid: 0, tornBytes: 0 });
  });

  test('applies a zoo.cfg, and warns about unknown keys with their line', async () => {
    const { logger, lines } = recorder();
    const directory = temporaryDirectory();
    const configFile = join(directory, 'zoo.cfg');
    const text = `dataDir=${directory}/data\nclientPort=0\nclientPortAddress=127.0.0.1\nticktime=7\n`;
    writeFileSync(configFile, `${text}4lw.commands.whitelist=isro\n`);
    const coordinator = await runCoordinator({ configFile, logger });
    expect(await word(coordinator.port, 'isro')).toBe('rw');
    expect(await word(coordinator.port, 'ruok')).toContain('not in the whitelist');
    await coordinator.stop();
    expect(lines[0]).toMatchObject({
      level: 40,
      file: configFile,
      line: 4,
      key: 'ticktime',
      msg: expect.stringContaining('tickTime'),
    });
  });

  test.each<[string, (text: string) => Buffer]>([
    ['by Notepad, with a byte order mark', (text) => Buffer.from(`\uFEFF${text}`)],
    ['by PowerShell, as UTF-16', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ])('reads a zoo.cfg that was saved %s', async (_how, saved) => {
    const file = join(temporaryDirectory(), 'zoo.cfg');
    writeFileSync(file, saved('dataDir=/srv/käse\r\nclientPort=2181\r\n'));
    expect(await configOfFile(file, recorder().logger)).toMatchObject({ dataDirectory: '/srv/käse', port: 2181 });
  });

  test('fails with config_unreadable if the zoo.cfg is missing', async () => {
    const configFile = join(temporaryDirectory(), 'zoo.cfg');
    await expect(runCoordinator({ configFile, logger: recorder().logger })).rejects.toMatchObject({
      code: 'config_unreadable',
      message: expect.stringContaining('--config'),
    });
  });
});
