import { quoteValue } from '@reeve/sdk/in-handler';
import type { JournalEntry } from '@reeve/tasks';
import { INTERRUPTION_ENTRY, listCleanUp } from '@reeve/tasks/journal';
import { isOpenWait } from '@reeve/tasks/waits';
import { RESERVED_PREFIX } from './arguments.ts';
import { isInterrupted } from './durable-waits.ts';
import type { Replay } from './replay.ts';

/**
 * A step that a deployment has added takes the cancellation, and the replay never enters a later `try` block in which the
 * task was waiting. Returns the text that says so in the task's error, or '' if the replay got as far as the task had.
 */
export function describeUnreachedWork(replay: Replay): string {
  const { all } = replay.entries;
  const interruptedAt = replay.entries.find(INTERRUPTION_ENTRY)?.order;
  if (interruptedAt === undefined) return '';
  const work = all.filter(({ name, order = 0 }) => !name.startsWith(RESERVED_PREFIX) && order < interruptedAt);
  const reached = work.filter(({ name }) => replay.hasClaimed(name));
  // A manual retry that repeats an undone step has yet to get back to the later ones.
  if (reached.some((entry) => isInterrupted(entry) && entry.generation !== undefined)) return '';
  const lastReached = Math.max(0, ...reached.map(({ order = 0 }) => order));
  const { cleanUp, suspected } = listCleanUp(all);
  const isLater = ({ order = 0 }: JournalEntry) =>
    order > lastReached && !cleanUp.includes(order) && !suspected.includes(order);
  const isWaiting = (entry: JournalEntry) => isOpenWait(entry) || (entry.kind === 'sleep' && entry.state === 'pending');
  const [first, ...others] = work.filter(
    (entry) => !replay.hasClaimed(entry.name) && (entry.state === 'succeeded' ? isLater(entry) : isWaiting(entry)),
  );
  if (first === undefined) return '';
  const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
  return `; its replay was interrupted before the recorded step ${quoteValue(first.name)}${more}, so any catch or finally block from there on has not run`;
}
