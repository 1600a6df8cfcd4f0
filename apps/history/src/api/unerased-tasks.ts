import { ignoreCodes } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { readAll } from '@reeve/task-store';
import { decodeHistoryRecord, HistoryLayout, namespaceRoot, type TaskId } from '@reeve/tasks';
import { listReceipts, toReceiptPath } from '../archiver/receipts.ts';
import type { Driver } from '../database/driver.ts';
import { HistoryError } from '../history-error.ts';

/** Each has up to 1,000 ids, which every query reads. */
const ERASURES_MAX = 200;
const REQUEST = { timeoutMs: 5_000 };

interface Sources {
  readonly client: Coordination;
  readonly driver: Driver;
  /** The cluster root. */
  readonly root: string;
}

/**
 * Returns the deleted tasks that the database may still hold, because their erasure is pending or a restore has undone it.
 * Call it before the query that must hide them.
 *
 * @throws HistoryError `database_unavailable` if they are too many
 */
export async function readUnerasedTasks(
  { client, driver, root }: Sources,
  namespace: string,
): Promise<ReadonlySet<TaskId>> {
  const paths = new HistoryLayout(namespaceRoot({ root, namespace }));
  const [pending = [], receipts, [applied]] = await Promise.all([
    client.getChildren(paths.erasures, REQUEST).catch(ignoreCodes('no_node')),
    listReceipts(client, paths, REQUEST),
    driver.query<{ serial: number | null }>('SELECT last_erasure AS serial FROM reeve_namespaces WHERE namespace = ?', [
      namespace,
    ]),
  ]);
  const undone = receipts.filter(({ serial }) => serial > (applied?.serial ?? 0));
  const znodes = [
    ...pending.map((name) => `${paths.erasures}/${name}`),
    ...undone.map((receipt) => toReceiptPath(paths, receipt)),
  ];
  if (znodes.length > ERASURES_MAX)
    throw new HistoryError({ code: 'database_unavailable' }, `${znodes.length} erasures must be applied first`);
  const taskIds = (await readAll(client, znodes, REQUEST)).flatMap((result) => {
    const erasure = decodeHistoryRecord('erasure', 'data' in result ? result.data : null);
    return erasure !== undefined && 'taskIds' in erasure ? erasure.taskIds : [];
  });
  return new Set(taskIds);
}
