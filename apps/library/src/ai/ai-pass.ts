import { DoNotRetry } from '@reeve/sdk-core/handlers';
import { setReturnCheck } from '@reeve/sdk-core/handlers/return-check';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import { type AiContext, NAME_LENGTH_MAX } from './ai-context.ts';
import type { RequestedCall, ToolResult, WrappedTool } from './tool-call.ts';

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
      throw invalidArgument(
        `${caller} requires the context of a durable handler as its second argument. Declare the handler with durableHandler().`,
      );
    }
    const pass = passes.get(context.step) ?? new AiPass();
    passes.set(context.step, pass);
    setReturnCheck(context, () => pass.#refuseWithheldCalls());
    return pass;
  }

  /**
   * Returns an error if the handler has returned while a tool call never ran. That happens with the `toolApproval`
   * setting of AI SDK 7, which the wrappers cannot see: its approval request ends the loop, and the task would wrongly
   * succeed.
   */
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
