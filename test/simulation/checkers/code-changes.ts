import type { Commit, Violation } from '../history.ts';
import type { CheckoutPass } from '../workloads/deployment-records.ts';
import type { Ledger } from './ledger.ts';
import { groupBy } from './limits/groups.ts';

/**
 * `changed()` is false for a task that had passed the point before the call existed, and true otherwise. It never changes,
 * and no task runs both branches, although workers with old and new code take turns.
 */
export function* checkCodeChanges(
  all: readonly CheckoutPass[],
  { ledger, commits }: { readonly ledger: Ledger; readonly commits: readonly Commit[] },
): Generator<Violation> {
  for (const [taskId, passes] of groupBy(all, (pass) => pass.taskId)) {
    const fail = (rule: string, message: string) => ({ rule, taskId, message });
    const started = listStarted(taskId, { passes, ledger });
    if (started.has('old') && started.has('new'))
      yield fail('change-mixed', 'has begun both the old and the new branch');
    const answered = passes.filter(({ answer }) => answer !== undefined);
    const recordedAt = ledger.journals.listWrites(taskId).find(({ entry }) => entry.name.endsWith('pricing'))?.commit;
    const [first] = answered;
    if (first === undefined) continue;
    if (recordedAt === undefined || answered.some(({ answer }) => answer !== first.answer)) {
      yield fail('change-unstable', `changed() answered ${answered.map(({ answer }) => answer).join(', ')}`);
      continue;
    }
    const earlier = passes.filter(({ start }) => start.position < recordedAt.position);
    const decider = earlier.findLast(({ isNew }) => isNew) as CheckoutPass;
    const old = earlier.filter(({ isNew }) => !isNew);
    const hadPassed = old.some(({ passed }) => passed !== undefined && passed.position < decider.start.position);
    if (hadPassed && first.answer) yield fail('change-passed', 'changed() is true, but the old code had passed it');
    if (!hadPassed && !first.answer && !isInDoubt(decider, { old, ledger, commits }))
      yield fail('change-not-passed', 'changed() is false, but the old code had not got there');
  }
}

/** The names of the steps, waits and children that a task has begun. */
function listStarted(
  taskId: string,
  { passes, ledger }: { passes: readonly CheckoutPass[]; ledger: Ledger },
): ReadonlySet<unknown> {
  const children = [...ledger.tasks.values()].filter(({ spec }) => spec.parent === taskId);
  return new Set([
    ...passes.flatMap(({ executed }) => executed),
    ...ledger.journals.listWrites(taskId).map(({ entry }) => entry.name),
    ...children.map(({ spec }) => (spec.work as { payload?: { part?: string } }).payload?.part),
  ]);
}

interface Evidence {
  readonly old: readonly CheckoutPass[];
  readonly ledger: Ledger;
  readonly commits: readonly Commit[];
}

/** Whether old code may have got to the point, for all that the cluster can know: an earlier attempt had the task when the last outcome occurred. */
function isInDoubt({ taskId, payload, attempt, start }: CheckoutPass, { old, ledger, commits }: Evidence): boolean {
  const findWrite = (matches: (path: string, data: Record<string, unknown>) => boolean) =>
    commits.findLast(
      ({ position, changes }) =>
        position < start.position &&
        changes.some(
          ({ path, data }) => path.endsWith(taskId) && data && matches(path, data as Record<string, unknown>),
        ),
    );
  if (payload.before === 'nothing') return attempt > 1;
  if (payload.before !== 'child') {
    const outcome = ledger.journals.listWrites(taskId).find(({ entry }) => entry.name === 'before' && entry.order);
    return outcome !== undefined && outcome.commit.position < start.position;
  }
  if (attempt === 1) return false;
  // The end of a child leaves no record in its parent, so only the end of the last attempt shows that no code has seen it.
  const child = [...ledger.tasks.values()].find(({ spec }) => spec.parent === taskId);
  const finishedAt = child?.runs[0]?.end?.position ?? 0;
  const lastEnd = findWrite((path, data) => path.includes('/retries/') && data.attempts === attempt - 1) ?? start;
  return finishedAt < lastEnd.position || old.some(({ passed }) => passed !== undefined);
}
