import type { RunnerUser } from '@reeve/execution';

/** Spawn options that run a process as `user`, or as the current user if there is none. */
export function spawnOptionsFor(user: RunnerUser | undefined): { uid?: number; gid?: number; env?: NodeJS.ProcessEnv } {
  if (user === undefined) return {};
  const { name, uid, gid, home } = user;
  return { uid, gid, env: { ...process.env, HOME: home, USER: name, LOGNAME: name } };
}
