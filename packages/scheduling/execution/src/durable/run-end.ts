/** Records what a manual retry has to know about the end of a run, and applies that in the next run. */
import { isDeepStrictEqual } from 'node:util';
import { quoteValue } from '@reeve/sdk/in-handler';
import type { JournalEntry } from '@reeve/tasks';
import {
  addSettledChildren,
  buildEffectCheck,
  findRunEnd,
  guessCleanUp,
  INTERRUPTION_ENTRY,
  isHandlerStep,
  isSignalTimeout,
  isStepEntry,
  KEPT_MAX,
  listCleanUp,
  RUN_END_ENTRY,
  type RunEnd,
  retryChanges,
  toReopened,
} from '@reeve/tasks/journal';
import type { StepRoles } from './call-history.ts';
import { toReopenedWait } from './durable-waits.ts';
import type { PastCall } from './past-call.ts';
import type { Replay, ReplayEnd } from './replay.ts';

/** Keeps the entry well below the size limit. */
const CLEAN_UP_CHILDREN_MAX = 100;
const NAMES_MAX = 5;

export const EMPTY_RUN_END: RunEnd = {
  cleanUp: [],
  suspected: [],
  reached: [],
  caught: [],
  settledChildren: [],
  doubtful: [],
  guarded: [],
  cleanUpChildren: [],
};

type Roles = StepRoles & Required<Pick<RunEnd, 'laterChildren'>>;

export function findStepRoles(
  replay: Replay,
  end: ReplayEnd,
  { mayBeRetried }: { readonly mayBeRetried: boolean },
): Roles {
  const { entries, history } = replay;
  const interruptedAt = entries.find(INTERRUPTION_ENTRY)?.order;
  const isSuccess = end.kind === 'returned' && interruptedAt === undefined;
  const hasEffect = (name: string) => {
    const { state, undoable = false, order = 0 } = entries.find(name) ?? {};
    return state === 'succeeded' && (isSuccess || !undoable) && order < (interruptedAt ?? Number.POSITIVE_INFINITY);
  };
  // The outcome of a signal wait matters only if steps will be undone: no other retry waits for the signal again.
  const willUndo = !isSuccess && listUndoable(replay).size > 0;
  const findWaitOutcome = (name: string) => {
    const entry = entries.find(name);
    if (!willUndo || entry?.state !== 'succeeded') return undefined;
    return isSignalTimeout(entry) ? 'timeout' : 'signal';
  };
  const thrown = end.kind === 'threw' ? end : undefined;
  const mayHaveEffect = isSuccess ? hasEffect : buildEffectCheck(entries.all);
  const mayLast = ({ step, child }: PastCall) =>
    step === undefined
      ? child !== undefined && !entries.isUndoableChild(child)
      : mayHaveEffect(step) && entries.find(step)?.undoable !== true;
  const { timeouts } = replay.waits.timeoutSleeps;
  const outcomes = { hasEffect, mayHaveEffect, findWaitOutcome };
  const roles = history.findRoles({ thrown, mayBeRetried, mayLast, timeouts, ...outcomes });
  const later = willUndo ? history.listChildrenAfter(listUndoable(replay)) : [];
  const laterChildren = later
    .filter((key) => !roles.cleanUpChildren.includes(key) && !entries.isUndoableChild(key))
    .slice(0, KEPT_MAX);
  const interrupted = interruptedAt !== undefined && {
    suspected: [],
    // A retry keeps even a thrown failure if work has followed it, because that may be a fallback which was interrupted.
    doubtful: [...new Set([...roles.unreported, ...roles.rethrown])],
    ownError: undefined,
    lastProgressAt: undefined,
    replacedLosers: undefined,
  };
  return { ...roles, ...interrupted, laterChildren };
}

function listUndoable({ entries }: Replay): ReadonlySet<string> {
  return new Set(entries.all.flatMap(({ name, undoable }) => (undoable === true ? name : [])));
}

export function hasCallsToRepeat({ entries }: Replay): boolean {
  return entries.all.some(({ state, undoable }) => state === 'failed' || undoable === true);
}

