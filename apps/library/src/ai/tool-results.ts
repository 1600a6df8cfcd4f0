/** Puts the recorded outcomes of tool calls into a prompt, where the AI SDK has put its own answers. */
import type { AiContext } from './ai-context.ts';
import type { AiPass } from './ai-pass.ts';
import type { ModelCall, ModelPart } from './model-parts.ts';
import { type RequestedCall, ToolCall, type ToolResult } from './tool-call.ts';

type Prompt = ModelCall['prompt'];

/** A tool result in a prompt. */
interface Answer {
  readonly part: ModelPart;
  readonly input: unknown;
  /** Whether no message of the model follows it. */
  readonly isLatest: boolean;
}

/** An open call, and its result in a prompt. */
export interface AnsweredCall extends Answer {
  readonly requested: RequestedCall;
}

interface Settling {
  readonly context: AiContext;
  readonly pass: AiPass;
  readonly checkCancellation: () => void;
}

/** Removes the calls that the prompt answers from the open ones. Parallel branches may use the same ids. */
export function takeAnsweredCalls({ openCalls }: AiPass, prompt: Prompt, model: string): readonly AnsweredCall[] {
  return listAnswers(prompt).flatMap((answer) => {
    const open = answer.isLatest ? openCalls.filter(({ toolCallId }) => toolCallId === answer.part.toolCallId) : [];
    const requested = open.find((call) => call.model === model) ?? open[0];
    if (requested === undefined) return [];
    openCalls.splice(openCalls.indexOf(requested), 1);
    return { ...answer, requested };
  });
}

/** Records the outcome of each call that no wrapped tool has received, or replays the steps that earlier code has made for it. */
export async function settleCalls(calls: readonly AnsweredCall[], { pass, ...shared }: Settling): Promise<void> {
  const settle = async (call: AnsweredCall) => {
    const { requested, part, input } = call;
    const toolCall = new ToolCall({ ...shared, requested, wrapper: pass.tools.get(requested.toolName) });
    return [toKey(call), await toolCall.settle(part.output as ToolResult, input)] as const;
  };
  for (const [key, result] of await Promise.all(calls.filter(({ requested }) => !requested.isClaimed).map(settle)))
    pass.recordedResults.set(key, [...(pass.recordedResults.get(key) ?? []), result]);
}

/** Equal answers are matched from the end, because an application may drop old messages. */
export function restoreResults({ recordedResults }: AiPass, prompt: Prompt): Prompt {
  if (recordedResults.size === 0) return prompt;
  const remaining = new Map([...recordedResults].map(([key, results]) => [key, [...results]]));
  const restored = new Map<ModelPart, ModelPart>();
  for (const answer of listAnswers(prompt).toReversed()) {
    const output = remaining.get(toKey(answer))?.pop();
    if (output !== undefined) restored.set(answer.part, { ...answer.part, output });
  }
  return prompt.map((message) =>
    message.role === 'tool'
      ? { ...message, content: (message.content as ModelPart[]).map((part) => restored.get(part) ?? part) }
      : message,
  );
}

function listAnswers(prompt: Prompt): readonly Answer[] {
  const lastResponse = prompt.findLastIndex(({ role }) => role === 'assistant');
  const inputs = new Map<unknown, unknown>();
  return prompt.flatMap(({ role, content }, at) => {
    const parts: readonly ModelPart[] = Array.isArray(content) ? content : [];
    for (const part of parts) if (part.type === 'tool-call') inputs.set(part.toolCallId, part.input);
    const results = role === 'tool' ? parts.filter(({ type }) => type === 'tool-result') : [];
    return results.map((part) => ({ part, input: inputs.get(part.toolCallId), isLatest: at > lastResponse }));
  });
}

function toKey({ part, input }: Answer): string {
  return JSON.stringify([part.toolCallId, part.toolName, input, part.output]);
}
