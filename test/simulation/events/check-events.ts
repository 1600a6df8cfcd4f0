import type { EventRecord } from '@reeve/tasks';
import type { Commit, Violation } from '../history.ts';

interface StoredTask {
  readonly event?: string;
  readonly work: { readonly handler: string; readonly payload: { readonly mark: string } };
}

/** Each emit is one transaction with a task for exactly the subscribers of that moment, and an acknowledged one exists. */
export function* checkEvents(acknowledged: readonly string[], commits: readonly Commit[]): Generator<Violation> {
  const written = new Set<string>();
  let subscribers = '';
  for (const { changes } of commits) {
    const works: StoredTask['work'][] = [];
    for (const { op, path, data } of changes) {
      if (op !== 'check' && path === '/reeve/events/happened')
        subscribers = (data as EventRecord).subscribers.map(({ handler }) => handler).join();
      else if (op === 'create' && path.startsWith('/reeve/tasks/') && (data as StoredTask).event !== undefined)
        works.push((data as StoredTask).work);
    }
    for (const [mark, own] of Map.groupBy(works, ({ payload }) => payload.mark)) {
      const handlers = own.map(({ handler }) => handler).join();
      if (written.has(mark)) yield { rule: 'event-once', message: `event ${mark} was emitted twice` };
      if (handlers !== subscribers)
        yield { rule: 'event-subscribers', message: `event ${mark} reached ${handlers}, and not ${subscribers}` };
      written.add(mark);
    }
  }
  for (const mark of acknowledged)
    if (!written.has(mark)) yield { rule: 'event-lost', message: `event ${mark} has no task` };
}
