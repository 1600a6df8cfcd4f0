/** Gives the tool calls of an answer their final states, once its task has ended. */
import type { UIMessage } from 'ai';
import type { ChatTurn } from './chat-turn.ts';

export type Part = UIMessage['parts'][number];
type ToolPart = Extract<Part, { toolCallId: string }>;

const INTERRUPTED = 'The tool call was interrupted. It may have taken effect.';
const NOT_STARTED = 'The tool call did not run, because the answer ended first.';

interface Approval {
  readonly id: string;
  readonly approved: boolean;
  readonly reason?: string;
}

/** What a stream says about a tool call, besides its outcome. */
interface Progress {
  approvalId?: string;
  hasStarted?: boolean;
}

/**
 * Gives each open tool call of an ended answer a final state. Otherwise the page would keep its approval buttons, and
 * the model would never learn of a call that may have run.
 */
export function closeToolCalls(parts: readonly Part[], turn: ChatTurn): Part[] {
  const { calls, approvals } = readProgress(turn);
  return parts.flatMap((part): Part[] => {
    if (!isToolCall(part)) return [part];
    if (hasOutcome(part)) {
      const approval = approvals.get(part.approval?.id);
      return [approval === undefined ? part : ({ ...part, approval } as Part)];
    }
    if (part.state === 'input-streaming') return [];
    const { approvalId, hasStarted = turn.isGone } = calls.get(part.toolCallId) ?? {};
    const approval = approvals.get(approvalId);
    // Leave the open calls of a successful task alone: they are client-side tools, which the page answers.
    if (approval === undefined && turn.end?.kind === 'succeeded') return [part];
    const { output: _, preliminary: __, approval: ___, ...call } = part as ToolPart & { preliminary?: boolean };
    if (approval?.approved === false && !hasStarted) return [{ ...call, state: 'output-denied', approval } as Part];
    const errorText = hasStarted ? INTERRUPTED : NOT_STARTED;
    return [{ ...call, state: 'output-error', errorText, ...(approval?.approved && { approval }) } as Part];
  });
}

/** The stream lacks the outcomes that the page has added with `addToolOutput()`. */
export function keepPageOutcomes(built: readonly Part[], shown: readonly Part[]): Part[] {
  const calls = shown.filter(isToolCall);
  return built.map((part) => {
    if (!isToolCall(part)) return part;
    const call = calls.shift();
    return call?.toolCallId === part.toolCallId && hasPageOutcome(call) && !hasOutcome(part) ? call : part;
  });
}

/** Reduces an answer to the tool calls that have an output or an error. */
export function keepToolCalls(message: UIMessage): UIMessage[] {
  const parts = message.parts.filter((part) => isToolCall(part) && hasOutcome(part) && part.state !== 'output-denied');
  return parts.length === 0 ? [] : [{ ...message, parts }];
}

function readProgress({ entries }: ChatTurn) {
  const calls = new Map<string, Progress>();
  const approvals = new Map<string | undefined, Approval>();
  for (const { chunk } of entries) {
    // Some providers use an id again, and only its latest call can be open.
    if (chunk.type === 'tool-input-available') calls.set(chunk.toolCallId, {});
    else if (chunk.type === 'tool-start')
      calls.set(chunk.toolCallId, { ...calls.get(chunk.toolCallId), hasStarted: true });
    else if (chunk.type === 'approval-wait') {
      calls.set(chunk.toolCallId, { approvalId: chunk.approvalId });
      approvals.set(chunk.approvalId, { id: chunk.approvalId, approved: false });
    } else if (chunk.type === 'approval-decision') {
      const { approvalId: id, type: _, ...decision } = chunk;
      approvals.set(id, { id, ...decision });
    }
  }
  return { calls, approvals };
}

function isToolCall(part: Part): part is ToolPart {
  return 'toolCallId' in part && !part.providerExecuted;
}

/**
 * Whether the page has supplied the outcome. Ignores those that `closeToolCalls()` made up, which a retry of the task
 * outdates.
 */
function hasPageOutcome(part: ToolPart): boolean {
  return (
    hasOutcome(part) && part.state !== 'output-denied' && ![INTERRUPTED, NOT_STARTED].includes(part.errorText ?? '')
  );
}

function hasOutcome(part: ToolPart): boolean {
  return part.state === 'output-available' ? !part.preliminary : part.state.startsWith('output-');
}
