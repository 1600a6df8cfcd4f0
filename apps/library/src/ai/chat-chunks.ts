/** The values in a chat's stream: the AI SDK's UI message chunks, and four additions that the transport resolves. */
import type { UIMessageChunk } from 'ai';
import type { AiContext } from './ai-context.ts';

export const CHAT_STREAM = 'chat';

/** A chunk has at most 64 KiB, and one UTF-16 code unit takes up to six bytes as JSON. */
const PIECE_LENGTH_MAX = 10_000;

/** A tool call waits for a signal. The `approvalId` is the name of that wait. */
export interface ApprovalWait {
  readonly type: 'approval-wait';
  readonly approvalId: string;
  readonly toolCallId: string;
}

export interface ApprovalDecision {
  readonly type: 'approval-decision';
  readonly approvalId: string;
  readonly approved: boolean;
  readonly reason?: string;
}

/** From here on, the tool call may take effect. */
interface ToolStart {
  readonly type: 'tool-start';
  readonly toolCallId: string;
}

/** A part of the JSON text of a large chunk. */
export interface Piece {
  readonly type: 'piece';
  readonly json: string;
  readonly isLast: boolean;
}

export type ChatChunk = UIMessageChunk | ApprovalWait | ApprovalDecision | ToolStart;

/** The worker sets it on a stream's writer. It resolves when all chunks so far are stored. */
const DRAIN = Symbol.for('reeve.stream.drain');

/** Writes `tool-start` and waits until it is stored. After a crash, the chat then knows that the tool may have run. */
export async function storeToolStart(
  context: AiContext,
  stream: string | undefined,
  toolCallId: string,
): Promise<void> {
  if (stream === undefined) return;
  await writeChunk(context, stream, { type: 'tool-start', toolCallId });
  await (context.stream(stream) as { [DRAIN]?: () => Promise<void> })[DRAIN]?.();
}

/** Call it inside a step. Writes nothing without a stream. */
export async function writeChunk(context: AiContext, stream: string | undefined, chunk: ChatChunk): Promise<void> {
  if (stream === undefined) return;
  const writer = context.stream(stream);
  // The AI SDK's chunks are plain JSON, also if a tool's output is not.
  const json = JSON.stringify(chunk, (_, field) => (typeof field === 'bigint' ? String(field) : field));
  if (json.length <= PIECE_LENGTH_MAX) return writer.write(JSON.parse(json));
  for (let start = 0; start < json.length; start += PIECE_LENGTH_MAX) {
    const end = start + PIECE_LENGTH_MAX;
    await writer.write({ type: 'piece', json: json.slice(start, end), isLast: end >= json.length } satisfies Piece);
  }
}
