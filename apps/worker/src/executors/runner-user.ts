import type { RunnerUser } from '@reeve/execution';

/** How a process is started as this user; as our own where there is none. */
export function startAs(user: RunnerUser | undefined): { uid?: number; gid?: number; env?: NodeJS.ProcessEnv } {
  if (user === undefined) return {};
  const { name, uid, gid, home } = user;
  return { uid, gid, env: { ...process.env, HOME: home, USER: name, LOGNAME: name } };
}
