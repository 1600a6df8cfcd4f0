/** The handler's context, as models and tools use it. */
import { CodedError } from '@reeve/base';
import type { ReceivedSignal, SignalWaitOptions, StepContext, StepOptions } from '@reeve/sdk-core/handlers';

/** The parts of a durable handler's context that the adapter uses. */
export interface AiContext {
  readonly signal: AbortSignal;
  step(name: string, run: (step: StepContext) => unknown, options?: StepOptions): Promise<unknown>;
  stream(name: string): { write(value: unknown): Promise<void> };
  waitForSignal(name: string, options: SignalWaitOptions): Promise<ReceivedSignal | undefined>;
}

/** What a chat shows of a tool, besides its name. */
export interface ToolLabel {
  readonly dynamic?: boolean | undefined;
  readonly title?: string | undefined;
  readonly toolMetadata?: unknown;
}

/** Leaves room for a suffix within the 200 characters of a step's name. */
export const NAME_LENGTH_MAX = 160;

/** The worker sets it on `context.step`. */
const FAIL_AS_CHANGED = Symbol.for('reeve.step.fail-as-changed');

/** Fails the task with `step_changed`, which the handler cannot catch. Inside a step, it leaves no record. */
export function failAsChanged(context: AiContext, problem: string): never {
  const message = `${problem} Restore the earlier code and retry the task, or put the change behind context.changed().`;
  (context.step as { [FAIL_AS_CHANGED]?: (message: string) => never })[FAIL_AS_CHANGED]?.(message);
  throw new CodedError({ code: 'step_changed' }, message);
}

/** Returns a check that throws once the task is cancelled. The AI SDK would otherwise report the interrupted tool to the model. */
export function createCancellationCheck({ signal }: AiContext): () => void {
  return signal.aborted ? () => {} : () => signal.throwIfAborted();
}

export function combineSignals(step: AbortSignal, caller: AbortSignal | undefined): AbortSignal {
  return caller === undefined ? step : AbortSignal.any([step, caller]);
}
