import { CodedError, type Deferred, deferred } from '@reeve/base';
import { quoteValue, type StreamWriter } from '@reeve/sdk/in-handler';
import type { ReplayPosition } from '@reeve/tasks';
import { toNextPosition } from '@reeve/tasks/journal';
import {
  isStreamName,
  STREAM_BYTES_MAX,
  STREAM_LIMIT,
  STREAM_NAME_RULE,
  STREAM_TAKEN,
  STREAM_VALUE_BYTES_MAX,
  type StreamFailure,
  type StreamWrite,
  weighWrite,
} from '@reeve/tasks/streams';
import { encodeValue, type Failure, toFailure } from '../attempt/attempt-result.ts';
import type { HandlerMessage } from '../attempt/messages.ts';

/** After this much, `write()` waits until the chunks are stored. */
const WINDOW_WEIGHT = 64 * 1024;
const ACCEPTED = Promise.resolve();

/** `stream_closed`: the step or the attempt has ended. */
class StreamError extends CodedError<{ readonly code: StreamFailure['code'] | 'stream_closed' }> {}

/** One execution of a step. */
interface WritingStep {
  readonly name: string;
  readonly hasEnded: boolean;
}

/** The state of a durable handler that its streams depend on. */
export interface DurableScope {
  /** The run that began the journal. */
  readonly run: number;
  /** Returns the step whose function is calling. */
  findStep(): WritingStep | undefined;
  /** Returns the number of the last outcome that the handler got, or undefined outside a pass. */
  findOutcome(): number | undefined;
  /** Ends the pass, without running the handler's `catch` blocks. */
  fail(failure: Failure): void;
}

type Publish = Extract<StreamWrite, { kind: 'publish' }>;

/** Implements `context.stream()` and `context.publish()`. Writes go to the worker at once, and only flushes get a reply. */
export class AttemptStreams {
  readonly #n: number;
  readonly #send: (message: HandlerMessage) => void;
  readonly #durable: DurableScope | undefined;
  readonly #flushes: Deferred<void>[] = [];
  #unflushedWeight = 0;
  /** Bounds a handler that does not await its writes. */
  #sentLength = 0;
  /** The latest state, while a flush is in flight. */
  #held: Publish | undefined;
  #position: ReplayPosition = { outcome: 0, write: 0 };
  #failure: StreamFailure | undefined;
  #isClosed = false;

  constructor(n: number, send: (message: HandlerMessage) => void, durable: DurableScope | undefined) {
    this.#n = n;
    this.#send = send;
    this.#durable = durable;
  }

  /** Voids the chunks of earlier attempts, except for those of a durable handler's steps. */
  begin(): void {
    this.#post({ kind: 'begin', owner: this.#durable && `run ${this.#durable.run}` });
  }

  /** Voids the chunks of the step's earlier executions. */
  beginStep(step: string): void {
    this.#post({ kind: 'step', step });
  }

