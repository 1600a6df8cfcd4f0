import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { RunnerUser } from '@reeve/worker';
import { quote, usageError } from '../cli-error.ts';
import { optionValue } from './option-value.ts';

/** Parser for `--run-as`: a local user name or uid. */
export const runnerUser = optionValue((text: string): RunnerUser => {
  const user = findUser(readFileSync('/etc/passwd', 'utf8'), text) ?? findUser(directoryEntry(text), text);
  if (user === undefined) throw usageError(`User ${quote(text)} does not exist on this machine`);
  const ownId = process.getuid?.();
  if (ownId === 0 || ownId === user.uid) return user;
  throw usageError('Only root can run tasks as another user', 'Start the process as root.');
});

/** Finds a user in /etc/passwd format. */
export function findUser(lines: string, nameOrId: string): RunnerUser | undefined {
  for (const line of lines.split('\n')) {
    const [name = '', , uid = '', gid, , home = '/'] = line.split(':');
    if (name !== '' && (name === nameOrId || uid === nameOrId))
      return { name, uid: Number(uid), gid: Number(gid), home };
  }
  return undefined;
}

/** Looks up users from other sources, such as LDAP. */
function directoryEntry(text: string): string {
  return spawnSync('getent', ['passwd', '--', text], { encoding: 'utf8' }).stdout ?? '';
}
