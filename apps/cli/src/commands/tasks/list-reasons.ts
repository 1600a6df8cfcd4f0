import type { Reeve, TaskId, TaskSummary } from '@reeve/sdk';
import { explainTasks, getSession, MembershipReader } from '@reeve/sdk/following';
import { type TaskDescription, TaskStore } from '@reeve/task-store';
import { BLOB_WAIT, listBlobWaits } from '@reeve/tasks';

/** Returns the reasons of those unfinished tasks that are delayed, suspended, between attempts or waiting for the blob store. */
export function readWaitingReasons(
  reeve: Reeve,
  unfinished: readonly TaskSummary[],
  signal: AbortSignal,
): Promise<ReadonlyMap<TaskId, string>> {
  const { connection, layout } = getSession(reeve);
  return connection.run(
    async (client, request) => {
      const waiting = unfinished.filter(({ state }) => state === 'waiting');
      const running = new Set(unfinished.flatMap(({ taskId, state }) => (state === 'running' ? taskId : [])));
      const workers = running.size === 0 ? [] : await new MembershipReader(client, layout, request).workers();
      const stalled = listBlobWaits(workers).filter((taskId) => running.has(taskId));
      const taskIds = waiting.map(({ taskId }) => taskId);
      const retries = await new TaskStore(client, layout).readRetries(taskIds, request);
      const described = waiting.flatMap(({ taskId, spec }, at): readonly TaskDescription[] => {
        const retry = retries[at]?.kind === 'found' ? retries[at].value : undefined;
        if (spec === undefined || (retry === undefined && spec.notBefore <= Date.now())) return [];
        return [{ taskId, state: 'waiting', spec, attempts: [], ...(retry && { retry }) }];
      });
      const reasons = described.length === 0 ? [] : await explainTasks(client, { layout, request }, described);
      return new Map([
        ...described.map(({ taskId }, at) => [taskId, reasons[at]?.message ?? ''] as const),
        ...stalled.map((taskId) => [taskId, BLOB_WAIT.message] as const),
      ]);
    },
    { signal },
  );
}
