import { chmodSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { atTestEnd, temporaryDirectory } from '@reeve/testkit';
import { openDatabase } from '../src/database/open-database.ts';
import { testDatabaseContract } from './database-contract.ts';

describe('the database contract on SQLite', () => {
  testDatabaseContract(async () => ({ kind: 'sqlite', directory: temporaryDirectory() }));
});

describe('openDatabase() with SQLite', () => {
  test.each(['new', 'world-readable'])(
    'keeps a %s database private in a directory that others can enter',
    async (kind) => {
      const directory = temporaryDirectory();
      writeFileSync(join(directory, 'notes.txt'), '');
      chmodSync(directory, 0o755);
      if (kind !== 'new') {
        await (await openDatabase({ kind: 'sqlite', directory })).driver.close();
        chmodSync(join(directory, 'history.db'), 0o644);
      }
      const { driver } = await openDatabase({ kind: 'sqlite', directory });
      atTestEnd(() => driver.close());
      const files = readdirSync(directory).filter((name) => name.startsWith('history.db'));
      expect(files).toContain('history.db-wal');
      expect(files.filter((name) => statSync(join(directory, name)).mode & 0o077)).toEqual([]);
    },
  );

  test('removes the lock of a dead process, and respects that of a live one', async () => {
    const options = { kind: 'sqlite', directory: temporaryDirectory() } as const;
    mkdirSync(join(options.directory, 'history.db.lock'));
    const { driver } = await openDatabase(options);
    atTestEnd(() => driver.close());
    await expect(openDatabase(options)).rejects.toMatchObject({ code: 'directory_locked' });
    const pragmas = ['journal_mode', 'locking_mode', 'synchronous'].map((name) => driver.query(`PRAGMA ${name}`));
    expect((await Promise.all(pragmas)).flat()).toEqual([
      { journal_mode: 'wal' },
      { locking_mode: 'exclusive' },
      { synchronous: 2 },
    ]);
  });

  test('rejects a file that is not a database', async () => {
    const directory = temporaryDirectory();
    writeFileSync(join(directory, 'history.db'), 'text'.repeat(2_000));
    await expect(openDatabase({ kind: 'sqlite', directory })).rejects.toMatchObject({ code: 'directory_unusable' });
  });
});
