import type { Attempt, Violation } from '../history.ts';
import { groupBy } from './groups.ts';
import { readPayload, type Task } from './task.ts';

const readRevision = (task: Task) => readPayload(task).revision ?? 0;

/** The runs of a debounce key never overlap, an older payload never runs after a newer one, and the last one runs. */
export function* checkDebounce(
  tasks: Iterable<Task>,
  attempts: ReadonlyMap<string, readonly Attempt[]>,
): Generator<Violation> {
  const groups = groupBy(tasks, ({ spec: { unique } }) => (unique?.debounceMs === undefined ? undefined : unique.hash));
  for (const group of groups.values()) {
    const calls = group
      .flatMap((task) => (attempts.get(task.id) ?? []).map((attempt) => ({ ...attempt, revision: readRevision(task) })))
      .sort((a, b) => a.start.position - b.start.position);
    for (const [i, { taskId, revision, start }] of calls.entries()) {
      const previous = calls[i - 1];
      if (previous === undefined) continue;
      if (revision < previous.revision)
        yield { rule: 'debounce-order', taskId, message: `ran revision ${revision} after ${previous.revision}` };
      if (previous.wasPaused !== true && (previous.end?.position ?? Number.POSITIVE_INFINITY) > start.position)
        yield { rule: 'debounce-overlap', taskId, message: `started while ${previous.taskId} was running` };
    }
    const last = group.reduce((a, b) => (readRevision(b) > readRevision(a) ? b : a));
    if (last.runs[0]?.status?.outcome === 'cancelled')
      yield { rule: 'debounce-last', taskId: last.id, message: 'has the last payload, and was cancelled' };
  }
}
