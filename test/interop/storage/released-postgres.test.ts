import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { DIRECTORY, testStoredData } from '../../promises/data-a84e5ab.ts';
import { binaries, startPostgres } from '../postgres.ts';

testStoredData('postgres', async () => {
  const url = `postgres://postgres@127.0.0.1:${await startPostgres()}/postgres`;
  const dump = gunzipSync(readFileSync(join(DIRECTORY, 'postgres.sql.gz'))).toString();
  const input = `CREATE ROLE reeve;\n${dump}`;
  execFileSync(join(binaries(), 'psql'), ['-q', '-v', 'ON_ERROR_STOP=1', url], { input });
  return ['--database', url];
});
