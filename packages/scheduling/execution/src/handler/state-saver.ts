import { CodedError } from '@reeve/base';
import type { RecordedPayload } from '@reeve/tasks';
import { VALUE_BYTES_MAX } from '@reeve/tasks/task';
import { encodeValue } from '../attempt/attempt-result.ts';
import type { HandlerMessage, RunMessage, SaveAnswer } from '../attempt/messages.ts';

interface SaveFacts {
  /**
   * `state_invalid`: not JSON-serializable, or too large. `aborted`: the attempt's signal has fired. `attempt_over`: the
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
  /** The last state that was written. */
  #saved: unknown;
  #payload: RecordedPayload | undefined;
  #isClosed = false;

  constructor({ n, saved }: Pick<RunMessage, 'n' | 'saved'>, send: (message: HandlerMessage) => void) {
    this.#n = n;
    this.#saved = saved;
    this.#send = send;
  }

  /** Resolves when this state or a later one is written. */
  save(value: unknown): Promise<void> {
    const encoded = encodeValue(value ?? null, { bytesMax: VALUE_BYTES_MAX, what: 'state' });
    if (encoded.kind === 'failed') {
      return Promise.reject(new SaveError({ code: 'state_invalid' }, encoded.error.message));
    }
    // A copy, because the handler may mutate its object.
    return this.#enqueue(JSON.parse(encoded.json ?? 'null'));
  }

  /** Rejects a save of an aborted attempt. An interrupted call may have returned partial output, which the state would skip. */
  refuse(): Promise<void> {
    const message = 'The state was not saved: the attempt was aborted';
    const refused = Promise.reject(this.#isClosed ? attemptOver() : new SaveError({ code: 'aborted' }, message));
    refused.catch(() => {});
    return refused;
  }

  /** Adds the record of the payload to the checkpoint, and keeps its state. */
  savePayload(payload: RecordedPayload): Promise<void> {
    this.#payload = payload;
    const pending = this.#next ?? this.#current;
    return this.#enqueue(pending === undefined ? this.#saved : pending.state);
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
    if (answer === 'saved') this.#saved = this.#current?.state;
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
    this.#send({ kind: 'save', n: this.#n, state: saving.state, payload: this.#payload });
  }
}

function attemptOver(): SaveError {
  return new SaveError({ code: 'attempt_over' }, 'The state was not saved: this attempt no longer owns the task');
}
