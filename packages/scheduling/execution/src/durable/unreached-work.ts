import { quoteValue } from '@reeve/sdk/in-handler';
import type { JournalEntry } from '@reeve/tasks';
import { INTERRUPTION_ENTRY, listCleanUp } from '@reeve/tasks/journal';
import { isOpenWait } from '@reeve/tasks/waits';
import { RESERVED_PREFIX } from './arguments.ts';
import { isInterrupted } from './durable-waits.ts';
import type { Replay } from './replay.ts';

/**
 * Detects a cancelled replay that stopped short: a deployment added a step, the cancellation interrupted it, and the
 * later `try` block in which the task was waiting never ran its clean-up. Returns a note for the task's error, or ''.
 */
export function describeUnreachedWork(replay: Replay): string {
  const { all } = replay.entries;
  const interruptedAt = replay.entries.find(INTERRUPTION_ENTRY)?.order;
  if (interruptedAt === undefined) return '';
  const work = all.filter(({ name, order = 0 }) => !name.startsWith(RESERVED_PREFIX) && order < interruptedAt);
  const reached = work.filter(({ name }) => replay.hasClaimed(name));
  // Stopping short is expected if a manual retry was cancelled while it repeated an undone step.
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
