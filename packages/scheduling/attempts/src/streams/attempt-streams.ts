import { setImmediate } from 'node:timers';
import { CodedError, type Deferred, deferred } from '@reeve/base';
import type { ValueCodec } from '@reeve/base/values';
import { quoteValue, type StreamWriter } from '@reeve/sdk-core/in-handler';
import type { ReplayPosition } from '@reeve/tasks';
import { toNextPosition } from '@reeve/tasks/journal';
import {
  isStreamName,
  STREAM_BYTES_MAX,
  STREAM_LIMIT,
  STREAM_NAME_RULE,
  STREAM_TAKEN,
  type StreamFailure,
  type StreamWrite,
  weighWrite,
} from '@reeve/tasks/streams';
import { type Failure, toFailure } from '../attempt/attempt-result.ts';
import type { HandlerMessage } from '../attempt/messages.ts';
import { claimRejections } from '../attempt/unhandled-rejections.ts';
import { CallPromise } from '../journal/call-promise.ts';
import { Rejections } from '../journal/rejections.ts';
import { ChunkEncoder, encodeStreamValue } from './chunk-encoder.ts';

/** After this much, `write()` waits until the chunks are stored. */
const WINDOW_WEIGHT = 64 * 1024;
/** A handler that has caught this many invalid chunks is trusted to catch the rest. */
const REFUSALS_MAX = 1_000;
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
  readonly restarts?: number | undefined;
  /** Returns the step whose function is calling. */
  findStep(): WritingStep | undefined;
  /** Returns the number of the last outcome that the handler got, or undefined outside a pass. */
  findOutcome(): number | undefined;
  /** Whether outcomes are recorded that the handler has not got yet. */
  isBehind(): boolean;
  /** Whether the journal has a failure, which a manual retry would delete. */
  hasFailure(): boolean;
  /** Ends the pass, without running the handler's `catch` blocks. */
  fail(failure: Failure): void;
}

/** What one execution of a step, or the attempt of a plain handler, has written. */
interface Source {
  /** By stream. */
  readonly encoders: Map<string, ChunkEncoder>;
  /** Of its chunks as JSON. It bounds code that does not await its writes. */
  length: number;
  refusals: number;
  refused?: Rejections;
}

type Publish = Extract<StreamWrite, { kind: 'publish' }>;

/** Implements `context.stream()` and `context.publish()`. Writes go to the worker at once, and only flushes get a reply. */
export class AttemptStreams {
  readonly #n: number;
  readonly #send: (message: HandlerMessage) => void;
  readonly #durable: DurableScope | undefined;
  readonly #codec: ValueCodec;
  readonly #flushes: Deferred<void>[] = [];
  #unflushedWeight = 0;
  readonly #sources = new Map<WritingStep | undefined, Source>();
  #hasWritten = false;
  #hasRunStep = false;
  /** The latest state, while a flush is in flight or a replay has not caught up. */
  #held: Publish | undefined;
  #position: ReplayPosition = { outcome: 0, write: 0 };
  #failure: StreamFailure | undefined;
  #isClosed = false;

  constructor(
    n: number,
    send: (message: HandlerMessage) => void,
    { durable, codec }: { readonly durable?: DurableScope | undefined; readonly codec: ValueCodec },
  ) {
    this.#codec = codec;
    this.#n = n;
    this.#send = send;
    this.#durable = durable;
  }

