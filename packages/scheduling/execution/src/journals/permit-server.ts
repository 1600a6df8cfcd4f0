import type { DurableAnswer, DurableRequest } from '@reeve/attempts/journal/durable-messages';
import type { StepGrant, StepHold, StepReport } from '@reeve/attempts/journal/journal';
import { MisuseError } from '@reeve/attempts/journal/misuse-error';
import { retryBackoff } from '@reeve/attempts/retry-backoff';
import { type Deferred, deferred } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { toStepLimits } from '@reeve/durable/calls/arguments';
import {
  DEFERRAL_MS_MAX,
  findNamedKeys,
  type KeyHold,
  type Layout,
  type StepLimits,
  type StepWait,
  toMarkPaths,
  toTrialId,
} from '@reeve/tasks';
import { PermitRequest, type PermitRequestOptions } from './permit-request.ts';

/** The most steps of a task that wait in line at once, and the most with the same keys. Others wait for a place. */
const IN_LINE_MAX = 64;
const IN_LINE_PER_KEYS_MAX = 8;

export interface PermitServerOptions extends PermitRequestOptions {
  readonly layout: Layout;
  /** The fencing token of the attempt. */
  readonly fence: number;
  readonly taskKeys: readonly string[] | undefined;
  /** The steps for which the task was suspended. */
  readonly resumed: readonly StepWait[] | undefined;
}

interface Ticket {
  readonly limits: StepLimits;
  /** The same for all steps with the same keys. */
  readonly line: string;
  readonly answer: Deferred<DurableAnswer>;
  /** Absent until the step has a place in line. */
  request?: PermitRequest;
}

/** Serves the permits of one attempt's steps. */
export class PermitServer {
  /** The step keys that a `RetryAfter` has put on hold. */
  readonly heldKeys = new Set<string>();
  readonly #options: PermitServerOptions;
  readonly #tickets = new Map<number, Ticket>();
  /**
   * By step name: when a step that was waiting before the suspension began to wait. Removed once the step asks again.
   */
  readonly #earlier: Map<string, number>;
  /** Keeps paths unique if the attempt starts again in another process, which repeats the ids. */
  #resets = 0;
  #isPaused = false;

  constructor(options: PermitServerOptions) {
    this.#options = options;
    this.#earlier = new Map(options.resumed?.map(({ step, since }) => [step, since]));
  }

  acquire({ id, step, ...options }: Extract<DurableRequest, { do: 'acquire' }>): Promise<DurableAnswer> {
    const known = this.#tickets.get(id);
    if (known !== undefined) return known.answer.promise;
    try {
      const limits = toStepLimits(step, options);
      if (limits === undefined) return Promise.resolve({ kind: 'done' });
      const answer = deferred<DurableAnswer>();
      this.#tickets.set(id, { limits: { step, ...limits }, line: limits.keys.join('\n'), answer });
      this.#fillLines();
      return answer.promise;
    } catch (error) {
      if (!(error instanceof MisuseError)) throw error;
      return Promise.resolve({ kind: 'refused', code: 'step_invalid', message: error.message });
    }
  }

  release(id: number, { hold, end }: StepReport = {}): void {
    const ticket = this.#tickets.get(id);
    if (ticket === undefined) return;
    this.#tickets.delete(id);
    const holds = hold === undefined ? [] : this.#toHolds(hold, ticket.limits.keys);
    for (const { key } of holds) this.heldKeys.add(key);
    const guard = ticket.request?.guard;
    const marks = guard && end ? toMarkPaths(guard, toTrialId(this.#options.taskId, ticket.limits.step), end) : [];
    ticket.request?.release({ holds, marks });
    ticket.answer.resolve({ kind: 'taken' });
    if (ticket.request?.isGranted === false) this.#fillLines();
  }

  /** See `Permits`. */
  hold(hold: StepHold): void {
    const { store, taskId, taskKeys = [], sessionOver: signal } = this.#options;
    const holds = this.#toHolds(hold, taskKeys);
    // It rejects only when the session is over.
    if (holds.length > 0) retry(() => store.hold(taskId, holds), { backoff: retryBackoff, signal }).catch(() => {});
  }

  #toHolds({ key: name, delayMs }: StepHold, keys: readonly string[]): readonly KeyHold[] {
    const until = Math.ceil(this.#options.clock.now() + Math.min(delayMs, DEFERRAL_MS_MAX));
    return findNamedKeys(name, keys).map((key) => ({ key, until }));
  }

  /** See `Permits`. */
  async pause(ids: readonly number[]): Promise<readonly StepWait[] | undefined> {
    this.#isPaused = true;
    await Promise.all(this.#listWaiting().map((request) => request.pause()));
    if (!this.#isPaused || ids.some((id) => this.#tickets.get(id)?.request?.isGranted)) return undefined;
    return this.#listWaiting().map(({ wait }) => wait);
  }

  resume(): void {
    this.#isPaused = false;
    for (const request of this.#listWaiting()) request.resume();
  }

  /** Releases all permits, because the process that used them has ended, or the attempt has. */
  reset(): void {
    const tickets = [...this.#tickets.values()];
    this.#tickets.clear();
    for (const { request, answer } of tickets) {
      request?.release();
      answer.resolve({ kind: 'taken' });
    }
    this.#resets += 1;
    this.#isPaused = false;
  }

  #listWaiting(): readonly PermitRequest[] {
    return [...this.#tickets.values()].flatMap(({ request }) => (request?.isGranted === false ? request : []));
  }

  /**
   * Requests permits for the waiting steps, up to the limits on line length. A step that was in line before the
   * suspension skips the per-key limit, because the primary may be holding room for it.
   */
  #fillLines(): void {
    const lengths = new Map<string, number>();
    let total = 0;
    const count = ({ line }: Ticket) => {
      lengths.set(line, (lengths.get(line) ?? 0) + 1);
      total += 1;
    };
    for (const ticket of this.#tickets.values()) if (ticket.request?.isGranted === false) count(ticket);
    for (const [id, ticket] of this.#tickets) {
      if (total >= IN_LINE_MAX) return;
      const isFull = (lengths.get(ticket.line) ?? 0) >= IN_LINE_PER_KEYS_MAX && !this.#earlier.has(ticket.limits.step);
      if (ticket.request !== undefined || isFull) continue;
      ticket.request = this.#request(id, ticket);
      count(ticket);
    }
  }

  #request(id: number, { limits, answer }: Ticket): PermitRequest {
    const { layout, taskId, fence, clock } = this.#options;
    const earlier = this.#earlier.get(limits.step);
    const since = earlier ?? Math.round(clock.now());
    this.#earlier.delete(limits.step);
    return new PermitRequest(this.#options, {
      path: layout.permit(taskId, `${fence}-${this.#resets}-${id}`),
      wait: { ...limits, since },
      goal: this.#isPaused ? 'paused' : 'waiting',
      onGrant: (guard) => {
        const value: StepGrant | undefined = (earlier ?? guard) === undefined ? undefined : { since: earlier, guard };
        answer.resolve({ kind: 'done', ...(value && { value }) });
        this.#fillLines();
      },
    });
  }
}
