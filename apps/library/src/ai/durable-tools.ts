import type { StepContext } from '@reeve/sdk-core/handlers';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import { type AiContext, createCancellationCheck } from './ai-context.ts';
import { AiPass } from './ai-pass.ts';
import {
  type CallOptions,
  type DurableToolOptions,
  type RequestedCall,
  type Tool,
  ToolCall,
  toolSteps,
  type WrappedTool,
} from './tool-call.ts';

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
    throw invalidArgument(
      `durableTools() has options for "${unknown.slice(0, 200)}", which is not a tool. List options by tool, as in { search: { retries: 2 } }.`,
    );
  }
  const checkCancellation = createCancellationCheck(context);
  const wrapped = Object.entries(tools as Readonly<Record<string, Tool>>).map(([toolName, tool]) => {
    const label = {
      ...(tool.type === 'dynamic' && { dynamic: true }),
      ...(tool.title && { title: tool.title }),
      ...(tool.metadata !== undefined && { toolMetadata: tool.metadata }),
    };
    const wrapper = { toolName, tool, label, options: options[toolName] ?? {} };
    pass.tools.set(toolName, wrapper);
    if (tool.execute === undefined) return [toolName, tool];
    const execute = (input: unknown, call: CallOptions) => {
      const requested = claimCall(pass, toolName, call.toolCallId);
      return new ToolCall({ context, requested, wrapper, checkCancellation }).run({ input, call });
    };
    return [toolName, { ...tool, ...createCallbacks(wrapper, pass, execute) }];
  });
  return Object.fromEntries(wrapped);
}

/** The AI SDK calls these in this order. It skips `needsApproval` if its `toolApproval` setting decides. */
function createCallbacks({ tool, toolName }: WrappedTool, pass: AiPass, execute: Required<Tool>['execute']): Tool {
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
      return execute(input, call);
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
  const step = toolSteps.get(call);
  if (step !== undefined) return step;
  throw invalidArgument(
    "getToolStep() requires the second argument of a tool's execute(). Wrap the tool with durableTools().",
  );
}

/**
 * Finds the model's request for a tool call. Falls back to the id alone, because the AI SDK's tool call repair may have
 * changed the name. There is no request if the model is not wrapped.
 */
function claimCall(pass: AiPass, toolName: string, toolCallId: string): RequestedCall {
  const open = pass.openCalls.filter((call) => call.toolCallId === toolCallId && !call.isClaimed);
  const requested = open.find((call) => call.toolName === toolName) ?? open[0];
  if (requested === undefined) return { step: pass.nameCall(toolName, toolCallId), toolName, toolCallId };
  requested.isClaimed = true;
  return requested;
}
