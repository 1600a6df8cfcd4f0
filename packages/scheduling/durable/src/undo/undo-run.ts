/**
 * An attempt that undoes the steps of a task. Its first pass replays the handler without effects, only to get the `undo`
 * functions. Its second pass runs each of them as a step.
 */

import type { Journal } from '@reeve/attempts/journal/journal';
import { listEntriesToUndo, toRunKey } from '@reeve/run-log';
import type { JournalEntry } from '@reeve/tasks';
import { parseChildEntryName, parseUndoName } from '@reeve/tasks/journal';
import type { DurablePassOptions, PassEnd } from '../engine/durable-pass.ts';
import { JournalEntries } from '../journal/journal-entries.ts';
import { findChildId, type ParentPass, recordNoUndo, undoChild } from './undoable-child.ts';

const UNREACHED = 'a replay of the handler did not reach it with its "undo" option';

/** A pass that has not begun. */
export interface OpenedPass extends ParentPass {
  start(handler: () => unknown): Promise<PassEnd>;
}

export type PassOptions = Pick<DurablePassOptions, 'journal' | 'entries' | 'collectsUndos' | 'undoesFor'>;

interface UndoRunOptions {
  readonly journal: Journal;
  readonly entries: readonly JournalEntry[];
  readonly handler: () => unknown;
  readonly openPass: (options: PassOptions) => OpenedPass;
}

/** Ends as `returned` once every step has had its undo, whether or not that succeeded. */
export async function runUndos({ journal, entries, handler, openPass }: UndoRunOptions): Promise<PassEnd> {
  const targets = listEntriesToUndo(entries);
  const readOnly = toUncancelled(journal, { record: async () => {}, receive: async () => undefined });
  const first = openPass({ journal: readOnly, entries: new JournalEntries(readOnly, entries), collectsUndos: true });
  const { pass } = first;
  const isComplete = () => targets.every(({ name }) => first.steps.hasUndo(name));
  const replaying = first.start(handler);
  // An `undo` function may use a variable that is assigned from a recorded result, so those are delivered first.
  void pass.awaitReplayed(isComplete).then(() => pass.stop());
  const replayed = await replaying;
  if (replayed.kind === 'failed') return replayed;
  const needsOtherCode = pass.unsupportedChange !== undefined || (pass.missingChange !== undefined && !isComplete());
  if (pass.isHandingOver || needsOtherCode) return { kind: 'suspended', conditions: { until: journal.now() } };
  const undos = entries.filter(({ name }) => parseUndoName(name) !== undefined);
  const second = openPass({
    journal: toUncancelled(journal, {}),
    entries: new JournalEntries(
      journal,
      undos.map(({ order: _, ...entry }) => entry),
    ),
    undoesFor: pass,
  });
  const undoOne = async (entry: JournalEntry) => {
    const undo = first.steps.findUndo(entry.name);
    const childKey = parseChildEntryName(entry.name);
    if (undo === undefined) return recordNoUndo(second.pass, entry, UNREACHED);
    if (childKey === undefined) return second.steps.undo(entry, undo, { result: entry.value });
    const taskId = await second.pass.suspender.work(() => findChildId(first, toRunKey(childKey, entry.generation)));
    return undoChild(second, { entry, taskId, undo });
  };
  const end = await second.start(async () => {
    for (const entry of targets) await second.pass.expose(second.pass.track('work', () => undoOne(entry)));
  });
  pass.leaveHandler();
  return end;
}

/** Hides the task's cancellation, which must interrupt neither an undo nor the replay of a handler that never received it. */
function toUncancelled(journal: Journal, overrides: Partial<Journal>): Journal {
  const members: Partial<Journal> = { cancellation: new AbortController().signal, ...overrides };
  return new Proxy(journal, {
    get: (target, key: keyof Journal) => {
      const member = members[key] ?? target[key];
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
