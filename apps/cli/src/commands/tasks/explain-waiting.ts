import { codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { TaskHandle, TaskReport } from '@reeve/sdk';
import type { Output } from '../../output/output.ts';

/** Most tasks are done before anybody wonders, milliseconds. */
const FIRST_LOOK_MS = 1_000;
const NEXT_LOOK_MS = 2_000;

/** What somebody waits for. */
export interface Awaited {
  /** The task to look at: the first that has not ended; none when all have. */
  readonly task: () => TaskHandle | undefined;
  /** What it is called in a sentence, such as `task 01a…`. */
  readonly name: () => string;
  /** Fires when nobody waits any more. */
  readonly over: AbortSignal;
  /** Is handed all that is known of the task, at each look. */
  readonly onReport?: (report: TaskReport) => void;
}

/** Says on standard error why a task does not run, as soon as somebody may wonder, and again when that changes. */
export async function explainWaiting(
  output: Pick<Output, 'note'>,
  { task, name, over, onReport }: Awaited,
): Promise<void> {
  let told = '';
  for (let pauseMs = FIRST_LOOK_MS; ; pauseMs = NEXT_LOOK_MS) {
    await sleep(pauseMs, { signal: over }).catch(() => undefined);
    const waited = over.aborted ? undefined : task();
    if (waited === undefined) return;
    const why = await reasonOf(waited, over, onReport);
    if (over.aborted) return;
    if (why !== told && (why !== '' || told !== '')) output.note(`${name()} ${why === '' ? 'is being run' : why}`);
    told = why;
  }
}

/** Why a task does not run; empty when it does, or when it is not known. */
async function reasonOf(task: TaskHandle, signal: AbortSignal, onReport: Awaited['onReport']): Promise<string> {
  try {
    const report = await task.describe({ signal, timeoutMs: NEXT_LOOK_MS });
    if (!signal.aborted) onReport?.(report);
    return waitingText(report);
  } catch (error) {
    return codeOf(error) === 'deadline_exceeded' ? 'is still waited for, but no coordinator answers' : '';
  }
}

function waitingText({ reason }: TaskReport): string {
  return reason === undefined ? '' : `waits: ${reason.message}`;
}
