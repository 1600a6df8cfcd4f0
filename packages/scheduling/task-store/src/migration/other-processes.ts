import { PROTOCOL, tryParseJson } from '@reeve/base';
import { HistoryLayout } from '@reeve/tasks';
import type { Target } from '../families/family-task.ts';
import { listFolders } from '../journal-folders.ts';
import { readAll } from '../read-records.ts';

/**
 * Names the processes with another protocol number that could still write the old format, or misread the new one. An idle
 * worker does not count, because it gets no more work.
 */
export async function listOtherProcesses(target: Target): Promise<readonly string[]> {
  const { client, layout } = target;
  const [masters, history, workers] = await Promise.all([
    listOthers(target, layout.masters),
    listOthers(target, new HistoryLayout(layout.root).servers),
    listOthers(target, layout.workers),
  ]);
  const folders = workers.flatMap(({ name }) => [layout.assignmentsOf(name), `${layout.batches}/${name}`]);
  const work = await listFolders(client, folders);
  return [
    ...masters.map(({ place }) => `the master ${place}`),
    ...history.map(({ place }) => `the history process ${place}`),
    ...workers
      .filter((_, at) => work[2 * at]?.length || work[2 * at + 1]?.length)
      .map(({ place }) => `the worker ${place}`),
  ];
}

async function listOthers({ client }: Target, folder: string) {
  const [names = []] = await listFolders(client, [folder]);
  const results = await readAll(
    client,
    names.map((name) => `${folder}/${name}`),
  );
  return names.flatMap((name, at) => {
    const result = results[at];
    if (result === undefined || !('data' in result)) return [];
    const { v, host, pid } = Object(tryParseJson(result.data));
    return v === PROTOCOL ? [] : { name, place: `on ${host} (process ${pid})` };
  });
}
