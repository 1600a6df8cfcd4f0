import { ignoreCodes } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { readAll } from '@reeve/task-store';
import {
  decodeHistoryRecord,
  type HistoryErasure,
  HistoryLayout,
  NAMESPACE_DEFAULT,
  namespaceRoot,
  type TaskId,
} from '@reeve/tasks';
import { listReceipts, toReceiptPath } from '../archiver/receipts.ts';
import type { Driver } from '../database/driver.ts';
import { HistoryError } from '../history-error.ts';

/** Each has up to 1,000 ids, which every query reads. */
const ERASURES_MAX = 200;
const REQUEST = { timeoutMs: 5_000 };

export type DeletedTasks = Pick<ReadonlySet<TaskId>, 'has'>;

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
export async function readUnerasedTasks(sources: Sources, namespace: string): Promise<DeletedTasks> {
  const [own, ofCluster] = await Promise.all([
    readOpenErasures(sources, namespace),
    namespace === NAMESPACE_DEFAULT ? [] : readOpenErasures(sources, NAMESPACE_DEFAULT),
  ]);
  // The rows then belong to an earlier namespace of this name.
  if (ofCluster.some((erasure) => 'namespace' in erasure && erasure.namespace === namespace))
    return { has: () => true };
  return new Set(own.flatMap((erasure) => ('taskIds' in erasure ? erasure.taskIds : [])));
}

async function readOpenErasures(
  { client, driver, root }: Sources,
  namespace: string,
): Promise<readonly HistoryErasure[]> {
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
  const results = await readAll(client, znodes, REQUEST);
  return results.flatMap((result) => decodeHistoryRecord('erasure', 'data' in result ? result.data : null) ?? []);
}
