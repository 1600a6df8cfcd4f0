import { codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Output } from '@reeve/command/output/output';
import type { TaskHandle, TaskReport } from '@reeve/sdk';

/** Most tasks finish before the first poll. */
const FIRST_POLL_MS = 1_000;
const POLL_MS = 2_000;

export interface Awaited {
  /** Returns the first unfinished task, or undefined when all have finished. */
  readonly task: () => TaskHandle | undefined;
  /** The name used in messages, such as `task 01a…`. */
  readonly name: () => string;
  /** Aborted when the wait ends. */
  readonly over: AbortSignal;
  /** Called with the task report on each poll. */
  readonly onReport?: (report: TaskReport) => void;
}

/** Polls a task and prints why it is waiting to standard error, each time the reason changes. */
export async function explainWaiting(
  output: Pick<Output, 'note'>,
  { task, name, over, onReport }: Awaited,
): Promise<void> {
  let lastPrinted = '';
  for (let pauseMs = FIRST_POLL_MS; ; pauseMs = POLL_MS) {
    await sleep(pauseMs, { signal: over }).catch(() => undefined);
    const waited = over.aborted ? undefined : task();
    if (waited === undefined) return;
    const why = await fetchReason(waited, over, onReport);
    if (over.aborted) return;
    // A countdown alone is no news.
    const cause = why.replace(/ in (under )?\d+ (s|min|h|d)\b.*/, '');
    if (cause !== lastPrinted && (why !== '' || lastPrinted !== ''))
      output.note(`${name()} ${why === '' ? 'is running' : why}`);
    lastPrinted = cause;
  }
}

/** Returns why a task is waiting, or an empty string if it is running or the reason is unknown. */
async function fetchReason(task: TaskHandle, signal: AbortSignal, onReport: Awaited['onReport']): Promise<string> {
  try {
    const report = await task.describe({ signal, timeoutMs: POLL_MS });
    if (!signal.aborted) onReport?.(report);
    return waitingText(report);
  } catch (error) {
    return codeOf(error) === 'deadline_exceeded' ? 'has an unknown state: the coordinator is not responding' : '';
  }
}

function waitingText({ reason }: TaskReport): string {
  return reason === undefined ? '' : `is waiting: ${reason.message}`;
}
