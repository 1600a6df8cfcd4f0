import { readFamilyOutlines, readStoredRecord, toFamily } from '@reeve/task-store';
import { decodeRetry, type TaskId } from '@reeve/tasks';
import type { FamilySession } from '../families/family-session.ts';
import type { ChildActivity } from './child-request.ts';

interface ActivityQuery {
  readonly taskId: TaskId;
  readonly attempt: number;
  /** The keys of the children to leave out. */
  readonly knownKeys: readonly string[];
  readonly signal: AbortSignal;
}

/** Reads what a durable task's journal does not say about its earlier attempts. It writes nothing. */
export function readActivity(
  { connection, layout }: FamilySession,
  { taskId, attempt, knownKeys, signal }: ActivityQuery,
): Promise<ChildActivity> {
  const known = new Set(knownKeys);
  return connection.run(
    async (client, request) => {
      const [, [task], [retry]] = await Promise.all([
        client.sync(layout.root, request),
        readFamilyOutlines({ client, layout }, [taskId], request),
        client.multiRead([{ op: 'getData', path: layout.retry(taskId) }], request),
      ]);
      if (task === undefined) return {};
      const stored = await readStoredRecord({ client, layout }, task, request);
      const { entries } = toFamily(task, stored?.entries ?? [], undefined).record;
      const link = entries.findLast((entry) => entry.kind === 'child' && !known.has(entry.key));
      const child = link?.kind === 'child' ? await client.exists(layout.task(link.taskId), request) : undefined;
      // The primary reassigns the tasks of a lost worker without a record, and a manual retry writes only the spec.
      const isRecorded = retry !== undefined && 'data' in retry && decodeRetry(retry.data).attempts === attempt - 1;
      const end = attempt === 1 ? task.znode.stat : isRecorded ? retry.stat : undefined;
      return { ...(child && { lastSubmitAt: child.ctime }), ...(end && { lastAttemptEndedAt: end.mtime }) };
    },
    { signal, timeoutMs: Number.POSITIVE_INFINITY },
  );
}
