import { CodedError } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { quoteValue } from '@reeve/sdk-core/in-handler';
import type { JournalEntry, RunningStep, StepWait, WaitTerms, WakeConditions } from '@reeve/tasks';
import type { DurableAnswer, DurableRequest, LoadAnswer } from './durable-messages.ts';
import type { CleanUpStep, Journal, JournalAuthor, LoadedJournal, Permit, Permits, WaitConditions } from './journal.ts';
import { misuse } from './misuse-error.ts';
import { SlowSteps } from './slow-steps.ts';

export interface DurableClientOptions {
  /** Sends a request to the worker. Never rejects. */
  readonly ask: (request: DurableRequest) => Promise<DurableAnswer>;
  /** Ends the attempt. */
  readonly onSuspend: (conditions: WakeConditions) => void;
}

class JournalError extends CodedError<{ readonly code: 'journal_unreadable' }> {}

/** Implements `Journal` by sending requests to the worker. */
export class DurableClient implements Journal {
  readonly #options: DurableClientOptions;
  readonly #cancellation = new AbortController();
  readonly #slowSteps = new SlowSteps((steps) => void this.#options.ask({ do: 'show_running', steps }));
  /** The coordinators' clock minus `performance.now()`. */
  #offsetMs = Date.now() - performance.now();
  #waits = 0;
  #permits = 0;

  readonly permits: Permits = {
    request: (limits) => {
      this.#permits += 1;
      const id = this.#permits;
      return {
        id,
        granted: this.#call({ do: 'acquire', id, ...limits }) as Permit['granted'],
        release: (report) => void this.#options.ask({ do: 'release', id, report }),
      };
    },
    pause: (waiting) =>
      this.#call({ do: 'pause_permits', ids: waiting.map(({ id }) => id) }) as Promise<readonly StepWait[] | undefined>,
    resume: () => void this.#options.ask({ do: 'resume_permits' }),
    hold: (hold) => void this.#options.ask({ do: 'hold', hold }),
  };

  constructor(options: DurableClientOptions) {
    this.#options = options;
  }

  get cancellation(): AbortSignal {
    return this.#cancellation.signal;
  }

  now(): number {
    return Math.round(performance.now() + this.#offsetMs);
  }

  /** Makes `now()` and `wait()` usable without `load()`. */
  async syncClock(): Promise<void> {
    this.#offsetMs = ((await this.#call({ do: 'now' })) as number) - performance.now();
  }

  async load(author?: JournalAuthor): Promise<LoadedJournal> {
    const { now, isCancelled, ...loaded } = (await this.#call({ do: 'load', author })) as LoadAnswer;
    this.#offsetMs = now - performance.now();
    const cancel = () => this.#cancellation.abort(new DOMException('The task was cancelled', 'AbortError'));
    if (isCancelled) cancel();
    else void this.#call({ do: 'await_cancel' }).then(cancel);
    return loaded;
  }

  async reportCleanUp(step?: CleanUpStep): Promise<void> {
    await this.#call({ do: 'clean_up', step });
  }

  watchStep(step: RunningStep): () => void {
    return this.#slowSteps.watch(step);
  }

  record(entry: JournalEntry): Promise<void> {
    return this.#call({ do: 'record', entry }) as Promise<void>;
  }

  async receive(entry: JournalEntry, terms?: WaitTerms): Promise<JournalEntry | undefined> {
    return (await this.#call({ do: 'receive', entry, terms })) as JournalEntry | undefined;
  }

  async findSignalTime(entry: JournalEntry): Promise<number | undefined> {
    return (await this.#call({ do: 'find_signal', entry })) as number | undefined;
  }

  async wait(conditions: WaitConditions, signal?: AbortSignal): Promise<void> {
    if (signal?.aborted === true) return;
    this.#waits += 1;
    const id = this.#waits;
    const stop = () => void this.#options.ask({ do: 'stop_wait', id });
    const unsubscribe = signal && onAbort(signal, stop);
    await this.#call({ do: 'wait', id, conditions });
    unsubscribe?.();
  }

  async prepareRestart(payload: unknown): Promise<void> {
    await this.#call({ do: 'prepare_restart', payload });
  }

  suspend(conditions: WakeConditions): void {
    this.#options.onSuspend(conditions);
  }

  #call(request: DurableRequest): Promise<unknown> {
    return this.#options.ask(request).then((answer) => this.#unwrap(request, answer));
  }

  #unwrap(request: DurableRequest, answer: DurableAnswer): unknown {
    if (answer.kind === 'unreadable') throw new JournalError({ code: 'journal_unreadable' }, answer.message);
    if (answer.kind === 'refused')
      throw misuse(
        answer.code,
        'entry' in request ? `Step ${quoteValue(request.entry.name)}: ${answer.message}` : answer.message,
      );
    if (answer.kind === 'suspend') {
      const { kind: _, ...conditions } = answer;
      this.suspend(conditions);
    }
    // Never settle if the attempt was suspended or lost its task. A rejection would run the handler's catch blocks,
    // although the task continues in another attempt.
    return answer.kind === 'done' ? answer.value : new Promise<never>(() => {});
  }
}
