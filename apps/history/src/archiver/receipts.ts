import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { decodeHistoryRecord, type HistoryLayout, type TaskId } from '@reeve/tasks';

/** A completed erasure. Its znode is named `<serial>-<tasks>`. */
export interface Receipt {
  readonly serial: number;
  readonly tasks: number;
}

/** Returns the oldest first. */
export async function listReceipts(
  client: Coordination,
  paths: HistoryLayout,
  options?: RequestOptions,
): Promise<Receipt[]> {
  const names = (await client.getChildren(paths.erased, options).catch(ignoreCodes('no_node'))) ?? [];
  return names.flatMap(parseReceipt).sort((a, b) => a.serial - b.serial);
}

/** Yields the tasks of each erasure that is requested or has a receipt. */
export async function* listErasedTasks(client: Coordination, paths: HistoryLayout): AsyncIterable<readonly TaskId[]> {
  // Read the requests first, so that one that becomes a receipt meanwhile is not missed.
  for (const folder of [paths.erasures, paths.erased]) {
    for (const name of (await client.getChildren(folder).catch(ignoreCodes('no_node'))) ?? []) {
      const znode = await client.getData(`${folder}/${name}`).catch(ignoreCodes('no_node'));
      const erasure = decodeHistoryRecord('erasure', znode?.data ?? null);
      if (erasure !== undefined && 'taskIds' in erasure) yield erasure.taskIds;
    }
  }
}

export function toReceiptPath(paths: HistoryLayout, { serial, tasks }: Receipt): string {
  return `${paths.erased}/${serial}-${tasks}`;
}

function parseReceipt(name: string): Receipt[] {
  const [, serial, tasks] = /^(\d+)-(\d+)$/.exec(name) ?? [];
  return serial === undefined ? [] : [{ serial: Number(serial), tasks: Number(tasks) }];
}
