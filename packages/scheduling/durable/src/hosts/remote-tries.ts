import { type Deferred, deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import type { StepContext } from '@reeve/sdk-core/handlers';
import type { StepTimeout } from '../steps/step-execution.ts';
import type { FunctionEnd, TryReport, TryRequest, Write } from './exchange.ts';

/** What the worker has reported about one try. It may precede the engine's request, if another console has begun the try. */
interface Try {
  /** The number of writes that have arrived. */
  received: number;
  readonly writes: Write[];
  end?: FunctionEnd | undefined;
  isRequested: boolean;
  isTimedOut?: true;
  changed?: Deferred<void>;
}

export interface TryToRun extends Pick<TryRequest, 'call' | 'undo'> {
  /** The name of its journal entry. */
  readonly name: string;
  readonly step: StepContext;
  /** The worker enforces it. A timer here would count slow polls, and fail a step that has succeeded in time. */
  readonly timeout: StepTimeout | undefined;
  readonly onWrite: (write: Write) => void;
}

/** Is the same at every console until the outcome of the try is recorded. */
export function toTryId(name: string, attempt: number): string {
  return `${attempt} ${name}`;
}

/** The tries of an attempt's steps, whose functions run on the worker. */
export class RemoteTries {
  readonly #tries = new Map<string, Try>();
  /** The tries whose end the engine waits for. */
  readonly #requests = new Map<string, TryRequest>();
  readonly #onChange: () => void;
  #isGivenUp = false;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  /** The tries that the worker has begun, and that the replay has not asked for. */
  listUnrequested(): { readonly id: string; readonly name: string }[] {
    return [...this.#tries].flatMap(([id, { isRequested }]) =>
      isRequested ? [] : { id, name: id.slice(id.indexOf(' ') + 1) },
    );
  }

  isBegun(id: string): boolean {
    return this.#tries.has(id);
  }

  /** Whether the worker has reported the try, but not its end. */
  isRunning(id: string): boolean {
    return this.isBegun(id) && this.#ensure(id).end === undefined;
  }

  /** The worker will report no further end. */
  giveUp(): void {
    this.#isGivenUp = true;
    for (const { changed } of this.#tries.values()) changed?.resolve();
  }

  /**
   * Stands for the function of a step. Its writes are made here, where the engine attributes them to the step.
   * Returns undefined if the try was given up.
   */
  async run({ name, step, timeout, onWrite, ...subject }: TryToRun): Promise<FunctionEnd | undefined> {
    const { attempt, idempotencyKey, signal } = step;
    const id = toTryId(name, attempt);
    const request = { id, attempt, idempotencyKey, ...subject, ...(timeout && { timeoutMs: timeout.timeoutMs }) };
    const state = this.#ensure(id);
    const ask = (asked: TryRequest) => {
      this.#requests.set(id, asked);
      this.#onChange();
    };
    state.isRequested = true;
    ask(request);
    const toStop = () => ((signal.reason as Error).name === 'TimeoutError' ? 'timed_out' : 'cancelled');
    const unsubscribe = onAbort(signal, () => ask({ ...request, stop: toStop() }));
    try {
      for (;;) {
        for (const write of state.writes.splice(0)) onWrite(write);
        if (state.isTimedOut) timeout?.expire();
        if (state.end !== undefined || this.#isGivenUp) return state.end;
        state.changed = deferred();
        await state.changed.promise;
      }
    } finally {
      unsubscribe();
      this.#requests.delete(id);
      // Free the result, and keep the try marked as ended.
      state.end = {};
    }
  }

  /** Returns true if the report repeats something. */
  receive({ id, from, writes, timedOut, end }: TryReport): boolean {
    const state = this.#ensure(id);
    if (state.end !== undefined) return end !== undefined || writes.length > 0;
    if (timedOut) state.isTimedOut = true;
    if (from > state.received) return false;
    const known = state.received - from;
    for (const write of writes.slice(known)) state.writes.push(write);
    state.received = Math.max(state.received, from + writes.length);
    state.end = end;
    state.changed?.resolve();
    return known > 0 && writes.length > 0;
  }

  /** The requests that the worker has not received, or has answered to another console. */
  listRequests(reports: readonly TryReport[]): TryRequest[] {
    if (this.#requests.size === 0) return [];
    const reported = new Map(reports.map((report) => [report.id, report]));
    return [...this.#requests.values()].filter(({ id, stop }) => {
      const [report, { received, end }] = [reported.get(id), this.#ensure(id)];
      if (end !== undefined) return false;
      return report === undefined || report.from > received || (stop !== undefined && report.stopping !== true);
    });
  }

  #ensure(id: string): Try {
    return this.#tries.getOrInsertComputed(id, () => ({ received: 0, writes: [], isRequested: false }));
  }
}