/** Writes nothing if a retry needs to know nothing. @param isRequired whether a missing record would be misread */
export async function recordRunEnd(
  replay: Replay,
  { roles, isRequired }: { readonly roles: Roles; readonly isRequired: boolean },
): Promise<void> {
  const { entries, history, earlierRuns } = replay;
  const toOrders = (names: readonly string[]) => names.flatMap((name) => entries.find(name)?.order ?? []);
  const previous = findRunEnd(entries.all) ?? EMPTY_RUN_END;
  const reached = new Set(toOrders([...history.steps, ...history.waits]));
  // Keep the previous attempt's roles for the steps that this attempt did not reach, because it may have ended sooner.
  const merge = (kind: 'cleanUp' | 'suspected' | 'caught' | 'doubtful') => [
    ...previous[kind].filter((order) => previous.reached.includes(order) && !reached.has(order)),
    ...toOrders(roles[kind]),
  ];
  const children = roles.caughtChildren;
  const { steps: lostSteps = [], children: lostChildren = [] } = roles.replacedLosers ?? {};
  const lost = toOrders(lostSteps.filter((name) => entries.find(name)?.state === 'failed'));
  const inherited = listInheritedFailures(replay, roles);
  const { settledChildren = [], settledUntil } = inherited.every(isStepEntry) ? {} : (earlierRuns ?? {});
  const settled = addSettledChildren(
    { settledChildren, ...(settledUntil && { settledUntil }) },
    { awaited: [...children, { taskIds: lostChildren }], except: roles.repeatedChildren },
  );
  const lists = {
    cleanUp: merge('cleanUp'),
    suspected: merge('suspected'),
    caught: [...merge('caught'), ...lost, ...[...children, ...inherited].flatMap(({ order }) => order ?? [])],
    doubtful: merge('doubtful').filter((order) => !lost.includes(order)),
    guarded: [...new Set([...previous.guarded, ...toOrders(roles.guarded)])],
    cleanUpChildren: [
      ...previous.cleanUpChildren.filter((key) => !history.children.includes(key)),
      ...roles.cleanUpChildren,
    ].slice(0, CLEAN_UP_CHILDREN_MAX),
  };
  const allReached = [...new Set([...previous.reached, ...reached])];
  const guardedChild = previous.guardedChild ?? roles.guardedChild;
  const laterChildren = [...new Set([...(previous.laterChildren ?? []), ...roles.laterChildren])].slice(0, KEPT_MAX);
  const sleeps = await replay.waits.timeoutSleeps.describe(entries.all, roles.lastProgressAt);
  const isNeeded =
    isRequired ||
    Object.keys(sleeps).length > 0 ||
    laterChildren.length > 0 ||
    guardedChild !== undefined ||
    guessCleanUp(entries.all).length > 0 ||
    listCleanUp(entries.all).cleanUp.length > 0 ||
    earlierRuns !== undefined ||
    Object.values(lists).some(({ length }) => length > 0);
  const provisional = toOrders(roles.provisional);
  const end = {
    ...lists,
    ...(provisional.length > 0 && { provisional }),
    ...settled,
    reached: allReached,
    submits: history.children.filter((key) => !roles.cleanUpChildren.includes(key) && !entries.isUndoableChild(key))
      .length,
    ...(roles.ownError && { thrownAt: roles.ownError.thrownAt }),
    ...(guardedChild && { guardedChild }),
    ...(laterChildren.length > 0 && { laterChildren }),
    ...sleeps,
  };
  if (isNeeded && !isDeepStrictEqual(end, previous)) await writeRunEnd(replay, end);
}

/**
 * The caught failures of earlier runs on which work still rests that this pass cannot judge: it has not come to the
 * failure, or not to that work.
 */
function listInheritedFailures(
  { entries, earlierRuns, order: outcomes }: Replay,
  roles: Roles,
): readonly JournalEntry[] {
  if (earlierRuns === undefined) return [];
  const { lastOrder, cleanUp, suspected } = earlierRuns;
  const cleanUps = new Set([...cleanUp, ...suspected]);
  const inherited = entries.all.filter(({ order }) => order !== undefined && order <= lastOrder);
  const lastUnreached = inherited
    .filter((entry) => isHandlerStep(entry) && entry.state === 'succeeded')
    .map(({ order = 0 }) => order)
    .filter((order) => !cleanUps.has(order) && !outcomes.hasReached(order))
    .reduce((last, order) => Math.max(last, order), 0);
  return inherited
    .filter((entry) => entry.state === 'failed' || isSignalTimeout(entry))
    .filter(
      ({ name, order = 0 }) => !outcomes.hasReached(order) || (order < lastUnreached && !roles.rethrown.includes(name)),
    );
}

