import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { PoolError, type RunnerUser } from '@reeve/execution';
import { stderrTail } from './exit-error.ts';
import { spawnOptionsFor } from './runner-user.ts';

/** Checks that `user` can read a runner script, which fails if Reeve is installed below /root. @throws PoolError */
export function checkUser(user: RunnerUser | undefined, program: URL): void {
  if (user === undefined) return;
  const module = fileURLToPath(program);
  const read = ['-e', 'require("node:fs").readFileSync(process.argv[1])', module];
  const { status, error, stderr } = spawnSync(process.execPath, read, { ...spawnOptionsFor(user), encoding: 'utf8' });
  if (status === 0) return;
  const reason = `User ${user.name} cannot run Reeve: ${error?.message ?? stderrTail(stderr).slice(2)}`;
  throw new PoolError(
    { code: 'handlers_unusable', module },
    `${reason}. Install Reeve in a directory that this user can read`,
  );
}