  /** Voids the chunks of earlier attempts, except for those of a durable handler's steps. */
  begin(): void {
    this.#post({
      kind: 'begin',
      owner: this.#durable && `run ${this.#durable.run}`,
      restarts: this.#durable?.restarts,
    });
  }

  /** Voids the chunks of the step's earlier executions. */
  beginStep(step: string): void {
    this.#hasRunStep = true;
    this.#postHeld();
    this.#post({ kind: 'step', step });
  }

  open(stream: string): StreamWriter {
    const invalid = checkStreamName(stream);
    if (invalid !== undefined) throw toError(invalid);
    // A callback of an event emitter may have lost the async context of its step.
    const opener = this.#durable?.findStep();
    const writer: StreamWriter = { write: (value) => this.#write(stream, value, this.#durable?.findStep() ?? opener) };
    // `reeve/ai` stores the start of a tool call before the tool can take effect.
    return Object.defineProperty(writer, Symbol.for('reeve.stream.drain'), { value: () => this.#drain() });
  }

  publish(value: unknown): void {
    const json = encodeStreamValue(value, 'state', this.#codec);
    if (typeof json !== 'string') throw toError(json);
    const step = this.#durable?.findStep();
    if (this.#isClosed || step?.hasEnded === true) return;
    const replay = step === undefined ? this.#takePosition() : undefined;
    // The worker may skip a replayed state, which therefore must not replace one from a step, or be replaced by it.
    if ((this.#held?.replay === undefined) !== (replay === undefined)) this.#postHeld();
    const isNew = this.#hasRunStep;
    const path = replay && { replay, isNew, isKept: this.#durable?.hasFailure() === false };
    this.#held = { kind: 'publish', json, ...path };
    // After a manual retry the worker may accept a replayed state, and readers must not see the earlier ones pass by.
    const isCatchingUp = replay !== undefined && !isNew && this.#durable?.isBehind() === true;
    if (this.#flushes.length === 0 && !isCatchingUp) void this.#store();
  }

  /** Resolves when everything so far is stored, or with the failure of the attempt. */
  async flush(): Promise<Failure | undefined> {
    const refused = this.#endSources();
    if (refused.length > 0) await this.#failIfUnobserved(refused);
    await this.#store();
    return this.#failure && toStreamFailure(this.#failure);
  }

  onFlushed(failure: StreamFailure | undefined): void {
    if (failure !== undefined) this.#fail(failure);
    this.#flushes.shift()?.resolve();
    if (this.#held !== undefined) void this.#store();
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
    if (this.#isClosed || step?.hasEnded === true) {
      const message = `Stream ${quoteValue(stream)} was written after its step or attempt had ended. Await the code that writes.`;
      return markHandled(Promise.reject(toSilentError({ code: 'stream_closed', message })));
    }
    if (this.#durable !== undefined && step === undefined) {
      const message = `Stream ${quoteValue(stream)} is written outside a step, so every replay would write it again. Move the write into context.step().`;
      this.#fail({ code: 'stream_invalid', message });
    }
    if (this.#failure !== undefined) return markHandled(this.#drain());
    const source: Source = this.#sources.get(step) ?? { encoders: new Map(), length: 0, refusals: 0 };
    const encoder = source.encoders.get(stream) ?? new ChunkEncoder(this.#codec);
    this.#sources.set(step, source);
    source.encoders.set(stream, encoder);
    const chunks = encoder.encode(value);
    if ('code' in chunks) return refuse(source, chunks);
    for (const json of chunks) {
      source.length += json.length;
      if (source.length > STREAM_BYTES_MAX) this.#fail(STREAM_LIMIT);
      this.#post({ kind: 'chunk', stream, step: step?.name, json });
    }
    if (this.#failure !== undefined || this.#unflushedWeight >= WINDOW_WEIGHT) return markHandled(this.#drain());
    // The reply to an early flush reports a refusal before the handler has done much work.
    if (!this.#hasWritten) void this.#store();
    this.#hasWritten = true;
    return ACCEPTED;
  }

  async #drain(): Promise<void> {
    await this.#store();
    if (this.#failure !== undefined) throw toSilentError(this.#failure);
  }

  /** Resolves when everything so far is stored, or has failed. */
  #store(): Promise<void> | undefined {
    this.#postHeld();
    if (this.#unflushedWeight > 0) {
      this.#unflushedWeight = 0;
      this.#flushes.push(deferred());
      this.#send({ kind: 'flush', n: this.#n });
    }
    return this.#flushes.at(-1)?.promise;
  }

  /** Writes the rest of the steps that have ended, or of the attempt. Returns the writes of theirs that were refused. */
  #endSources(): readonly Rejections[] {
    const ended = [...this.#sources].filter(([step]) => this.#isClosed || step?.hasEnded === true);
    for (const [step, { encoders }] of ended) {
      for (const [stream, encoder] of encoders)
        for (const json of encoder.end()) this.#post({ kind: 'chunk', stream, step: step?.name, json });
      this.#sources.delete(step);
    }
    return ended.flatMap(([, { refused }]) => refused ?? []);
  }

  /** An invalid chunk that the handler has not noticed would leave a gap in the stream. */
  async #failIfUnobserved(refused: readonly Rejections[]): Promise<void> {
    // Node.js reports unhandled rejections at the end of the turn.
    await new Promise((resolve) => setImmediate(resolve));
    for (const rejections of refused) {
      const error = rejections.findUnobserved(() => true)?.error as StreamError | undefined;
      if (error !== undefined) this.#fail({ code: 'stream_invalid', message: error.message });
    }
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

function toError({ code, message }: Pick<StreamError, 'code' | 'message'>): StreamError {
  return new StreamError({ code }, message);
}

/** For a rejection that says only that the step or the attempt is over, which is reported elsewhere. */
function toSilentError(failure: Parameters<typeof toError>[0]): StreamError {
  const error = toError(failure);
  claimRejections(error, () => {});
  return error;
}

function refuse(source: Source, failure: StreamFailure): Promise<void> {
  source.refusals += 1;
  if (source.refusals > REFUSALS_MAX) return markHandled(Promise.reject(toSilentError(failure)));
  const error = toError(failure);
  const promise = new CallPromise<void>((_, reject) => reject(error));
  source.refused ??= new Rejections();
  source.refused.add(promise, error);
  return promise;
}

/** A write that is not awaited must not crash the process. */
function markHandled(promise: Promise<void>): Promise<void> {
  promise.catch(() => {});
  return promise;
}
