import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { explainTasks } from '@reeve/sdk-core/waiting/explain-tasks';
import { MembershipReader } from '@reeve/sdk-core/waiting/membership-reader';
import { type TaskDescription, TaskStore } from '@reeve/task-store';
import { BLOB_WAIT, listBlobWaits, type TaskId } from '@reeve/tasks';
import type { TaskSummary } from './task-list.ts';

/** Returns the reasons of those unfinished tasks that are delayed, suspended, between attempts or waiting for the blob store. */
export function readWaitingReasons(
  { connection, layout }: ReeveSession,
  unfinished: readonly TaskSummary[],
  signal: AbortSignal,
): Promise<ReadonlyMap<TaskId, string>> {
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
