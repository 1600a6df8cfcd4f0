import { execFile, execFileSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { atTestEnd, freePort, startProcess, temporaryDirectory } from '@reeve/testkit';

/** Debian keeps one directory per PostgreSQL version here. */
export const POSTGRES = '/usr/lib/postgresql';
export const PGBOUNCER = '/usr/sbin/pgbouncer';
/** PostgreSQL refuses to run as root, so root runs it as this user from Debian's package. */
const SERVER_USER = 'postgres';

const isRoot = process.getuid?.() === 0;

/** Returns the bin directory of Debian's newest PostgreSQL, unless `REEVE_POSTGRES_BIN` names another. */
export function binaries(): string {
  if (process.env.REEVE_POSTGRES_BIN) return process.env.REEVE_POSTGRES_BIN;
  const versions = readdirSync(POSTGRES).sort((a, b) => Number(b) - Number(a));
  return join(POSTGRES, versions[0] as string, 'bin');
}

/** Creates a temporary directory that the server can write to. */
export function serverDirectory(): string {
  return giveToServer(temporaryDirectory());
}

/** Lets the server write to a directory, and returns it. */
export function giveToServer(directory: string): string {
  if (isRoot) execFileSync('chown', [SERVER_USER, directory]);
  return directory;
}

/** Returns a command that runs as a user that PostgreSQL accepts. */
export function asServerUser(...argv: readonly string[]): readonly string[] {
  return isRoot ? ['setpriv', `--reuid=${SERVER_USER}`, `--regid=${SERVER_USER}`, '--init-groups', ...argv] : argv;
}

/** Starts an empty server on 127.0.0.1 that trusts the user `postgres`, and returns its port. */
export async function startPostgres(): Promise<number> {
  const cwd = serverDirectory();
  const [initdb = '', ...args] = asServerUser(
    join(binaries(), 'initdb'),
    '-N',
    '-A',
    'trust',
    '-U',
    'postgres',
    'data',
  );
  await promisify(execFile)(initdb, args, { cwd, env: { ...process.env, LC_ALL: 'C' } });
  const port = await freePort();
  const flags = ['-D', 'data', '-F', '-h', '127.0.0.1', '-p', String(port), '-k', cwd];
  const server = await startProcess(asServerUser(join(binaries(), 'postgres'), ...flags), { cwd });
  atTestEnd(async () => {
    // Unlike SIGKILL, this signal makes the server stop its child processes and free its shared memory.
    server.kill('SIGQUIT');
    await server.exited;
  });
  const isReady = () => server.stderr.includes('ready to accept connections');
  await server.until(isReady, { what: 'PostgreSQL is ready', deadlineMs: 60_000 });
  return port;
}

/** Starts a pooler in transaction mode, whose clients share `sessions` of that server. Returns its port. */
export async function startPgBouncer(serverPort: number, sessions = 1): Promise<number> {
  const [cwd, port] = [serverDirectory(), await freePort()];
  const lines = [
    ...['[databases]', `* = host=127.0.0.1 port=${serverPort} user=postgres`],
    ...['[pgbouncer]', 'listen_addr = 127.0.0.1', `listen_port = ${port}`, 'unix_socket_dir ='],
    ...['auth_type = any', 'pool_mode = transaction', `default_pool_size = ${sessions}`],
  ];
  writeFileSync(join(cwd, 'pgbouncer.ini'), `${lines.join('\n')}\n`);
  const pooler = await startProcess(asServerUser(PGBOUNCER, 'pgbouncer.ini'), { cwd });
  await pooler.until(() => pooler.stderr.includes('process up'), { what: 'PgBouncer is ready', deadlineMs: 60_000 });
  return port;
}