  open(stream: string): StreamWriter {
    const invalid = checkStreamName(stream);
    if (invalid !== undefined) throw toError(invalid);
    // A callback of an event emitter may have lost the async context of its step.
    const opener = this.#durable?.findStep();
    return { write: (value) => this.#write(stream, value, this.#durable?.findStep() ?? opener) };
  }

  publish(value: unknown): void {
    const json = requireJson(value, 'state');
    const step = this.#durable?.findStep();
    if (this.#isClosed || step?.hasEnded === true) return;
    const replay = step === undefined ? this.#takePosition() : undefined;
    // The worker may skip a replayed state, which therefore must not replace one from a step, or be replaced by it.
    if ((this.#held?.replay === undefined) !== (replay === undefined)) this.#postHeld();
    this.#held = { kind: 'publish', json, replay };
    if (this.#flushes.length === 0) void this.flush();
  }

  /** Resolves when everything so far is stored, or with the failure of the attempt. */
  async flush(): Promise<Failure | undefined> {
    this.#postHeld();
    if (this.#unflushedWeight > 0) {
      this.#unflushedWeight = 0;
      this.#flushes.push(deferred());
      this.#send({ kind: 'flush', n: this.#n });
    }
    await this.#flushes.at(-1)?.promise;
    return this.#failure && toStreamFailure(this.#failure);
  }

  onFlushed(failure: StreamFailure | undefined): void {
    if (failure !== undefined) this.#fail(failure);
    this.#flushes.shift()?.resolve();
    if (this.#held !== undefined) void this.flush();
  }

  /** Ends the waits for a worker that may never reply. */
  abandon(): void {
    this.#failure ??= STREAM_TAKEN;
    this.#unflushedWeight = 0;
    for (const { resolve } of this.#flushes.splice(0)) resolve();
  }

  /** Refuses further writes. */
  close(): void {
    this.#isClosed = true;
  }

  #write(stream: string, value: unknown, step: WritingStep | undefined): Promise<void> {
    const json = requireJson(value, 'chunk');
    if (this.#isClosed || step?.hasEnded === true) {
      const message = `Stream ${quoteValue(stream)} was written after its step or attempt had ended. Await the code that writes.`;
      return markHandled(Promise.reject(new StreamError({ code: 'stream_closed' }, message)));
    }
    if (this.#durable !== undefined && step === undefined) {
      const message = `Stream ${quoteValue(stream)} is written outside a step, so every replay would write it again. Move the write into context.step().`;
      this.#fail({ code: 'stream_invalid', message });
    }
    // The reply to an early flush reports a refusal before the handler has done much work.
    const isFirst = this.#sentLength === 0;
    this.#sentLength += json.length + 1;
    if (this.#sentLength > STREAM_BYTES_MAX) this.#fail(STREAM_LIMIT);
    this.#post({ kind: 'chunk', stream, step: step?.name, json });
    if (this.#failure !== undefined || this.#unflushedWeight >= WINDOW_WEIGHT) return markHandled(this.#drain());
    if (isFirst) void this.flush();
    return ACCEPTED;
  }

  async #drain(): Promise<void> {
    await this.flush();
    if (this.#failure !== undefined) throw toError(this.#failure);
  }

  #takePosition(): ReplayPosition | undefined {
    const outcome = this.#durable?.findOutcome();
    if (outcome === undefined) return undefined;
    this.#position = toNextPosition(this.#position, outcome);
    return this.#position;
  }

  #postHeld(): void {
    if (this.#held !== undefined) this.#post(this.#held);
    this.#held = undefined;
  }

  #post(write: StreamWrite): void {
    if (this.#failure !== undefined) return;
    this.#unflushedWeight += weighWrite(write);
    this.#send({ kind: 'stream', n: this.#n, write });
  }

  #fail(failure: StreamFailure): void {
    this.#failure ??= failure;
    this.#durable?.fail(toStreamFailure(this.#failure));
  }
}

/** Returns the failure of an attempt that cannot write its streams. */
export function toStreamFailure(failure: StreamFailure): Failure {
  return toFailure(failure, failure.code === 'stream_invalid' || failure.code === 'stream_limit' ? 'never' : 'policy');
}

export function checkStreamName(name: unknown): StreamFailure | undefined {
  if (isStreamName(name)) return undefined;
  return { code: 'stream_invalid', message: `Invalid stream name ${quoteValue(name)}: expected ${STREAM_NAME_RULE}.` };
}

/** Returns a chunk or a published state as JSON, or the reason why it cannot be stored. */
export function encodeStreamValue(value: unknown, what: 'chunk' | 'state'): string | StreamFailure {
  const code = 'stream_invalid';
  if (ArrayBuffer.isView(value)) return { code, message: `The ${what} is binary. Decode it as text, or use base64.` };
  const encoded = encodeValue(value, { bytesMax: STREAM_VALUE_BYTES_MAX, what });
  if (encoded.kind === 'failed') return { code, message: encoded.error.message };
  return encoded.json ?? { code, message: `The ${what} must be a JSON value; got ${typeof value}.` };
}

function requireJson(value: unknown, what: 'chunk' | 'state'): string {
  const json = encodeStreamValue(value, what);
  if (typeof json !== 'string') throw toError(json);
  return json;
}

function toError({ code, message }: StreamFailure): StreamError {
  return new StreamError({ code }, message);
}

/** A write that is not awaited must not crash the process. */
function markHandled(promise: Promise<void>): Promise<void> {
  promise.catch(() => {});
  return promise;
}
