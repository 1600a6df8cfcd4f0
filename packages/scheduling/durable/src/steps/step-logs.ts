import type { OutputTail } from '@reeve/attempts/attempt/output-tail';
import { measureJson } from '@reeve/base';
import type { JournalEntry } from '@reeve/tasks';

/** The most output that one try keeps, as JSON. */
export const TRY_LOG_BYTES_MAX = 2_048;
const TASK_BYTES_MAX = 256 * 1024;
/** The room of each step once its task has used `TASK_BYTES_MAX`. */
const TRY_LOG_BYTES_MIN = 256;

/** Returns the end of the output, in at most `bytesMax` bytes of JSON. A leading `…` marks a cut. */
export function toTryLog(output: OutputTail, bytesMax = TRY_LOG_BYTES_MAX): string {
  // A control character takes six bytes as JSON.
  for (let bytes = bytesMax; ;) {
    const log = output.toLog(bytes);
    const size = measureJson(log);
    if (size <= bytesMax) return log;
    bytes = Math.max(0, Math.min(bytes - 1, Math.floor((bytes * bytesMax) / size)));
  }
}

/** Bounds the output of a task's successful tries. Failed tries have their own limits. */
export class StepLogBudget {
  #freeBytes = TASK_BYTES_MAX;

  constructor(journal: readonly JournalEntry[]) {
    for (const { lastTry } of journal) if (lastTry?.log !== undefined) this.#freeBytes -= measureJson(lastTry.log);
  }

  take(output: OutputTail): string {
    const log = toTryLog(output, Math.max(TRY_LOG_BYTES_MIN, Math.min(TRY_LOG_BYTES_MAX, this.#freeBytes)));
    this.#freeBytes -= measureJson(log);
    return log;
  }
}
