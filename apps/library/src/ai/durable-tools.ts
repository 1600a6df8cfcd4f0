import { CodedError } from '@reeve/base';
import { type SignalWaitOptions, type StepContext, StepFailedError, type StepOptions } from '@reeve/sdk/handlers';
import { ReeveError } from '@reeve/sdk/http';
import { type AiContext, AiPass, combineSignals, createCancellationCheck, type ToolLabel } from './ai-pass.ts';
import { type ChatChunk, writeChunk } from './chat-chunks.ts';

/** The options of one tool in `durableTools()`: those of a step, without retries by default. */
export interface DurableToolOptions extends StepOptions {
  /** How long a tool with `needsApproval` waits before the call is denied. Default: no limit. */
  readonly approvalTimeout?: SignalWaitOptions['timeout'];
  /** With `false`, only the model gets the tool's output, and the chat gets `null`. Default: true. */
  readonly showOutput?: boolean | undefined;
}

/** The second argument of a tool's functions. */
interface CallOptions {
  readonly toolCallId: string;
  readonly abortSignal?: AbortSignal | undefined;
}

interface Tool {
  readonly type?: string;
  readonly title?: string;
  readonly needsApproval?: boolean | ((input: unknown, call: CallOptions) => unknown);
  onInputAvailable?(call: CallOptions): unknown;
  execute?(input: unknown, call: CallOptions): unknown;
}

/** One tool, and what its calls share. */
interface ToolSetup {
  readonly toolName: string;
  readonly tool: Tool;
  readonly label: ToolLabel;
  readonly options: DurableToolOptions;
  readonly context: AiContext;
  readonly pass: AiPass;
  readonly checkCancellation: () => void;
}

/** Leaves room for a suffix within the 200 characters of a step's name. */
const NAME_LENGTH_MAX = 160;
const REASON_LENGTH_MAX = 2_000;

const steps = new WeakMap<object, StepContext>();

/** AI SDK 7 shows the model an error's name, which a minifier would shorten. */
class ToolDeniedError extends CodedError {
  override readonly name = 'ToolDeniedError';
}

/**
 * Wraps tools of the AI SDK, so that each call is a step. A tool with `needsApproval` first waits for the signal `approve` or
 * `reject`, without occupying a worker.
 *
 * @example
 * const tools = durableTools({ search, refund }, context, { refund: { approvalTimeout: '1h' } });
 */
export function durableTools<Tools extends Readonly<Record<string, object>>>(
  tools: Tools,
  context: AiContext,
  options: { readonly [Name in keyof NoInfer<Tools>]?: DurableToolOptions } = {},
): Tools {
  const pass = AiPass.open(context, 'durableTools()');
  const unknown = Object.keys(options).find((name) => !Object.hasOwn(tools, name));
  if (unknown !== undefined) {
    const message = `durableTools() has options for "${unknown.slice(0, 200)}", which is not a tool. List options by tool, as in { search: { retries: 2 } }.`;
    throw new ReeveError({ code: 'invalid_argument' }, message);
  }
  const checkCancellation = createCancellationCheck(context);
  const wrapped = Object.entries(tools as Readonly<Record<string, Tool>>).map(([toolName, tool]) => {
    const label = { ...(tool.type === 'dynamic' && { dynamic: true }), ...(tool.title && { title: tool.title }) };
    pass.labels.set(toolName, label);
    if (tool.execute === undefined) return [toolName, tool];
    const setup = { toolName, tool, label, options: options[toolName] ?? {}, context, pass, checkCancellation };
    return [toolName, { ...tool, ...createCallbacks(setup) }];
  });
  return Object.fromEntries(wrapped);
}

/** The AI SDK calls these in this order. It skips `needsApproval` if its `toolApproval` setting decides. */
function createCallbacks(setup: ToolSetup): Tool {
  const { tool, toolName, pass } = setup;
  return {
    onInputAvailable: (call) => {
      pass.withheldCalls.set(call.toolCallId, toolName);
      return tool.onInputAvailable?.(call);
    },
    needsApproval: (_, { toolCallId }) => {
      pass.withheldCalls.delete(toolCallId);
      return false;
    },
    execute: (input, call) => {
      pass.withheldCalls.delete(call.toolCallId);
      return new ToolCall(setup, input, call).run();
    },
  };
}

/**
 * Returns the step of a tool call, with its `idempotencyKey`. Pass the second argument of the tool's `execute`.
 *
 * @example
 * execute: ({ order }, call) => payments.refund(order, getToolStep(call).idempotencyKey)
 */
export function getToolStep(call: { readonly toolCallId: string }): StepContext {
  const step = steps.get(call);
  if (step !== undefined) return step;
  const message =
    "getToolStep() requires the second argument of a tool's execute(). Wrap the tool with durableTools().";
  throw new ReeveError({ code: 'invalid_argument' }, message);
}

