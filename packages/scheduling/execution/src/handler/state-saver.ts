import { CodedError } from '@reeve/base';
import { CHECKPOINT_BYTES_MAX } from '@reeve/tasks/task';
import { encodeValue } from '../attempt/attempt-result.ts';
import type { HandlerMessage, SaveAnswer } from '../attempt/messages.ts';

/** Why a state was not saved. */
interface SaveFacts {
  /** `state_invalid`: it is no JSON, or too large; `attempt_over`: the task is no longer this attempt's. */
  readonly code: 'state_invalid' | 'attempt_over';
}

/** What `context.save()` rejects with. */
class SaveError extends CodedError<SaveFacts> {}

interface Caller {
  readonly resolve: () => void;
  readonly reject: (error: SaveError) => void;
}

/** A state on its way, and who waits for it to be written. */
interface Saving {
  readonly state: unknown;
  readonly callers: readonly Caller[];
}

/** Has the worker write what a handler saves, one state at a time. Of those that come meanwhile the last is written. */
export class StateSaver {
  readonly #n: number;
  readonly #tell: (message: HandlerMessage) => void;
  #current: Saving | undefined;
  #next: Saving | undefined;
  #isLost = false;

  constructor(n: number, tell: (message: HandlerMessage) => void) {
    this.#n = n;
    this.#tell = tell;
  }

  /** Resolves when this state, or a later one, is written. */
  save(value: unknown): Promise<void> {
    const recorded = encodeValue(value ?? null, { bytesMax: CHECKPOINT_BYTES_MAX, what: 'state' });
    if (recorded.kind === 'failed') {
      return Promise.reject(new SaveError({ code: 'state_invalid' }, recorded.error.message));
    }
    // The handler may change its own at once.
    const state: unknown = JSON.parse(recorded.json ?? 'null');
    const saved = new Promise<void>((resolve, reject) => {
      if (this.#isLost) return reject(attemptOver());
      const caller = { resolve, reject };
      if (this.#current === undefined) this.#send({ state, callers: [caller] });
      else this.#next = { state, callers: [...(this.#next?.callers ?? []), caller] };
    });
    // A handler that does not wait for it has nothing to learn from an attempt that is over.
    saved.catch(() => {});
    return saved;
  }

  /** The worker has written what it was sent last, or may not. */
  onReply(answer: SaveAnswer): void {
    if (answer === 'taken') return this.close();
    for (const { resolve } of this.#current?.callers ?? []) resolve();
    this.#current = undefined;
    const next = this.#next;
    this.#next = undefined;
    if (next !== undefined) this.#send(next);
  }

  /** Nothing can be saved any more. */
  close(): void {
    this.#isLost = true;
    const callers = [this.#current, this.#next].flatMap((saving) => saving?.callers ?? []);
    this.#current = undefined;
    this.#next = undefined;
    for (const { reject } of callers) reject(attemptOver());
  }

  #send(saving: Saving): void {
    this.#current = saving;
    this.#tell({ kind: 'save', n: this.#n, state: saving.state });
  }
}

function attemptOver(): SaveError {
  return new SaveError({ code: 'attempt_over' }, 'nothing was saved: the task is no longer with this attempt');
}
