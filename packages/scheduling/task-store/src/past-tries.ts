import { measureJson } from '@reeve/base';
import type { FailedTry, JournalEntry } from '@reeve/tasks';
import { listUndoneSteps } from '@reeve/tasks/journal';

const TRIES_MAX = 10;
const BYTES_MAX = 12 * 1024;

/** Carries the failed tries of the steps that a manual retry discards over to their next records. */
export class PastTries {
  readonly #byStep = new Map<string, readonly FailedTry[]>();

  /** Call it with a journal as it was stored, and as the retry resumes it. */
  remember(stored: readonly JournalEntry[], resumed: readonly JournalEntry[]): void {
    const kept = new Set(resumed.flatMap(({ name, failedTries }) => (failedTries === undefined ? [] : [name])));
    const undone = listUndoneSteps(stored);
    for (const { name, failedTries } of stored) {
      if (failedTries === undefined || kept.has(name)) continue;
      const latest = failedTries.slice(-TRIES_MAX).map((one) => (undone.has(name) ? markUndone(one) : one));
      while (latest.length > 1 && measureJson(latest) > BYTES_MAX) latest.shift();
      this.#byStep.set(name, latest);
    }
  }

  addTo(entry: JournalEntry): JournalEntry {
    const past = this.#byStep.get(entry.name);
    return past === undefined ? entry : { ...entry, failedTries: [...past, ...(entry.failedTries ?? [])] };
  }
}

/** The retry deletes the record of the undo, without which a timed-out try would count as work that may be in place. */
function markUndone(tried: FailedTry): FailedTry {
  return tried.error.code === 'timed_out' ? { ...tried, undone: true } : tried;
}
