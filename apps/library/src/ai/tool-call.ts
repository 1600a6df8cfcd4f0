import { CodedError } from '@reeve/base';
import { type SignalWaitOptions, type StepContext, StepFailedError, type StepOptions } from '@reeve/sdk-core/handlers';
import { type AiContext, combineSignals, failAsChanged, NAME_LENGTH_MAX, type ToolLabel } from './ai-context.ts';
import { type ChatChunk, storeToolStart, writeChunk } from './chat-chunks.ts';
import { toJson } from './model-parts.ts';

/** The options of one tool in `durableTools()`: those of a step, without retries by default. */
export interface DurableToolOptions extends StepOptions {
  /** How long a tool with `needsApproval` waits before the call is denied. Default: no limit. */
  readonly approvalTimeout?: SignalWaitOptions['timeout'];
  /** With `false`, only the model gets the tool's output, and the chat gets `null`. Default: true. */
  readonly showOutput?: boolean | undefined;
  /** With `true`, the chat gets the message of the tool's error, as the model does. Default: false. */
  readonly showError?: boolean | undefined;
}

/** The second argument of a tool's functions. */
export interface CallOptions {
  readonly toolCallId: string;
  readonly abortSignal?: AbortSignal | undefined;
}

export interface Tool {
  readonly type?: string;
  readonly title?: string;
  readonly metadata?: unknown;
  readonly needsApproval?: boolean | ((input: unknown, call: CallOptions) => unknown);
  onInputAvailable?(call: CallOptions): unknown;
  execute?(input: unknown, call: CallOptions): unknown;
  toModelOutput?(result: { toolCallId: string; input: unknown; output: unknown }): ToolResult | PromiseLike<ToolResult>;
}

/** A tool that `durableTools()` has received in this pass. */
export interface WrappedTool {
  readonly toolName: string;
  readonly tool: Tool;
  readonly label: ToolLabel;
  readonly options: DurableToolOptions;
}

/** A tool call in a model's response. */
export interface RequestedCall {
  readonly step: string;
  readonly toolName: string;
  readonly toolCallId: string;
  /** The `name` of the model. */
  readonly model?: string;
  /** Undefined if the chat does not show the call. */
  readonly stream?: string | undefined;
  /** Whether the AI SDK has passed it to a wrapped tool. */
  isClaimed?: boolean;
}

/** The outcome of a tool call in a prompt. */
export interface ToolResult {
  readonly type: string;
  readonly value?: unknown;
}

/** The record of a call's first step, which determines its other steps. */
interface Plan {
  /** Present if no wrapped tool got the call: the input was invalid, or the tool was unknown or not wrapped. */
  readonly result?: ToolResult;
  readonly approval?: Approval;
  /** Whether the tool had a `toModelOutput`, which may withhold parts of the output. */
  readonly isConverted?: boolean;
}

interface Approval {
  /** The name of the wait. */
  readonly id: string;
  /** The input that the chat has shown, as JSON. */
  readonly json: string;
  /** Whether JSON restores the input, which it does not for a `Date`. */
  readonly isExact: boolean;
}

/** The arguments with which the AI SDK calls a tool. */
interface Invocation {
  readonly input: unknown;
  readonly call: CallOptions;
}

type Outcome = { readonly output: unknown } | { readonly error: Error };

interface ToolCallOptions {
  readonly context: AiContext;
  readonly requested: RequestedCall;
  /** Undefined if this code has no wrapped tool for the call. */
  readonly wrapper: WrappedTool | undefined;
  readonly checkCancellation: () => void;
}

const REASON_LENGTH_MAX = 2_000;
/** The AI SDK's own replacement for a message. */
const HIDDEN_ERROR = 'An error occurred.';

/** The step of each running call, by the second argument of its tool's `execute`. */
export const toolSteps = new WeakMap<object, StepContext>();

/** AI SDK 7 shows the model an error's name, which a minifier would shorten. */
class ToolDeniedError extends CodedError {
  override readonly name = 'ToolDeniedError';
}

/**
 * The steps of one tool call. The tool's definition is consulted only inside steps, so a replay follows the records
 * even if a deployment has changed or removed the tool. Do not call a step in a branch that ends with `throw`: the
 * engine would classify it as a clean-up.
 */
