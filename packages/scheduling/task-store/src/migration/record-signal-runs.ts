import { chunk } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import { encodeRecord, parseSignalName } from '@reeve/tasks';
import { readFamilyOutlines } from '../families/family-task.ts';
import { listFolders } from '../journals/journal-folders.ts';
import { findRecord, readAll } from '../reads/read-records.ts';
import type { MigrationContext } from './migration-step.ts';

const WORKFLOWS_PER_BATCH = 500;

/**
 * Reeve 1.2 and earlier did not record in which run a workflow was sent a signal. One that is newer than the last retry belongs
 * to the current run. Any other counts as sent in the first, which is the default.
 */
export async function recordSignalRuns(context: MigrationContext): Promise<void> {
  const { client, layout } = context;
  for (const taskIds of chunk((await context.surveyTasks()).workflows, WORKFLOWS_PER_BATCH)) {
    const listings = await listFolders(client, taskIds.map(layout.signalsOf));
    const pending = new Map(taskIds.map((taskId, at) => [taskId, listings[at]?.filter(parseSignalName) ?? []]));
    const signalled = taskIds.filter((taskId) => pending.get(taskId)?.length);
    for (const { taskId, run, znode } of await readFamilyOutlines(context, signalled)) {
      if (run === 0) continue;
      const paths = pending.get(taskId)?.map((name) => `${layout.signalsOf(taskId)}/${name}`) ?? [];
      const items = (await readAll(client, paths)).flatMap((result, at): TransactionPart[][] => {
        const signal = findRecord('signal', result);
        if (signal === undefined || (signal.run ?? signal.sentIn) !== undefined) return [];
        if (!('stat' in result) || result.stat.czxid <= znode.stat.mzxid) return [];
        return [
          [{ op: 'setData', path: paths[at] as string, data: encodeRecord('signal', { ...signal, sentIn: run }) }],
        ];
      });
      await context.write(items);
    }
  }
}
