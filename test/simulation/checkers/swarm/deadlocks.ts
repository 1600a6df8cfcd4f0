/* The reference model of `task_deadlock` for waits. */
import type { Evidence, Subject } from './subject.ts';

/** Whether the task is in a chain of waits that leads from the holder of a serial key to a task that needs it. */
export function isDeadlocked(subject: Subject, atMs: number, evidence: Evidence): boolean {
  const listAwaited = (waiter: Subject): Subject[] => {
    const calls = waiter.passes.flatMap((pass) => pass.calls).filter(({ start }) => start.atMs <= atMs);
    // A retried task resumes with the children of its earlier runs.
    return evidence.subjects
      .flatMap((run) => (run === waiter || (waiter.kind === 'durable' && run.task === waiter.task) ? run.children : []))
      .filter(({ task }) => waiter.kind === 'fan-out' || calls.some(({ taskIds }) => taskIds?.includes(task.id)))
      .flatMap((child) => [child, ...listAwaited(child)]);
  };
  const needed = listAwaited(subject).flatMap(({ keys }) => keys.filter((key) => key.startsWith('serial:')));
  return evidence.subjects.some(
    (holder) =>
      holder.keys.some((key) => needed.includes(key)) && (holder === subject || listAwaited(holder).includes(subject)),
  );
}
