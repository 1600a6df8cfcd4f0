import { ignoreCodes, PROTOCOL, tryParseJson } from '@reeve/base';
import { HistoryLayout } from '@reeve/tasks';
import { listFolders } from '../journals/journal-folders.ts';
import { readZnodes } from '../reads/read-records.ts';
import type { Target } from '../target.ts';

export interface OtherProcess {
  /** Such as "the master on host-1 (process 7)". */
  readonly description: string;
  /** A worker without tasks. It gets none, so it cannot write another format. */
  readonly isIdle: boolean;
}

/** Lists the registered processes with another protocol number. */
export async function listOtherProcesses(target: Target): Promise<readonly OtherProcess[]> {
  const { client, layout } = target;
  const [masters, history, workers] = await Promise.all([
    listOthers(target, layout.masters),
    listOthers(target, new HistoryLayout(layout.root).servers),
    listOthers(target, layout.workers),
  ]);
  const folders = workers.flatMap(({ name }) => [layout.assignmentsOf(name), `${layout.batches}/${name}`]);
  const work = await listFolders(client, folders);
  return [
    ...masters.map(({ place }) => ({ description: `the master ${place}`, isIdle: false })),
    ...history.map(({ place }) => ({ description: `the history process ${place}`, isIdle: false })),
    ...workers.map(({ place }, at) => ({
      description: `the worker ${place}`,
      isIdle: !work[2 * at]?.length && !work[2 * at + 1]?.length,
    })),
  ];
}

async function listOthers({ client }: Target, folder: string) {
  // Not every role may list the history processes.
  const names = (await client.getChildren(folder).catch(ignoreCodes('no_node', 'no_auth'))) ?? [];
  const paths = names.map((name) => `${folder}/${name}`);
  return (await readZnodes(client, paths)).flatMap(({ at, data }) => {
    const { v, host, pid } = Object(tryParseJson(data));
    return v === PROTOCOL ? [] : { name: names[at] as string, place: `on ${host} (process ${pid})` };
  });
}
