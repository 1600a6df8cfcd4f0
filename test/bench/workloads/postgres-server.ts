import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '@reeve/testkit';
import { asServerUser, binaries, giveToServer, POSTGRES } from '../../interop/postgres.ts';
import type { ProcessGroup } from './process-group.ts';

/** Starts a PostgreSQL server, which syncs every commit by default. Returns its URL. */
export async function servePostgres(group: ProcessGroup): Promise<string> {
  if (!existsSync(POSTGRES)) throw new RangeError(`${POSTGRES} does not exist. Install Debian's postgresql package.`);
  const cwd = giveToServer(group.directory);
  const [initdb = '', ...args] = asServerUser(
    join(binaries(), 'initdb'),
    '-N',
    '-A',
    'trust',
    '-U',
    'postgres',
    'data',
  );
  execFileSync(initdb, args, { cwd, env: { ...process.env, LC_ALL: 'C.UTF-8' }, stdio: 'pipe' });
  const port = await freePort();
  const address = ['-h', '127.0.0.1', '-p', `${port}`];
  // Each of the 300 workers of one workload has its own connection pool.
  const flags = ['-D', 'data', '-k', cwd, '-N', '3000', ...address];
  group.spawn('server', asServerUser(join(binaries(), 'postgres'), ...flags), { cwd, killSignal: 'SIGQUIT' });
  await group.until('PostgreSQL', () => spawnSync(join(binaries(), 'pg_isready'), address).status === 0);
  return `postgres://postgres:unused@127.0.0.1:${port}/postgres`;
}
