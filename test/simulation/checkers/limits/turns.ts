import type { Violation } from '../../history.ts';
import type { Ledger } from '../ledger.ts';
import { groupBy } from './groups.ts';

/** Among the runs of one key, a turn directly follows the run that it expects, and a retry a run of its own task. */
export function* checkTurns({ tasks }: Ledger): Generator<Violation> {
  const turns = [...tasks.values()].filter(({ spec }) => spec.unique?.latestOnly === true);
  for (const chat of groupBy(turns, ({ spec }) => spec.unique?.hash ?? '').values()) {
    const runs = chat
      .flatMap((task) => task.runs.map((run) => ({ task, run })))
      .sort((a, b) => a.run.start.zxid - b.run.start.zxid);
    for (const [at, { task, run }] of runs.entries()) {
      const previous = runs[at - 1];
      const actual = previous === undefined ? 'none' : `${previous.task.id}@${previous.run.status?.finishedAt}`;
      const expected = run.specs[0]?.spec.unique?.expectLatest;
      if (run.isRetry && previous?.task !== task)
        yield { rule: 'turn-superseded', taskId: task.id, message: `was retried after ${actual}` };
      if (!run.isRetry && task.spec.unique?.ifTaken !== 'replace' && expected !== actual)
        yield { rule: 'turn-missed', taskId: task.id, message: `expected ${expected}, and followed ${actual}` };
    }
  }
}
