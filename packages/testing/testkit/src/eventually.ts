import { messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { TestkitError } from './testkit-error.ts';

const FIRST_INTERVAL_MS = 2;
const INTERVAL_MS_MAX = 40;
const DEADLINE_MS = 30_000;

/** What `eventually` waits for, and for how long. */
export interface Awaited {
  /** Milliseconds until the wait fails. Default: 30 s. */
  readonly deadlineMs?: number;
  /** The expected event. It completes the sentence "did not happen within … ms: ". */
  readonly what: string;
  /** A fixed pause between polls, for conditions that are expensive to evaluate. */
  readonly intervalMs?: number;
}

/**
 * Polls `condition` until it returns a truthy value, and returns that value.
 *
 * A condition that throws counts as not met. Its last error becomes the cause of the failure.
 *
 * @throws TestkitError `did_not_happen`
 */
export async function eventually<T>(condition: () => T | Promise<T>, awaited: Awaited): Promise<NonNullable<T>> {
  const deadline = Date.now() + (awaited.deadlineMs ?? DEADLINE_MS);
  let cause: unknown;
  for (let pauseMs = FIRST_INTERVAL_MS; ; pauseMs = Math.min(pauseMs * 2, INTERVAL_MS_MAX)) {
    const startedMs = Date.now();
    try {
      const value = await condition();
      if (value) return value;
      cause = undefined;
    } catch (error) {
      cause = error;
    }
    // Only a poll that started after the deadline fails the wait: a slow poll may have seen stale state.
    if (startedMs >= deadline) throw timeoutError(awaited, cause);
    await sleep(awaited.intervalMs ?? pauseMs);
  }
}

/**
 * Repeats assertions until they pass, for state that another process or a cache updates later. After the deadline, it
 * rejects with the error of the assertion itself.
 */
export async function eventuallyPasses(assert: () => void | Promise<void>, deadlineMs = DEADLINE_MS): Promise<void> {
  const passes = async () => {
    await assert();
    return true;
  };
  await eventually(passes, { what: 'the assertion passes', deadlineMs }).catch(({ cause }: TestkitError) => {
    throw cause;
  });
}

function timeoutError({ what, deadlineMs = DEADLINE_MS }: Awaited, cause: unknown): TestkitError {
  const reason = cause === undefined ? '' : ` (${messageOf(cause)})`;
  const message = `did not happen within ${deadlineMs} ms: ${what}${reason}`;
  return new TestkitError({ code: 'did_not_happen' }, message, { cause });
}
