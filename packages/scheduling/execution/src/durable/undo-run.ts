/**
 * An attempt that undoes the steps of a task. Its first pass replays the handler without effects, only to get the `undo`
 * functions. Its second pass runs each of them as a step.
 */
import { messageOf } from '@reeve/base';
import type { JournalEntry } from '@reeve/tasks';
import {
  countUndoFailures,
  findEarlierRuns,
  findFinalFailure,
  INTERRUPTION_ENTRY,
  isHandlerStep,
  isInherited,
  isLastUndoAttempt,
  listStepsToUndo,
  parseChildEntryName,
  parseUndoName,
  toUndoName,
} from '@reeve/tasks/journal';
import { failed } from '../attempt/attempt-result.ts';
import { AttemptError } from '../handler/failed-attempt.ts';
import { RESERVED_PREFIX } from './arguments.ts';
import { ClosedGate } from './closed-gate.ts';
import type { DurableSteps } from './durable-steps.ts';
import type { Journal } from './journal.ts';
import { JournalEntries } from './journal-entries.ts';
import { awaitHang } from './outside-steps.ts';
import type { Replay, ReplayEnd, ReplayOptions } from './replay.ts';
import { awaitChildToUndo, type ParentPass } from './undoable-child.ts';

/**
 * How long each attempt to undo waits for the handler to reach its steps. The first one has only the usual pauses, because
 * it waits in vain before it skips a step that a deployment has added.
 */
const SEARCH_WAITS_MS = [0, 5_000, 15_000, 60_000];

/** A pass that has not begun. */
export interface OpenedPass {
  readonly replay: Replay;
  readonly steps: DurableSteps;
  readonly parent: ParentPass;
  run(handler: () => unknown): Promise<ReplayEnd>;
}

export type PassOptions = Pick<
  ReplayOptions,
  'journal' | 'entries' | 'createGate' | 'undoesFor' | 'wasCancelled' | 'undoSearch'
>;

interface UndoRunOptions {
  readonly journal: Journal;
  readonly entries: readonly JournalEntry[];
  readonly handler: () => unknown;
  readonly openPass: (options: PassOptions) => OpenedPass;
}

