import type { Notice, TaskSpec, TaskStatus } from '@reeve/tasks';
import type { Commit, Violation } from '../history.ts';

const RECORD = /^\/reeve\/(tasks|statuses)\/[^/]+\/([^/]+)$/;

/** Every run of a task with `notify` gets a notification task, also if the task is deleted or retried at once. */
export function* checkNotices(commits: readonly Commit[]): Generator<Violation> {
  const notifying = new Set<string>();
  const owed = new Map<string, string>();
  for (const { op, path, data } of commits.flatMap((commit) => commit.changes)) {
    const [, folder, taskId] = (op === 'create' && RECORD.exec(path)) || [];
    if (taskId === undefined || data === undefined) continue;
    if (folder === 'statuses') {
      if (notifying.has(taskId)) owed.set(`${taskId} ${(data as TaskStatus).finishedAt}`, taskId);
      continue;
    }
    const { notify, work } = data as TaskSpec;
    if (notify === undefined) notifying.delete(taskId);
    else notifying.add(taskId);
    const event = work.kind === 'handler' ? (work.payload as Partial<Notice> | undefined)?.event : undefined;
    const reported = event?.data as { readonly taskId: string; readonly finishedAt: number } | undefined;
    if (reported !== undefined) owed.delete(`${reported.taskId} ${reported.finishedAt}`);
  }
  for (const taskId of owed.values()) yield { rule: 'webhook-lost', taskId, message: 'a run has no notification task' };
}
