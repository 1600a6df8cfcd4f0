import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { PoolError, type RunnerUser } from '@reeve/execution';
import { stderrTail } from './exit-error.ts';
import { startAs } from './runner-user.ts';

/** Makes sure that this user can run a program of ours: none can that is installed below /root. @throws PoolError */
export function checkUser(user: RunnerUser | undefined, program: URL): void {
  if (user === undefined) return;
  const module = fileURLToPath(program);
  const read = ['-e', 'require("node:fs").readFileSync(process.argv[1])', module];
  const { status, error, stderr } = spawnSync(process.execPath, read, { ...startAs(user), encoding: 'utf8' });
  if (status === 0) return;
  const why = `user ${user.name} cannot run it: ${error?.message ?? stderrTail(stderr).slice(2)}`;
  throw new PoolError({ code: 'handlers_unusable', module }, `${why}. Install Reeve where this user may read it`);
}
