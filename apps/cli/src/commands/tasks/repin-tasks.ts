import { usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { taskIdOf } from '@reeve/sdk/requests';
import { changeEach } from '../change-each.ts';
import { changeMatching, isByFilter, type RawChange } from './change-matching.ts';

/** Parsed options of `reeve tasks repin`. */
export interface RawRepin extends RawChange {
  readonly unpin?: true;
}

/** `reeve tasks repin`. */
export async function repinTasks(context: Context, ids: readonly string[], raw: RawRepin): Promise<ExitCode> {
  if ((raw.to ?? raw.unpin) === undefined)
    throw usageError('No release was specified', 'Pass --to RELEASE, or --unpin.');
  const isFiltered = isByFilter(ids, raw);
  const taskIds = ids.map(taskIdOf);
  const { getSession, repinTask, requireRepinTarget } = await import('@reeve/sdk/changing');
  const target = { to: raw.to ?? null, force: raw.force, signal: context.signal };
  await withReeve(context, (reeve) => requireRepinTarget(getSession(reeve), target));
  if (isFiltered) return changeMatching(context, 'repin', raw);
  const done = raw.to === undefined ? 'unpinned' : `pinned to ${raw.to}`;
  return withReeve(context, (reeve) =>
    changeEach(context, taskIds, {
      about: (taskId) => ({ taskId }),
      change: async (taskId) => {
        await repinTask(getSession(reeve), taskId, target);
        return { value: { taskId, done }, text: `${taskId}  ${done}` };
      },
    }),
  );
}
