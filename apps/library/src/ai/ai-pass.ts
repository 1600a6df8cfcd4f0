import { CodedError } from '@reeve/base';
import {
  DoNotRetry,
  type ReceivedSignal,
  type SignalWaitOptions,
  type StepContext,
  type StepOptions,
} from '@reeve/sdk/handlers';
import { ReeveError } from '@reeve/sdk/http';
import { setReturnCheck } from '@reeve/sdk/return-check';
import type { RequestedCall, ToolResult, WrappedTool } from './tool-call.ts';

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
}

/** Leaves room for a suffix within the 200 characters of a step's name. */
export const NAME_LENGTH_MAX = 160;

/** The worker sets it on `context.step`. */
const FAIL_AS_CHANGED = Symbol.for('reeve.step.fail-as-changed');

/** Each pass through a handler has a `step` function of its own. */
const passes = new WeakMap<object, AiPass>();

/** What the models and tools of one pass through a handler share. A replay rebuilds it from the recorded steps. */
export class AiPass {
  /** By tool name. */
  readonly tools = new Map<string, WrappedTool>();
  /** The tool calls whose results no model call has received yet. Those of the latest response come first. */
  readonly openCalls: RequestedCall[] = [];
  /** The recorded results of the calls that the AI SDK has answered itself, by that answer, oldest first. */
  readonly recordedResults = new Map<string, ToolResult[]>();
  /** The tool of each call that the AI SDK has announced, but has neither run nor left to its `needsApproval`, by its id. */
  readonly withheldCalls = new Map<string, string>();
  readonly #counts = new Map<string, number>();

  /** @throws ReeveError `invalid_argument` */
  static open(context: AiContext, caller: string): AiPass {
    if (typeof context?.step !== 'function' || typeof context.stream !== 'function') {
      const message = `${caller} requires the context of a durable handler as its second argument. Declare the handler with durableHandler().`;
      throw new ReeveError({ code: 'invalid_argument' }, message);
    }
    const pass = passes.get(context.step) ?? new AiPass();
    passes.set(context.step, pass);
    setReturnCheck(context, () => pass.#refuseWithheldCalls());
    return pass;
  }

  /** AI SDK 7 shows its `toolApproval` setting to no model or tool. Its request ends the loop, which would look like a success. */
  #refuseWithheldCalls(): Error | undefined {
    const [toolName] = this.withheldCalls.values();
    if (toolName === undefined) return undefined;
    return new DoNotRetry(
      `The handler has returned, but the AI SDK has not run its call of the tool "${toolName.slice(0, 200)}". durableTools() does not support the \`toolApproval\` setting. Set \`needsApproval\` on the tool instead.`,
    );
  }

  /** Returns 1 for the first call with this name, then 2, and so on. */
  count(name: string): number {
    const count = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, count);
    return count;
  }

  /** Returns the name of a tool call's step. Some providers number the calls of each response from zero. */
  nameCall(toolName: string, toolCallId: string): string {
    const name = `tool ${toolName} ${toolCallId}`.slice(0, NAME_LENGTH_MAX);
    const count = this.count(name);
    return count === 1 ? name : `${name} (${count})`;
  }
}

/** Fails the task with `step_changed`, which the handler cannot catch. Inside a step, it leaves no record. */
export function failAsChanged(context: AiContext, problem: string): never {
  const message = `${problem} Restore the earlier code and retry the task, or put the change behind context.changed().`;
  (context.step as { [FAIL_AS_CHANGED]?: (message: string) => never })[FAIL_AS_CHANGED]?.(message);
  throw new CodedError({ code: 'step_changed' }, message);
}

/**
 * Returns a check that throws once the task is cancelled. The AI SDK reports an interrupted tool to the model and continues,
 * and Reeve would run those calls as a clean-up. A model or tool that is wrapped during the clean-up does run.
 */
export function createCancellationCheck({ signal }: AiContext): () => void {
  return signal.aborted ? () => {} : () => signal.throwIfAborted();
}

export function combineSignals(step: AbortSignal, caller: AbortSignal | undefined): AbortSignal {
  return caller === undefined ? step : AbortSignal.any([step, caller]);
}