/** The entry is `failed`, so that a manual retry deletes it. */
export async function writeRunEnd({ entries, journal }: Replay, value: RunEnd): Promise<void> {
  await entries.record({ name: RUN_END_ENTRY, kind: 'step', state: 'failed', value, startedAt: journal.now() });
}

/**
 * Call it when the handler has thrown. If a manual retry has got no further than the last run, although all its steps have
 * succeeded, a caught failure must be the cause. Reopens those calls, and returns whether there were any.
 */
export async function reopenDoubtfulFailures({ entries, earlierRuns }: Replay, roles: StepRoles): Promise<boolean> {
  if (earlierRuns === undefined) return false;
  const calls = entries.all.filter((entry) => isHandlerStep(entry) || isSignalTimeout(entry));
  const ran = calls.filter(({ order = 0 }) => order > earlierRuns.lastOrder);
  // Do not reopen if this run has a failure of its own, or has run a clean-up: another pass would continue past that
  // clean-up without the warning that a retry gives.
  const cleanUp = new Set([...roles.cleanUp, ...roles.suspected]);
  if (ran.some((entry) => entry.state === 'failed' || isSignalTimeout(entry) || cleanUp.has(entry.name))) return false;
  if (roles.cleanUpChildren.some((key) => !earlierRuns.children.some((child) => child.key === key))) return false;
  const { ownError } = roles;
  if (ownError !== undefined && ran.length > 0 && ownError.thrownAt !== earlierRuns.thrownAt) return false;
  const [replaced, rethrown] = [new Set(roles.replaced), new Set(roles.rethrown)];
  // After an error of the handler's own, the retry's warning has promised a repetition only for that same error.
  const mayBeCause = (name: string) =>
    ownError === undefined ? earlierRuns.thrownAt === undefined && rethrown.has(name) : !replaced.has(name);
  const candidates = calls.filter(({ name, order = 0 }) => earlierRuns.doubtful.includes(order) && mayBeCause(name));
  // Begin with the failures that only the clean-up has followed, because no work rests on those.
  const work = calls.filter(({ kind, state, name }) => kind === 'step' && state === 'succeeded' && !cleanUp.has(name));
  const lastWork = Math.max(0, ...work.map(({ order = 0 }) => order).filter((order) => order <= earlierRuns.lastOrder));
  const latest = candidates.filter(({ order = 0 }) => order > lastWork);
  const doubtful = latest.length > 0 ? latest : candidates;
  const reopen = (entry: JournalEntry) =>
    isSignalTimeout(entry) ? toReopenedWait(entry) : { ...toReopened(entry, entry.generation), ...pickUndoable(entry) };
  if (doubtful.length === 0) return false;
  const { all } = entries;
  // `ChangeGate` would otherwise block these calls until the replay reached the later `changed()` answers.
  const answers = retryChanges(all, doubtful).filter((entry, at) => entry !== all[at]);
  await Promise.all([...answers, ...doubtful.map(reopen)].map((entry) => entries.record(entry)));
  return true;
}

/** Returns a warning if the handler's error may stem from a failure that no manual retry runs again. */
export function describeReplacedFailures(
  { history }: Replay,
  { ownError, caught, replaced, caughtChildren }: StepRoles,
): string | undefined {
  if (ownError === undefined) return undefined;
  const [isCaught, isWait] = [new Set(caught), new Set(history.waits)];
  const kept = replaced.filter((name) => isCaught.has(name));
  const failures = toList([
    ...kept.filter((name) => !isWait.has(name)).map(quoteValue),
    ...caughtChildren.map(({ taskIds }) => (taskIds.length === 1 ? `child ${taskIds[0]}` : 'a child')),
  ]);
  const timeouts = toList(kept.filter((name) => isWait.has(name)).map(quoteValue));
  const sentences = [
    failures &&
      `A retry keeps the failure of ${failures}, because later work may have taken its place. If that failure has caused the handler's error, pass it as the error's "cause", or retry the task with --repeat-caught.`,
    timeouts &&
      `A retry keeps the timeout of ${timeouts}, because later work may be its fallback. To wait again, retry the task with --from and the name of the wait.`,
  ];
  return sentences.filter(Boolean).join(' ') || undefined;
}

function toList(names: readonly string[]): string {
  return names.slice(0, NAMES_MAX).join(', ') + (names.length > NAMES_MAX ? ' and more' : '');
}

export function pickUndoable({ undoable }: JournalEntry): Pick<JournalEntry, 'undoable'> {
  return undoable === true ? { undoable } : {};
}
