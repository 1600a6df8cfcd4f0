import { CodedError } from '@reeve/base';
import type { ValueCodec } from '@reeve/base/values';
import { VALUE_BYTES_MAX } from '@reeve/tasks/task';
import { serializeValue } from '../attempt/attempt-result.ts';
import type { HandlerMessage, SaveAnswer } from '../attempt/messages.ts';

interface SaveFacts {
  /**
   * `state_invalid`: the codec refuses it, or it is too large. `aborted`: the attempt's signal has fired. `attempt_over`: the
   * attempt no longer owns the task.
   */
  readonly code: 'state_invalid' | 'aborted' | 'attempt_over';
}

/** The rejection of `context.save()`. */
class SaveError extends CodedError<SaveFacts> {}

interface Caller {
  readonly resolve: () => void;
  readonly reject: (error: SaveError) => void;
}

interface PendingSave {
  readonly state: unknown;
  readonly callers: readonly Caller[];
}

/** Implements `context.save()`. One write is in flight at a time, and later states are coalesced into the latest. */
export class StateSaver {
  readonly #n: number;
  readonly #send: (message: HandlerMessage) => void;
  #current: PendingSave | undefined;
  #next: PendingSave | undefined;
  readonly #codec: ValueCodec;
  #isClosed = false;

  constructor(n: number, send: (message: HandlerMessage) => void, codec: ValueCodec) {
    this.#n = n;
    this.#codec = codec;
    this.#send = send;
  }

  /** Resolves when this state or a later one is written. */
  save(value: unknown): Promise<void> {
    const encoded = serializeValue(value, { bytesMax: VALUE_BYTES_MAX, what: 'state', codec: this.#codec });
    if (encoded.kind === 'failed') {
      return Promise.reject(new SaveError({ code: 'state_invalid' }, encoded.error.message));
    }
    // A copy, because the handler may mutate its object.
    return this.#enqueue(encoded.json && JSON.parse(encoded.json));
  }

  /** Rejects a save of an aborted attempt. An interrupted call may have returned partial output, which the state would skip. */
  refuse(): Promise<void> {
    const message = 'The state was not saved: the attempt was aborted';
    const refused = Promise.reject(this.#isClosed ? attemptOver() : new SaveError({ code: 'aborted' }, message));
    refused.catch(() => {});
    return refused;
  }

  #enqueue(state: unknown): Promise<void> {
    const saved = new Promise<void>((resolve, reject) => {
      if (this.#isClosed) return reject(attemptOver());
      const caller = { resolve, reject };
      if (this.#current === undefined) this.#write({ state, callers: [caller] });
      else this.#next = { state, callers: [...(this.#next?.callers ?? []), caller] };
    });
    // Avoids an unhandled rejection in a handler that does not await the save.
    saved.catch(() => {});
    return saved;
  }

  onReply(answer: SaveAnswer): void {
    if (answer === 'taken') return this.close();
    for (const { resolve, reject } of this.#current?.callers ?? []) {
      if (answer === 'saved') resolve();
      else reject(new SaveError({ code: 'state_invalid' }, answer.refused));
    }
    this.#current = undefined;
    const next = this.#next;
    this.#next = undefined;
    if (next !== undefined) this.#write(next);
  }

  /** Rejects pending and future saves. */
  close(): void {
    this.#isClosed = true;
    const callers = [this.#current, this.#next].flatMap((saving) => saving?.callers ?? []);
    this.#current = undefined;
    this.#next = undefined;
    for (const { reject } of callers) reject(attemptOver());
  }

  #write(saving: PendingSave): void {
    this.#current = saving;
    this.#send({ kind: 'save', n: this.#n, state: saving.state });
  }
}

function attemptOver(): SaveError {
  return new SaveError({ code: 'attempt_over' }, 'The state was not saved: this attempt no longer owns the task');
}