/** Ends as `returned` once every step has had its undo, whether or not that succeeded. */
export async function runUndos({ journal, entries, handler, openPass }: UndoRunOptions): Promise<ReplayEnd> {
  const isUndo = ({ name }: JournalEntry) => parseUndoName(name) !== undefined;
  const targets = listStepsToUndo(entries);
  const readOnly = toUncancelled(journal, { record: async () => {}, receive: async () => undefined });
  const interruptedAt = entries.find(({ name }) => name === INTERRUPTION_ENTRY)?.order ?? Number.POSITIVE_INFINITY;
  const earlier = findEarlierRuns(entries);
  // This run may have ended before a step that an earlier run left unfinished. Skipping calls to reach that step would
  // lead the replay past this run's clean-up.
  const isLeftUnfinished = (entry: JournalEntry) => entry.state === 'pending' && isInherited(entry, earlier);
  const work = targets.filter((entry) => !isLeftUnfinished(entry));
  const isCleanUp = (order: number) => first.replay.order.findPosition(order) >= interruptedAt;
  const isComplete = () =>
    first.replay.missingChange === undefined && targets.every(({ name }) => first.steps.hasUndo(name));
  const isPastWork = () =>
    work.every(
      ({ name, order = 0 }) =>
        first.replay.hasClaimed(name) || first.replay.order.isUnplaced(order) || isCleanUp(order),
    );
  const hasUnreached = () => {
    const bypassed = findBypassed(first.replay, targets);
    return targets.some((entry) => !first.replay.hasClaimed(entry.name) && !bypassed.has(entry));
  };
  const first: OpenedPass = openPass({
    journal: readOnly,
    entries: new JournalEntries(
      readOnly,
      entries.filter((entry) => !isUndo(entry)),
    ),
    createGate: (replay) => new ClosedGate(replay, { isComplete, isPastWork }),
    wasCancelled: findFinalFailure(entries)?.isCancelled,
    undoSearch: { isOpen: hasUnreached, waitMs: SEARCH_WAITS_MS[countUndoFailures(entries)] ?? 0 },
  });
  const replaying = first.run(handler);
  void awaitHang(first.replay).then(() => first.replay.stop());
  const replayed = await replaying;
  if (first.replay.isHandingOver || first.replay.missingChange !== undefined)
    return { kind: 'suspended', conditions: { until: journal.now() } };
  const bypassed = findBypassed(first.replay, targets);
  const ordered = listStepsToUndo(entries, (order) => first.replay.order.findPosition(order));
  const missing = ordered.findIndex((entry) => !first.steps.hasUndo(entry.name) && !bypassed.has(entry));
  // If the replay missed a step's `undo`, stop before that step to keep the reverse order, because a later attempt may
  // reach it. The last attempt runs all the undos that it has.
  const due = missing === -1 || isLastUndoAttempt(entries) ? ordered : ordered.slice(0, missing);
  const second = openPass({
    journal: toUncancelled(journal, {}),
    entries: new JournalEntries(
      journal,
      entries.filter(isUndo).map(({ order: _, ...entry }) => entry),
    ),
    undoesFor: first.replay,
  });
  const undoing = second.replay;
  const undoOne = async (entry: JournalEntry) => {
    const childKey = parseChildEntryName(entry.name);
    const done = childKey === undefined ? entry : await awaitChildToUndo(first.parent, { entry, childKey, undoing });
    if (done === undefined) return;
    const undo = first.steps.findUndo(entry.name);
    if (undo !== undefined) await second.steps.undo(done, undo);
    else if (bypassed.has(entry)) await undoing.suspender.work(() => recordBypassed(undoing, entry));
  };
  const end = await second.run(async () => {
    for (const entry of due) await undoing.expose(undoing.track('work', () => undoOne(entry)));
  });
  first.replay.leaveHandler();
  return end.kind === 'returned' && missing !== -1 ? { kind: 'failed', error: toUnreachedError(replayed) } : end;
}

/**
 * The steps of an earlier run that this run has not come to, because it ended sooner or took another branch. If the replay
 * has got as far as the run, another one would miss them too.
 */
function findBypassed(replay: Replay, targets: readonly JournalEntry[]): ReadonlySet<JournalEntry> {
  const unreached = replay.entries.all.filter(
    ({ name }) =>
      (!name.startsWith(RESERVED_PREFIX) || parseChildEntryName(name) !== undefined) && !replay.hasClaimed(name),
  );
  const isOfThisRun = (entry: JournalEntry) => isHandlerStep(entry) && !isInherited(entry, replay.earlierRuns);
  return new Set(unreached.some(isOfThisRun) ? [] : targets.filter(({ name }) => !replay.hasClaimed(name)));
}

async function recordBypassed({ entries, journal }: Replay, { name: undoes }: JournalEntry): Promise<void> {
  const now = journal.now();
  const error = { code: 'step_failed', message: 'that step belongs to an earlier run, and this run did not reach it' };
  await entries.record({
    name: toUndoName(undoes),
    kind: 'step',
    state: 'failed',
    undoes,
    error,
    startedAt: now,
    finishedAt: now,
  });
}

/**
 * Hides the task's cancellation, which must interrupt neither an undo nor the replay of a handler that never received
 * it.
 */
function toUncancelled(journal: Journal, overrides: Partial<Journal>): Journal {
  const members: Partial<Journal> = { cancellation: new AbortController().signal, ...overrides };
  return new Proxy(journal, {
    get: (target, key: keyof Journal) => {
      const member = members[key] ?? target[key];
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}

function toUnreachedError(replayed: ReplayEnd): AttemptError {
  const reason = 'error' in replayed ? `, and ended with: ${messageOf(replayed.error)}` : '';
  const message = `a replay of the handler did not reach that step with its "undo" option${reason}`;
  return new AttemptError(failed('step_changed', message, 'policy'));
}
