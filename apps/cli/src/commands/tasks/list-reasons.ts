import type { Reeve, TaskId, TaskSummary } from '@reeve/sdk';
import { explainTasks, getSession } from '@reeve/sdk/following';
import { type TaskDescription, TaskStore } from '@reeve/task-store';

/** Returns the reasons of those waiting tasks that are delayed, suspended or between attempts. */
export function readWaitingReasons(
  reeve: Reeve,
  waiting: readonly TaskSummary[],
  signal: AbortSignal,
): Promise<ReadonlyMap<TaskId, string>> {
  const { connection, layout } = getSession(reeve);
  return connection.run(
    async (client, request) => {
      const taskIds = waiting.map(({ taskId }) => taskId);
      const retries = await new TaskStore(client, layout).readRetries(taskIds, request);
      const described = waiting.flatMap(({ taskId, spec }, at): readonly TaskDescription[] => {
        const retry = retries[at]?.kind === 'found' ? retries[at].value : undefined;
        if (spec === undefined || (retry === undefined && spec.notBefore <= Date.now())) return [];
        return [{ taskId, state: 'waiting', spec, attempts: [], ...(retry && { retry }) }];
      });
      const reasons = described.length === 0 ? [] : await explainTasks(client, { layout, request }, described);
      return new Map(described.map(({ taskId }, at) => [taskId, reasons[at]?.message ?? '']));
    },
    { signal },
  );
}
