import { AsyncLocalStorage } from 'node:async_hooks';
import { deferred } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { StepFailedError } from '@reeve/sdk/handlers';
import { quoteValue, ReeveError } from '@reeve/sdk/in-handler';
import type { JournalEntry, WakeConditions } from '@reeve/tasks';
import type { Journal } from '../journal/journal.ts';
import { ABORTED, DurableWaits, toInterrupted } from './durable-waits.ts';
import type { JournalEntries } from './journal-entries.ts';
import { MisuseError, misuse } from './misuse-error.ts';
import { Suspender } from './suspender.ts';

/** How one pass through a durable handler ended. */
export type ReplayEnd =
  | { readonly kind: 'returned'; readonly value: unknown }
  | { readonly kind: 'threw'; readonly error: unknown }
  | { readonly kind: 'misused'; readonly error: MisuseError }
  | { readonly kind: 'suspended'; readonly conditions: WakeConditions };

export interface ReplayOptions {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  /** Aborted when the attempt has to stop: it timed out, or its worker is stopping or lost its session. */
  readonly attemptSignal: AbortSignal;
  readonly timeoutAt: number | undefined;
  readonly onCall: ((name: string) => void) | undefined;
}

interface RunningStep {
  readonly replay: Replay;
  readonly name: string;
  /** Ends the step without waiting for its function. */
  readonly abandon: (error: MisuseError) => void;
}

const currentStep = new AsyncLocalStorage<RunningStep>();

/**
 * One pass through a durable handler, from the top until it returns or is suspended. It holds the rules that all calls of
 * the context share.
 *
 * A cancellation is delivered once. Each branch of the handler first replays up to its first unfinished call and is held
 * there. Then all of these calls reject together, and every later step is a clean-up step.
 */
export class Replay {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  readonly suspender: Suspender;
  readonly waits: DurableWaits;
  readonly attemptSignal: AbortSignal;
  readonly onCall: ReplayOptions['onCall'];
  readonly #names = new Set<string>();
  readonly #runningSteps = new Set<Promise<unknown>>();
  readonly #end = deferred<ReplayEnd>();
  readonly #over = new AbortController();
  readonly #overOrCancelled = new AbortController();
  readonly #handlerAbort = new AbortController();
  #delivery: Promise<void> | undefined;
  #isCleaningUp = false;

  constructor({ journal, entries, attemptSignal, timeoutAt, onCall }: ReplayOptions) {
    this.onCall = onCall;
    this.journal = journal;
    this.entries = entries;
    this.attemptSignal = attemptSignal;
    const onSuspend = (conditions: WakeConditions) => this.#finish({ kind: 'suspended', conditions });
    this.suspender = new Suspender({ journal, timeoutAt, onSuspend });
    this.waits = new DurableWaits(this);
  }

  /** Aborted when the pass has ended. */
  get over(): AbortSignal {
    return this.#over.signal;
  }

  get overOrCancelled(): AbortSignal {
    return this.#overOrCancelled.signal;
  }

  /** `context.signal`. A replay of a cancelled task sees it aborted only from the point of cancellation. */
  get handlerSignal(): AbortSignal {
    return this.#handlerAbort.signal;
  }

  get isCleaningUp(): boolean {
    return this.#isCleaningUp;
  }

  /** Resolves when the pass has ended and the steps in flight are recorded. */
  async run(handler: () => unknown): Promise<ReplayEnd> {
    const { attemptSignal, journal } = this;
    if (attemptSignal.aborted) return { kind: 'suspended', conditions: {} };
    if (journal.cancellation.aborted) this.#overOrCancelled.abort();
    const aborted = deferred();
    const subscriptions = [
      onAbort(journal.cancellation, () => {
        this.#overOrCancelled.abort();
        this.#handlerAbort.abort(cancelledReason());
      }),
      onAbort(attemptSignal, () => {
        // The handler is abandoned, because its `catch` blocks would mistake a deployment for a failure.
        this.#finish({ kind: 'suspended', conditions: {} });
        this.#handlerAbort.abort(attemptSignal.reason);
        aborted.resolve();
      }),
    ];
    void (async () => handler())().then(
      (value) => this.#finish({ kind: 'returned', value }),
      (error: unknown) => this.#finish({ kind: 'threw', error }),
    );
    const end = await this.#end.promise;
    // The writes of an attempt that has lost its task never finish, so an aborted one waits only for its steps.
    await Promise.race([this.suspender.close(), aborted.promise.then(() => Promise.allSettled(this.#runningSteps))]);
    for (const unsubscribe of subscriptions) unsubscribe();
    return end;
  }

  /** Runs one call of the context. Misuse ends the pass, and the call never settles. */
  call<T>(run: () => Promise<T>): Promise<T> {
    const settled = run().catch((error: unknown) => {
      if (error instanceof MisuseError) this.#finish({ kind: 'misused', error });
      // A step in flight may await another step, and the pass waits for it.
      if (this.over.aborted && !(error instanceof StepFailedError)) return never();
      throw error;
    });
    // The handler may await the promise much later, or not at all.
    settled.catch(() => {});
    return settled;
  }

  /** Claims a name for the rest of the pass. @throws MisuseError */
  claim(name: string): void {
    this.refuseInsideStep(`Step ${quoteValue(name)}`);
    if (this.#names.has(name)) {
      throw misuse(
        'step_duplicate',
        `The step name ${quoteValue(name)} is used twice. Give each step and wait its own name; in a loop, include the index.`,
      );
    }
    this.#names.add(name);
    this.onCall?.(name);
  }

  /** @throws MisuseError */
  refuseInsideStep(subject: string): void {
    const outer = currentStep.getStore();
    if (outer?.replay !== this) return;
    const error = misuse(
      'step_nested',
      `${subject} is called inside step ${quoteValue(outer.name)}, which a replay skips. Move the call out of that step.`,
    );
    outer.abandon(error);
    throw error;
  }

  runAsStep(name: string, run: () => unknown): Promise<unknown> {
    const { promise: running, resolve, reject: abandon } = deferred<unknown>();
    // Some query builders start only when they are awaited, which has to happen inside the step.
    currentStep.run({ replay: this, name, abandon }, async () => run()).then(resolve, abandon);
    const forget = () => this.#runningSteps.delete(running);
    this.#runningSteps.add(running);
    running.then(forget, forget);
    return running;
  }

  /** Ends the pass with an error that the handler does not get to catch. */
  fail(error: unknown): void {
    this.#finish({ kind: 'threw', error });
  }

  /**
   * Ends a call that the end of the pass or a cancellation has interrupted. The interruption is recorded in `entry`, so
   * that a replay during the clean-up takes the same branch.
   */
  async interrupt(entry?: JournalEntry): Promise<never> {
    if (this.over.aborted) return never();
    if (!this.#isCleaningUp) {
      if (entry?.state === 'pending')
        await this.suspender.work(() => this.entries.record(toInterrupted(entry, this.journal.now())));
      this.#delivery ??= this.suspender.whenQuiet().then(() => {
        this.#isCleaningUp = true;
        this.#handlerAbort.abort(cancelledReason());
      });
      await this.#delivery;
    }
    throw new ReeveError({ code: ABORTED.code }, ABORTED.message);
  }

  #finish(end: ReplayEnd): void {
    this.#end.resolve(end);
    this.#over.abort();
    this.#overOrCancelled.abort();
  }
}

function cancelledReason(): DOMException {
  return new DOMException(ABORTED.message, 'AbortError');
}

/** A new promise each time, so that the code that awaits it can be garbage-collected. */
function never(): Promise<never> {
  return new Promise(() => {});
}
