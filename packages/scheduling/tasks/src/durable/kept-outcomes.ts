/** Names the successes that a manual retry keeps although they ended after an undone step, and so may rest on its old result. */
import type { JournalEntry, TaskId } from '../records/task.ts';
import { findEarlierRuns, findRunEnd, isHandlerStep, type KeptOutcome, listCleanUp } from './clean-up.ts';
import { toChildEntryName, toStepLabel } from './entry-names.ts';
import { listUndoneSteps } from './undo.ts';

export const KEPT_MAX = 100;
const NAMED_MAX = 10;

/** The undone step whose outcome the handler received first. One that was interrupted has none. */
export function findFirstUndone(entries: readonly JournalEntry[]): JournalEntry | undefined {
  const undone = listUndoneSteps(entries);
  return entries
    .filter(({ name, state }) => undone.has(name) && state !== 'pending')
    .sort(({ order: a = 0 }, { order: b = 0 }) => a - b)[0];
}

/** @param entries the journal of a finished task */
export function listKeptOutcomes(entries: readonly JournalEntry[]): readonly KeptOutcome[] {
  const undone = listUndoneSteps(entries);
  const stands = (step: string) =>
    entries.some(({ name, state }) => toStepLabel(name) === step && state === 'succeeded' && !undone.has(name));
  // An outcome keeps its number in a retry, and so precedes a step that is undone for the second time.
  const inherited = (findEarlierRuns(entries)?.kept ?? []).filter(
    ({ kind, name, after }) =>
      !stands(after) && (kind === 'child' ? !undone.has(toChildEntryName(name)) : kind !== 'step' || stands(name)),
  );
  const all = [...inherited, ...listLaterOutcomes(entries, undone)];
  return limitKept([...new Map(all.map((outcome) => [`${outcome.kind} ${outcome.name}`, outcome])).values()]);
}

function listLaterOutcomes(entries: readonly JournalEntry[], undone: ReadonlySet<string>): readonly KeptOutcome[] {
  const first = findFirstUndone(entries);
  if (first === undefined) return [];
  const [after, since] = [toStepLabel(first.name), first.order ?? 0];
  const { cleanUp, suspected } = listCleanUp(entries);
  const named = new Set([...cleanUp, ...suspected]);
  const own = entries.flatMap((entry): KeptOutcome[] => {
    const { name, state, signal, order = 0 } = entry;
    if (state !== 'succeeded' || order <= since || undone.has(name) || named.has(order)) return [];
    if (signal !== undefined) return [{ kind: 'signal', name, after }];
    return isHandlerStep(entry) && !name.startsWith('reeve:') ? [{ kind: 'step', name, after }] : [];
  });
  const { laterChildren = [] } = findRunEnd(entries) ?? {};
  return [...own, ...laterChildren.map((name) => ({ kind: 'child', name, after }) as const)];
}

/** Signals come first, because a bulk retry depends on them. */
export function limitKept<Outcome extends KeptOutcome>(kept: readonly Outcome[]): readonly Outcome[] {
  return kept.toSorted((a, b) => Number(b.kind === 'signal') - Number(a.kind === 'signal')).slice(0, KEPT_MAX);
}

/** The warning of a retry of the task `root`. An outcome without a `taskId` is its own. */
export function describeKeptOutcomes(
  root: TaskId,
  kept: readonly (KeptOutcome & { readonly taskId?: TaskId })[],
): string {
  const quote = (name: string) => JSON.stringify(name.slice(0, 200));
  const shown = kept.slice(0, NAMED_MAX);
  const names = shown.map(
    ({ kind, name, taskId = root }) => `${kind} ${quote(name)}${taskId === root ? '' : ` of task ${taskId}`}`,
  );
  const steps = [...new Set(shown.map(({ after }) => quote(after)))];
  const subject = steps.length === 1 ? `step ${steps[0]} runs` : `steps ${steps.join(', ')} run`;
  const list = names.join(', ') + (kept.length > NAMED_MAX ? ' and more' : '');
  return `The ${subject} again, but this retry keeps these later results: ${list}. If any of them has used or approved the old outcome, cancel the task and run "reeve tasks retry ${root} --fresh", or retry it with --from and the step that runs again or, for a signal, its wait.`;
}