export class ToolCall {
  readonly #options: ToolCallOptions;

  constructor(options: ToolCallOptions) {
    this.#options = options;
  }

  /** Handles a call that the AI SDK has passed to the tool. The model reads the error. */
  async run(invocation: Invocation): Promise<unknown> {
    const plan = await this.#openPlan((step) => this.#createPlan(invocation, step));
    const outcome = plan.result === undefined ? await this.#follow(plan, invocation) : toOutcome(plan.result);
    if ('error' in outcome) throw outcome.error;
    return outcome.output;
  }

  /** Handles a call that the AI SDK has answered itself. Returns the result that the model is to receive. */
  async settle(answer: ToolResult, input: unknown): Promise<ToolResult> {
    const { requested, wrapper } = this.#options;
    const plan = await this.#openPlan(async () => {
      await this.#write(this.#toChunk(answer));
      return { result: toJson(answer) };
    });
    if (plan.result !== undefined) return plan.result;
    const outcome = await this.#follow(plan, undefined);
    if ('error' in outcome) return { type: 'error-text', value: outcome.error.message };
    const { output } = outcome;
    if (wrapper?.tool.toModelOutput !== undefined)
      return wrapper.tool.toModelOutput({ toolCallId: requested.toolCallId, input, output });
    if (plan.isConverted) this.#failAsChanged('its output requires the toModelOutput of that tool');
    return typeof output === 'string' ? { type: 'text', value: output } : { type: 'json', value: output ?? null };
  }

  async #openPlan(create: (step: StepContext) => Promise<Plan>): Promise<Plan> {
    const { context, requested, checkCancellation } = this.#options;
    checkCancellation();
    try {
      return (await context.step(`${requested.step} request`, create)) as Plan;
    } catch (error) {
      return { result: { type: 'error-text', value: (await this.#reportFailure(error)).message } };
    }
  }

  async #createPlan({ input, call }: Invocation, { idempotencyKey }: StepContext): Promise<Plan> {
    const { tool, toolName, label } = this.#options.wrapper as WrappedTool;
    const { toolCallId } = call;
    const plan = tool.toModelOutput === undefined ? {} : { isConverted: true };
    const { needsApproval } = tool;
    if (!(typeof needsApproval === 'function' ? await needsApproval.call(tool, input, call) : needsApproval))
      return plan;
    // The idempotency key gives the wait a new name after a fresh retry, in which the same call id may stand for
    // another action.
    const id = `approve ${toolName.slice(0, NAME_LENGTH_MAX)} ${idempotencyKey.slice(0, 16)}`;
    // The user approves the input that will run, which the schema or a repair may have changed.
    await this.#write({ type: 'tool-input-available', toolCallId, toolName, input, ...label } as ChatChunk);
    await this.#write({ type: 'approval-wait', approvalId: id, toolCallId });
    return { ...plan, approval: { id, json: JSON.stringify(input ?? null), isExact: isPlainJson(input) } };
  }

  async #follow({ approval }: Plan, invocation: Invocation | undefined): Promise<Outcome> {
    const { context, requested, wrapper, checkCancellation } = this.#options;
    const { approvalTimeout: _, showOutput: __, showError: ___, retries = 0, ...options } = wrapper?.options ?? {};
    checkCancellation();
    const denial = approval && (await this.#awaitApproval(approval.id));
    if (denial !== undefined) return { error: denial };
    checkCancellation();
    const execute = async (step: StepContext) => {
      // Write `tool-start` before anything else: starting this try has voided the chunks of earlier tries, including
      // theirs.
      await storeToolStart(context, requested.stream, requested.toolCallId);
      step.signal.throwIfAborted();
      return this.#execute(this.#toApproved(invocation, approval), step);
    };
    try {
      return { output: await context.step(requested.step, execute, { ...options, retries }) };
    } catch (error) {
      return { error: await this.#reportFailure(error) };
    }
  }

  /** Reports a failed step to the chat. Its step follows the failure, so a manual retry keeps what the model has seen. */
  async #reportFailure(error: unknown): Promise<Error> {
    if (!(error instanceof StepFailedError)) throw error;
    await this.#report('error', [this.#toChunk({ type: 'error-text', value: error.cause.message })]);
    return error.cause;
  }

  /**
   * Returns the invocation with the approved input. If changed code no longer accepts the call, this fails the task and
   * does not tell the model that the call was invalid, because an earlier try may already have had its effect.
   */
  #toApproved(invocation: Invocation | undefined, approval: Approval | undefined): Invocation {
    if (invocation === undefined) return this.#failAsChanged('no wrapped tool accepts that call any more');
    if (approval === undefined || approval.json === JSON.stringify(invocation.input ?? null)) return invocation;
    if (!approval.isExact) this.#failAsChanged('the schema no longer produces the approved input');
    return { ...invocation, input: JSON.parse(approval.json) };
  }

  async #execute({ input, call: given }: Invocation, step: StepContext): Promise<unknown> {
    const { tool, options } = this.#options.wrapper as WrappedTool;
    const call = { ...given, abortSignal: combineSignals(step.signal, given.abortSignal) };
    const chunk = { type: 'tool-output-available', toolCallId: call.toolCallId } as const;
    const isShown = options.showOutput !== false;
    toolSteps.set(call, step);
    let output = await tool.execute?.(input, call);
    if (isAsyncIterable(output)) {
      const outputs = output;
      output = undefined;
      for await (output of outputs) if (isShown) await this.#write({ ...chunk, output, preliminary: true });
    }
    await this.#write({ ...chunk, output: isShown ? (output ?? null) : null });
    return output;
  }

  /** Returns an error if the call is denied. */
  async #awaitApproval(approvalId: string): Promise<Error | undefined> {
    const { context, requested, wrapper } = this.#options;
    const signal = await context.waitForSignal(approvalId, {
      signals: ['approve', 'reject'],
      timeout: wrapper?.options.approvalTimeout,
      // Other tools of the same turn continue meanwhile.
      keepOpen: true,
    });
    const approved = signal?.name === 'approve';
    const given = signal === undefined ? 'Nobody answered in time.' : Reflect.get(Object(signal.payload), 'reason');
    const reason = typeof given === 'string' ? given.slice(0, REASON_LENGTH_MAX) : '';
    const decision = { type: 'approval-decision', approvalId, approved, ...(reason && { reason }) } as const;
    const denial = { type: 'tool-output-denied', toolCallId: requested.toolCallId } as const;
    await this.#report('decision', approved ? [decision] : [decision, denial]);
    if (approved) return undefined;
    return new ToolDeniedError({ code: 'tool_denied' }, `The tool call was not approved. ${reason}`.trim());
  }

  #toChunk({ type, value }: ToolResult): ChatChunk {
    const { requested, wrapper } = this.#options;
    const { toolCallId } = requested;
    if (type === 'execution-denied') return { type: 'tool-output-denied', toolCallId };
    if (!type.startsWith('error')) return { type: 'tool-output-available', toolCallId, output: value ?? null };
    const errorText = wrapper?.options.showError === true ? toText(value) : HIDDEN_ERROR;
    return { type: 'tool-output-error', toolCallId, errorText };
  }

  #failAsChanged(problem: string): never {
    const { context, requested } = this.#options;
    return failAsChanged(context, `The task has begun "${requested.step}", and ${problem}.`);
  }

  /**
   * Writes chunks in a step of their own. The step runs even without a stream, so that a deployment can change `stream`
   * without changing the steps.
   */
  #report(subject: string, chunks: readonly ChatChunk[]): Promise<unknown> {
    const { context, requested } = this.#options;
    return context.step(`${requested.step} ${subject}`, async () => {
      for (const chunk of chunks) await this.#write(chunk);
    });
  }

  #write(chunk: ChatChunk): Promise<void> {
    return writeChunk(this.#options.context, this.#options.requested.stream, chunk);
  }
}

function toOutcome({ type, value }: ToolResult): Outcome {
  return type.startsWith('error')
    ? { error: new CodedError({ code: 'tool_refused' }, toText(value)) }
    : { output: value };
}

function toText(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}

function isPlainJson(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return typeof value !== 'function';
  // Compare the depth of the prototype chain and not `Object.prototype` itself, because the value may come from another
  // realm.
  const isPlain =
    Array.isArray(value) || Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) === null;
  return isPlain && Object.values(value).every(isPlainJson);
}

function isAsyncIterable(value: unknown): value is AsyncIterable<unknown> {
  return Symbol.asyncIterator in Object(value);
}
