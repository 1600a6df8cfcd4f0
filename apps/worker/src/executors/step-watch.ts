import type { HandlerReply, StepLimits } from '@reeve/execution/runtime';
import type { TaskError } from '@reeve/tasks';
import { PAYLOAD_ENTRY } from '@reeve/tasks/journal';

interface JournalRequest {
  readonly do: string;
  readonly entry?: { readonly name: string };
}

/** Beyond the grace periods, a runner may use this long to replay, and to record what has happened. */
const REACTION_MS = 3_000;

/** The attempt has to start again in another process, where it cleans up without entering the step that blocked. */
export const BLOCKED_CLEAN_UP: TaskError = { code: 'timed_out', message: 'The handler blocked its clean-up' };

/** The attempt began cancelled, so it would block again. */
export const BLOCKED_REPLAY: TaskError = {
  code: 'timed_out',
  message: 'The handler blocked its process, and did not react to the cancellation',
};

/**
 * Watches a durable attempt from outside its process. The runner enforces the timeouts of steps and delivers a
 * cancellation, but it cannot while a step blocks its event loop.
 */
export class StepWatch {
  #dueMs = Number.POSITIVE_INFINITY;
  #isExempt = false;
  /** When the cancellation began to apply, by `performance.now()`. */
  #cancelledMs = Number.POSITIVE_INFINITY;
  #beganCancelled = false;
  #loadedMs: number | undefined;

  /** When the attempt's timeout began. It is infinite while the journal loads, and while the payload is recorded. */
  get loadedMs(): number | undefined {
    return this.#loadedMs;
  }

  onRequest(request: JournalRequest): void {
    if (precedesHandler(request)) this.#loadedMs = Number.POSITIVE_INFINITY;
  }

  onLimits({ timeoutInMs = Number.POSITIVE_INFINITY, isExempt }: StepLimits, nowMs: number): void {
    this.#dueMs = nowMs + timeoutInMs;
    if (this.#isExempt) this.#cancelledMs = Math.max(this.#cancelledMs, nowMs);
    this.#isExempt = isExempt;
  }

  /** A runner that is not blocked deals with the cancellation itself. */
  onHeartbeat(nowMs: number): void {
    this.#cancelledMs = Math.max(this.#cancelledMs, nowMs);
  }

  onReply(request: JournalRequest, reply: HandlerReply, nowMs: number): void {
    if (precedesHandler(request)) this.#loadedMs = nowMs;
    if (reply.kind !== 'journal' || reply.answer.kind !== 'done') return;
    const { value } = reply.answer;
    const beganCancelled = typeof value === 'object' && 'isCancelled' in value && value.isCancelled;
    this.#beganCancelled ||= beganCancelled;
    if (beganCancelled || request.do === 'await_cancel') this.#cancelledMs = nowMs;
  }

  /** Returns why the process has to be killed. The runner gets one grace period for the step, and one to report. */
  findOverdue(nowMs: number, graceMs: number): TaskError | undefined {
    const cutoffMs = nowMs - 2 * graceMs;
    if (!this.#isExempt && this.#cancelledMs + REACTION_MS < cutoffMs)
      return this.#beganCancelled ? BLOCKED_REPLAY : BLOCKED_CLEAN_UP;
    if (this.#dueMs + REACTION_MS >= cutoffMs) return undefined;
    return { code: 'timed_out', message: 'A step exceeded its timeout, and blocked its process' };
  }
}

function precedesHandler(request: JournalRequest): boolean {
  return request.do === 'load' || request.entry?.name === PAYLOAD_ENTRY;
}
