import { codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { ReeveError } from '@reeve/sdk';
import { DoNotRetry, RetryAfter, type StepContext, StepFailedError } from '@reeve/sdk-core/handlers';
import type { Recorder } from '../recorder.ts';
import { LIMITS } from '../settings.ts';
import { SimulationError } from '../simulation-error.ts';
import type { Abort, Execution, Pass, SeenError } from './observations.ts';
import { HANG_MS, type Instruction } from './program.ts';
import { startChunks } from './streams.ts';

export interface ExecutionRequest {
  readonly pass: Pass;
  readonly name: string;
  readonly instruction: Instruction;
  readonly signal: AbortSignal;
  readonly step?: StepContext;
  readonly undoes?: Execution['undoes'];
  readonly context: Parameters<typeof startChunks>[0];
  /** Repeats the last failure, without counting as another execution. */
  readonly mustFail?: boolean;
}

/** The functions of steps and plain handlers. They act like an outside service, whose state survives every crash. */
export class UserCode {
  readonly #recorder: Recorder;
  /** The number of executions so far, by task and instruction. */
  readonly #counts = new Map<string, number>();
  #lastValue = 0;

  constructor(recorder: Recorder) {
    this.#recorder = recorder;
  }

  async execute({
    pass,
    name,
    instruction,
    signal,
    step,
    undoes,
    context,
    mustFail,
  }: ExecutionRequest): Promise<number> {
    const recorder = this.#recorder;
    const { deferMs = 1, backsOff, holds, deaf, permanent, retryInMs, uneven } = instruction.args;
    const isFirstPart = pass.shard === undefined ? pass.process === 'w1' : pass.shard === 0;
    const { ms = 0, defers = 0, hangs = 0, failures = 0 } = uneven && !isFirstPart ? {} : instruction.args;
    const count = (this.#counts.get(`${pass.taskId} ${name}`) ?? 0) + (mustFail ? 0 : 1);
    this.#counts.set(`${pass.taskId} ${name}`, count);
    this.#lastValue += 1;
    const value = this.#lastValue;
    const given = step && { step: { idempotencyKey: step.idempotencyKey, attempt: step.attempt } };
    const execution: Execution = { name, instruction, value, start: recorder.now(), undoes, ...given };
    pass.executions.push(execution);
    recorder.trace(pass.process, `execution ${value} of ${name} started ${pass.taskId}`);
    const stopWatching = watchAbort(signal, recorder, (abort) => Object.assign(execution, { abort }));
    const end = (outcome: NonNullable<Execution['outcome']>) => {
      stopWatching();
      endChunks?.();
      Object.assign(execution, { end: recorder.now(), outcome });
      recorder.trace(pass.process, `execution ${value} of ${name} ${outcome} ${pass.taskId}`);
    };
    const durationMs = count > defers && count <= defers + hangs ? HANG_MS : ms;
    const endChunks = instruction.args.chunks ? startChunks(context, execution, durationMs) : undefined;
    try {
      if (durationMs > 0) await sleep(durationMs, deaf ? {} : { signal });
    } catch (error) {
      end('aborted');
      // Like a streaming client, which returns its partial output.
      if (value % 2 === 0) return value;
      throw error;
    }
    if (count <= defers) {
      end('deferred');
      throw new RetryAfter(backsOff ? undefined : deferMs, holds ? { key: LIMITS.keyFamily } : {});
    }
    if (count <= defers + hangs || count > defers + hangs + failures) {
      end('succeeded');
      return value;
    }
    end('failed');
    const message = `execution ${value}`;
    if (retryInMs) throw new RetryAfter(retryInMs, { useRetry: true, message });
    throw permanent
      ? new DoNotRetry(message)
      : Object.assign(new SimulationError('handler_failed', message), { code: value });
  }
}

/** Returns a function that ends the watch. */
export function watchAbort(signal: AbortSignal, recorder: Recorder, onAbort: (abort: Abort) => void): () => void {
  const listener = () => onAbort({ ...recorder.now(), isTimeout: signal.reason?.name === 'TimeoutError' });
  if (signal.aborted) listener();
  else signal.addEventListener('abort', listener);
  return () => signal.removeEventListener('abort', listener);
}

export function toSeenError(error: unknown): SeenError {
  if (error instanceof RetryAfter && !error.useRetry) return { code: 'deferred' };
  if (error instanceof DOMException) return { code: 'aborted' };
  if (error instanceof StepFailedError) return { code: 'step_failed', cause: identify(error.cause) };
  if (error instanceof ReeveError && error.facts.status !== undefined)
    return { code: error.code, cause: error.facts.taskId };
  const cause = identify(error);
  return typeof cause === 'number' ? { code: 'own', cause } : { code: codeOf(error) ?? String(error) };
}

/** The value of the execution that threw the error, or else its code. */
function identify(error: unknown): unknown {
  const { name, code, message } = error as { name?: string; code?: unknown; message?: string };
  return name === 'DoNotRetry' || name === 'RetryAfter' ? Number(message?.split(' ')[1]) : code;
}
