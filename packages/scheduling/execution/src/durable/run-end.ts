/** Records what a manual retry has to know about the end of a run, and applies that in the next run. */
import { isDeepStrictEqual } from 'node:util';
import type { JournalEntry } from '@reeve/tasks';
import {
  findRunEnd,
  guessCleanUp,
  INTERRUPTION_ENTRY,
  isHandlerStep,
  RUN_END_ENTRY,
  type RunEnd,
  toReopened,
} from '@reeve/tasks/journal';
import type { StepRoles } from './call-history.ts';
import type { Replay, ReplayEnd } from './replay.ts';

/** Keeps the entry well below the size limit. */
const SETTLED_CHILDREN_MAX = 2_000;
const CLEAN_UP_CHILDREN_MAX = 100;

export const EMPTY_RUN_END: RunEnd = {
  cleanUp: [],
  suspected: [],
  reached: [],
  caught: [],
  settledChildren: [],
  isCauseUnknown: false,
  guarded: [],
  cleanUpChildren: [],
};

export function findStepRoles(
  replay: Replay,
  end: ReplayEnd,
  { mayBeRetried }: { readonly mayBeRetried: boolean },
): StepRoles {
  const { entries, history } = replay;
  const interruptedAt = entries.find(INTERRUPTION_ENTRY)?.order;
  const isSuccess = end.kind === 'returned' && interruptedAt === undefined;
  const hasEffect = (name: string) => {
    const { state, undoable = false, order = 0 } = entries.find(name) ?? {};
    return state === 'succeeded' && (isSuccess || !undoable) && order < (interruptedAt ?? Number.POSITIVE_INFINITY);
  };
  const roles = history.findRoles({ thrown: end.kind === 'threw' ? end : undefined, mayBeRetried, hasEffect });
  return interruptedAt === undefined ? roles : { ...roles, suspected: [], isCauseUnknown: false };
}

/** Writes nothing if a retry needs to know nothing. @param isRequired whether a missing record would be mistaken for one of version 1.2 */
export async function recordRunEnd(
  replay: Replay,
  { roles, isRequired }: { readonly roles: StepRoles; readonly isRequired: boolean },
): Promise<void> {
  const { entries, history, earlierRuns } = replay;
  const toOrders = (names: readonly string[]) => names.flatMap((name) => entries.find(name)?.order ?? []);
  const previous = findRunEnd(entries.all) ?? EMPTY_RUN_END;
  const reached = new Set(toOrders(history.steps));
  // This attempt may have ended sooner than the one before.
  const merge = (kind: 'cleanUp' | 'suspected' | 'caught') => [
    ...previous[kind].filter((order) => previous.reached.includes(order) && !reached.has(order)),
    ...toOrders(roles[kind]),
  ];
  const awaited = roles.caughtChildren.flatMap(({ taskIds }) => taskIds);
  const children = awaited.length <= SETTLED_CHILDREN_MAX ? roles.caughtChildren : [];
  const settledChildren = children.length === 0 ? [] : awaited;
  const lists = {
    cleanUp: merge('cleanUp'),
    suspected: merge('suspected'),
    caught: [...merge('caught'), ...children.map(({ order }) => order)],
    guarded: [...new Set([...previous.guarded, ...toOrders(roles.guarded)])],
    cleanUpChildren: [
      ...previous.cleanUpChildren.filter((key) => !history.children.includes(key)),
      ...roles.cleanUpChildren,
    ].slice(0, CLEAN_UP_CHILDREN_MAX),
  };
  const allReached = [...new Set([...previous.reached, ...reached])];
  const guardedChild = previous.guardedChild ?? roles.guardedChild;
  const isNeeded =
    isRequired ||
    guardedChild !== undefined ||
    guessCleanUp(entries.all).length > 0 ||
    earlierRuns !== undefined ||
    Object.values(lists).some(({ length }) => length > 0);
  const end = {
    ...lists,
    settledChildren,
    reached: allReached,
    isCauseUnknown: roles.isCauseUnknown,
    ...(guardedChild && { guardedChild }),
  };
  if (isNeeded && !isDeepStrictEqual(end, previous)) await writeRunEnd(replay, end);
}

/** The entry is `failed`, so that a manual retry deletes it. */
export async function writeRunEnd({ entries, journal }: Replay, value: RunEnd): Promise<void> {
  await entries.record({ name: RUN_END_ENTRY, kind: 'step', state: 'failed', value, startedAt: journal.now() });
}

/**
 * Call it when the handler has thrown an error of its own. If a manual retry has got no further than the last run, a caught
 * failure must be the cause. Reopens those steps, and returns whether there were any.
 */
export async function reopenDoubtfulFailures({ entries, earlierRuns }: Replay): Promise<boolean> {
  if (earlierRuns === undefined) return false;
  const steps = entries.all.filter(isHandlerStep);
  if (steps.some(({ order = 0 }) => order > earlierRuns.lastOrder)) return false;
  const doubtful = steps.filter(({ order = 0 }) => earlierRuns.doubtful.includes(order));
  await Promise.all(
    doubtful.map((entry) => entries.record({ ...toReopened(entry, entry.generation), ...pickUndoable(entry) })),
  );
  return doubtful.length > 0;
}

export function pickUndoable({ undoable }: JournalEntry): Pick<JournalEntry, 'undoable'> {
  return undoable === true ? { undoable } : {};
}