class ToolCall {
  readonly #setup: ToolSetup;
  readonly #input: unknown;
  readonly #call: CallOptions;
  readonly #name: string;
  /** Undefined if the chat does not show the call. */
  readonly #stream: string | undefined;

  constructor(setup: ToolSetup, input: unknown, call: CallOptions) {
    const { pass, toolName } = setup;
    // Some providers number the calls of each response from zero.
    const name = `tool ${toolName} ${call.toolCallId}`.slice(0, NAME_LENGTH_MAX);
    const count = pass.count(name);
    this.#setup = setup;
    this.#input = input;
    this.#call = call;
    this.#name = count === 1 ? name : `${name} (${count})`;
    this.#stream = pass.openCalls.get(call.toolCallId);
    pass.openCalls.delete(call.toolCallId);
  }

  async run(): Promise<unknown> {
    const { context, tool, checkCancellation } = this.#setup;
    const { approvalTimeout: _, showOutput: __, retries = 0, ...options } = this.#setup.options;
    try {
      checkCancellation();
      if (tool.needsApproval) await this.#awaitApproval();
      checkCancellation();
      return await context.step(this.#name, (step) => this.#execute(step), { ...options, retries });
    } catch (error) {
      if (!(error instanceof StepFailedError)) throw error;
      const { toolCallId } = this.#call;
      await this.#report('error', [{ type: 'tool-output-error', toolCallId, errorText: error.cause.message }]);
      // The model reads this error.
      throw error.cause;
    }
  }

  async #execute(step: StepContext): Promise<unknown> {
    const { tool, options } = this.#setup;
    const call = { ...this.#call, abortSignal: combineSignals(step.signal, this.#call.abortSignal) };
    const chunk = { type: 'tool-output-available', toolCallId: call.toolCallId } as const;
    const isShown = options.showOutput !== false;
    steps.set(call, step);
    let output = await tool.execute?.(this.#input, call);
    if (isAsyncIterable(output)) {
      const outputs = output;
      output = undefined;
      for await (output of outputs) if (isShown) await this.#write({ ...chunk, output, preliminary: true });
    }
    await this.#write({ ...chunk, output: isShown ? (output ?? null) : null });
    return output;
  }

  /** @throws CodedError if the call is denied */
  async #awaitApproval(): Promise<void> {
    const { context, options } = this.#setup;
    const approvalId = await context.step(`${this.#name} request`, (step) => this.#requestApproval(step));
    if (typeof approvalId !== 'string') return;
    const signal = await context.waitForSignal(approvalId, {
      signals: ['approve', 'reject'],
      timeout: options.approvalTimeout,
      // The AI SDK may race the call against a signal of its own.
      keepOpen: true,
    });
    const approved = signal?.name === 'approve';
    const given = signal === undefined ? 'Nobody answered in time.' : Reflect.get(Object(signal.payload), 'reason');
    const reason = typeof given === 'string' ? given.slice(0, REASON_LENGTH_MAX) : '';
    const decision = { type: 'approval-decision', approvalId, approved, ...(reason && { reason }) } as const;
    const denial = { type: 'tool-output-denied', toolCallId: this.#call.toolCallId } as const;
    await this.#report('decision', approved ? [decision] : [decision, denial]);
    if (!approved)
      throw new ToolDeniedError({ code: 'tool_denied' }, `The tool call was not approved. ${reason}`.trim());
  }

  /** Returns the name of the wait. After a fresh retry it is another, because the same call id may stand for another action. */
  async #requestApproval({ idempotencyKey }: StepContext): Promise<string | undefined> {
    const { tool, toolName, label } = this.#setup;
    const { toolCallId } = this.#call;
    if (typeof tool.needsApproval === 'function' && !(await tool.needsApproval(this.#input, this.#call)))
      return undefined;
    const approvalId = `approve ${toolName.slice(0, NAME_LENGTH_MAX)} ${idempotencyKey.slice(0, 16)}`;
    // The user approves the input that will run, which the schema or a repair may have changed.
    await this.#write({
      type: 'tool-input-available',
      toolCallId,
      toolName,
      input: this.#input,
      ...label,
    } as ChatChunk);
    await this.#write({ type: 'approval-wait', approvalId, toolCallId });
    return approvalId;
  }

  /** Writes chunks in a step of their own. The step exists even without a stream, so that `stream` can change. */
  #report(subject: string, chunks: readonly ChatChunk[]): Promise<unknown> {
    return this.#setup.context.step(`${this.#name} ${subject}`, async () => {
      for (const chunk of chunks) await this.#write(chunk);
    });
  }

  #write(chunk: ChatChunk): Promise<void> {
    return writeChunk(this.#setup.context, this.#stream, chunk);
  }
}

function isAsyncIterable(value: unknown): value is AsyncIterable<unknown> {
  return Symbol.asyncIterator in Object(value);
}
