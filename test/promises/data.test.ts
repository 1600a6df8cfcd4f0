import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import type { TaskSummary } from '@reeve/sdk';
import { eventually, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../e2e/fleet.ts';
import { releasedDirectory, releases } from './releases.ts';

/** What a release was asked about its data by `test/released/write`. */
const questions = {
  tasks: ['tasks', 'list', '--limit', '1000', '--json'],
  config: ['config', 'list', '--json'],
  history: ['config', 'history', 'billing/limits/max', '--json'],
  queue: ['queue', 'ls', 'mail', '--json'],
};

/** What a release wrote grows older each day, and a master deletes finished tasks for their age: ten years is its most. */
const KEEP_ALL = ['--retain', '3650d', '--retain-failed', '3650d'];

/** A line that a command has printed. */
type Line = Readonly<Record<string, unknown>>;

describe.each(releases)('the data of $release (if this fails: CONTRIBUTING.md, Promises)', ({ directory }) => {
  test.concurrent.each([
    ['after a kill: a log and no snapshot', () => unpacked(join(directory, 'data-log.tar.gz'))],
    ['after a stop: a snapshot', () => unpacked(join(directory, 'data-snapshot.tar.gz'))],
    ['in a backup', () => restored(join(directory, 'backup.reeve'))],
  ])(
    '%s. Each record is there as it was, and unfinished tasks come to their end',
    async (_, dataDirectory) => {
      const connect = await serve(await dataDirectory());
      for (const [name, question] of Object.entries(questions)) {
        expect(await ask(connect, question)).toMatchObject(linesIn(join(directory, `expect/${name}.ndjson`)));
      }
      // One of the znodes may be read by its owner alone: the command says so by its exit code.
      const znodes = await ask(connect, ['znode', 'export', '/'], 5);
      expect(byPath(znodes)).toMatchObject(byPath(linesIn(join(directory, 'expect/znodes.ndjson'))));
      await expectEndings(connect, linesIn(join(directory, 'expect/tasks.ndjson')));
    },
    90_000,
  );

  test('an export of znodes can be imported', async () => {
    const connect = await serve(join(temporaryDirectory(), 'data'));
    const file = join(directory, 'expect/znodes.ndjson');
    await ask(connect, ['znode', 'import', file, '--into', '/copy', '--json']);
    expect(byPath(await ask(connect, ['znode', 'export', '/copy']))).toEqual(byPath(linesIn(file)));
  });
});

/** Starts today's coordinator on this data. */
async function serve(dataDirectory: string): Promise<string> {
  const argv = reeve('coordinator', '--data-dir', dataDirectory, '--port', '0');
  const { stdout } = await startProcess(argv, { ready: /listens on/ });
  return /listens on (\S+),/.exec(stdout)?.[1] ?? '';
}

async function ask(connect: string, question: readonly string[], code = 0): Promise<readonly Line[]> {
  return parsed(await outputOf(reeve(...question, '--connect', connect), code));
}

async function outputOf(argv: readonly string[], code = 0): Promise<string> {
  const command = new TestProcess(argv, {});
  const ended = await command.exited;
  expect({ ...ended, said: command.stderr }).toMatchObject({ code });
  return command.stdout;
}

function linesIn(file: string): readonly Line[] {
  return parsed(readFileSync(file, 'utf8'));
}

function parsed(ndjson: string): readonly Line[] {
  return ndjson
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

/** The znodes of an export, without its first and last line. */
function byPath(lines: readonly Line[]): Readonly<Record<string, Line>> {
  return Object.fromEntries(lines.filter(({ kind }) => kind === undefined).map((line) => [line.path, line]));
}

async function unpacked(archive: string): Promise<string> {
  const directory = temporaryDirectory();
  await outputOf(['tar', '-xzf', archive, '--strip-components=1', '-C', directory]);
  return directory;
}

async function restored(backup: string): Promise<string> {
  const directory = join(temporaryDirectory(), 'data');
  await outputOf(reeve('coordinator', 'restore', '--from', backup, '--data-dir', directory));
  return directory;
}

/**
 * Has today's master and worker look after the tasks of the release, as these were. On a slow machine the session of their
 * worker may be over already, and what it ran look as if it waited.
 */
async function expectEndings(connect: string, tasks: readonly Line[]): Promise<void> {
  const list = async () => (await ask(connect, questions.tasks)) as unknown as readonly TaskSummary[];
  const due = (tasks as unknown as readonly TaskSummary[]).map((task) => [task.taskId, endingOf(task)]);
  const common = ['--connect', connect, '--log-level', 'error'];
  const handlers = join(releasedDirectory, 'handlers.mjs');
  await startProcess(reeve('master', ...KEEP_ALL, ...common));
  await startProcess(
    reeve('worker', '--handlers', handlers, '--commands', '--queues', 'default', 'images', 'bulk', ...common),
  );
  const hasEnded = async () => {
    expect((await list()).map(({ taskId, state }) => [taskId, state])).toEqual(due);
    return true;
  };
  await eventually(hasEnded, { what: 'each task that can run has run', deadlineMs: 60_000 });
}

/** In which state a task must end. The worker that ran it is gone; nobody has a handler "resize". */
function endingOf({ state, spec }: TaskSummary): TaskSummary['state'] {
  if (state === 'running') return spec?.repeat === 'once' ? 'lost' : 'succeeded';
  const isHandled = spec?.work.kind !== 'handler' || spec.work.handler !== 'resize';
  const canRun = isHandled && (spec?.notBefore ?? 0) < Date.now();
  return state === 'waiting' && canRun ? 'succeeded' : state;
}
