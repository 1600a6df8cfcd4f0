import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { HistoryLayout } from '@reeve/tasks';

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

export function toReceiptPath(paths: HistoryLayout, { serial, tasks }: Receipt): string {
  return `${paths.erased}/${serial}-${tasks}`;
}

function parseReceipt(name: string): Receipt[] {
  const [, serial, tasks] = /^(\d+)-(\d+)$/.exec(name) ?? [];
  return serial === undefined ? [] : [{ serial: Number(serial), tasks: Number(tasks) }];
}
