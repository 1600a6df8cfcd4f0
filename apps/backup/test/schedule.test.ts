import { expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { backUpAlone } from '../src/backup-schedule.ts';
import { createRepository } from './memory-repository.ts';

const isDue = async () => true;

test('backUpAlone() takes no backup while the process of another server is still starting', async () => {
  const { repository, files } = createRepository();
  const [started, finished] = [deferred(), deferred()];
  const first = backUpAlone(repository, isDue, () => {
    started.resolve();
    return finished.promise;
  });
  await started.promise;
  const takeBackup = jest.fn(async () => {});
  expect(await backUpAlone(repository, isDue, takeBackup)).toBe('busy');
  finished.resolve();
  expect(await first).toBe('fresh');
  expect(takeBackup).not.toHaveBeenCalled();
  expect(files.size).toBe(0);
});

test('backUpAlone() takes no backup if another one has finished before it got the lock', async () => {
  const answers = [true, false];
  const takeBackup = jest.fn(async () => {});
  expect(await backUpAlone(createRepository().repository, async () => answers.shift() === true, takeBackup)).toBe(
    'fresh',
  );
  expect(takeBackup).not.toHaveBeenCalled();
});
