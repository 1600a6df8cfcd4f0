/** Names the successes that a manual retry keeps although they ended after an undone step, and so may rest on its old result. */
import type { JournalEntry, TaskId } from '../records/task.ts';
import { findEarlierRuns, findRunEnd, isHandlerStep, type KeptOutcome, listCleanUp } from './clean-up.ts';
import { listRedoneSteps } from './continuations.ts';
import { parseChildEntryName, toChildEntryName, toStepLabel } from './entry-names.ts';
import { listUndoneChildKeys } from './standing-work.ts';
import { toRunKey } from './undo.ts';

export const KEPT_MAX = 100;
const NAMED_MAX = 10;

/** The undone step whose outcome the handler received first. One that was interrupted has none. */
export function findFirstUndone(entries: readonly JournalEntry[]): JournalEntry | undefined {
  const undone = listRedoneSteps(entries);
  return entries
    .filter(({ name, state }) => undone.has(name) && state !== 'pending')
    .sort(({ order: a = 0 }, { order: b = 0 }) => a - b)[0];
}

/** @param entries the journal of a finished task */
export function listKeptOutcomes(entries: readonly JournalEntry[]): readonly KeptOutcome[] {
  const undone = listRedoneSteps(entries);
  const stands = (step: string) =>
    entries.some(({ name, state }) => toStepLabel(name) === step && state === 'succeeded' && !undone.has(name));
  // Carry over the earlier list. A kept outcome has its old, lower number, so it no longer appears to follow a step
  // that ran again and was undone a second time.
  const inherited = (findEarlierRuns(entries)?.kept ?? []).filter(
    ({ kind, name, after }) =>
      !stands(after) && (kind === 'child' ? !undone.has(toChildEntryName(name)) : kind !== 'step' || stands(name)),
  );
  const all = [...inherited, ...listLaterOutcomes(entries)];
  return limitKept([...new Map(all.map((outcome) => [`${outcome.kind} ${outcome.name}`, outcome])).values()]);
}

function listLaterOutcomes(entries: readonly JournalEntry[]): readonly KeptOutcome[] {
  const first = findFirstUndone(entries);
  if (first === undefined) return [];
  const after = toStepLabel(first.name);
  const { laterChildren = [] } = findRunEnd(entries) ?? {};
  return [
    ...listSuccesses(entries, { after, since: first.order ?? 0 }),
    ...laterChildren.map((name) => ({ kind: 'child', name, after }) as const),
  ];
}

/**
 * Lists all that a child keeps which resumes behind the undone step `after` of an ancestor.
 *
 * @param childKeys of its own children
 */
export function listAllKept(
  entries: readonly JournalEntry[],
  { after, childKeys }: { readonly after: string; readonly childKeys: readonly string[] },
): readonly KeptOutcome[] {
  const others = new Set([...listUndoneChildKeys(entries), ...(findRunEnd(entries)?.cleanUpChildren ?? [])]);
  return [
    ...listSuccesses(entries, { after, since: -1 }),
    ...childKeys.filter((key) => !others.has(key)).map((name) => ({ kind: 'child', name, after }) as const),
  ];
}

/** Lists the children with an `undo` that were submitted after a step that runs again, by the key of their task. */
export function listLaterUndoableChildren(entries: readonly JournalEntry[]): readonly KeptOutcome[] {
  const first = findFirstUndone(entries);
  // If this run has undone nothing, look for a step that an earlier run undid and this run failed to repeat.
  const step = first ?? entries.find(({ generation = 0, state }) => generation > 0 && state !== 'succeeded');
  if (step === undefined) return [];
  const inherited = new Set(findEarlierRuns(entries)?.afterUndone);
  return entries.flatMap((entry): KeptOutcome[] => {
    const { name, order } = entry;
    const key = parseChildEntryName(name);
    const isLater = order === undefined || inherited.has(order) || (first !== undefined && order > (first.order ?? 0));
    return key !== undefined && isLater
      ? [{ kind: 'child', name: toRunKey(key, entry), after: toStepLabel(step.name) }]
      : [];
  });
}

/** The received signals and the steps that stand, of the outcomes with a number above `since`. */
function listSuccesses(
  entries: readonly JournalEntry[],
  { after, since }: { readonly after: string; readonly since: number },
): readonly KeptOutcome[] {
  const undone = listRedoneSteps(entries);
  const { cleanUp, suspected } = listCleanUp(entries);
  const named = new Set([...cleanUp, ...suspected]);
  return entries.flatMap((entry): KeptOutcome[] => {
    const { name, state, signal, order = 0 } = entry;
    if (state !== 'succeeded' || order <= since || undone.has(name) || named.has(order)) return [];
    if (signal !== undefined) return [{ kind: 'signal', name, after }];
    return isHandlerStep(entry) && !name.startsWith('reeve:') ? [{ kind: 'step', name, after }] : [];
  });
}

/** Truncates the list. Signals come first, because a bulk retry must see whether any is kept. */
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
  // A retry from the step would deliver its later signals again, so to get a new signal the retry must start at that
  // signal's wait.
  const starts = [
    kept.some(({ kind }) => kind !== 'signal') && 'the step that runs again',
    kept.some(({ kind }) => kind === 'signal') && 'the wait of a signal that has to be sent again',
  ].filter((start) => start !== false);
  return `The ${subject} again, but this retry keeps these later results: ${list}. If any of them has used or approved the old outcome, cancel the task and run "reeve tasks retry ${root} --fresh", or retry it with --from and ${starts.join(', or ')}.`;
}
