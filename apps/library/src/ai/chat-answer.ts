import { codeOf } from '@reeve/base';
import type { UIMessage, UIMessageChunk } from 'ai';
import type { ChatTurn } from './chat-turn.ts';
import { MessageBuilder } from './message-builder.ts';
import type { Part } from './tool-outcomes.ts';

/** One answer of a chat. It outlives the connections that read its task. */
export class ChatAnswer {
  turn: ChatTurn;
  isStopped = false;
  /** Whether the chat's message has all that the task will write. Only then may another turn build on it. */
  isSettled = false;
  /** Ends the stream through which the AI SDK reads the answer, and leaves the turn open. */
  detach: () => void = () => {};
  /** The id of the message that the answer follows. */
  readonly #after: string | undefined;
  #cancellation: Promise<void> | undefined;
  /** The turn from which the message was last settled. Set by `reopen`, so that an unchanged turn can be recognized. */
  #settledFrom: ChatTurn | undefined;

  constructor(turn: ChatTurn, after: string | undefined) {
    this.turn = turn;
    this.#after = after;
  }

  /** Marks the answer as unsettled again, because its task may have been retried since it ended. */
  reopen(turn: ChatTurn): void {
    if (this.isSettled) this.#settledFrom = this.turn;
    this.turn = turn;
    this.isSettled = false;
    this.isStopped = false;
    this.#cancellation = undefined;
  }

  /**
   * Settles a reopened answer without rebuilding its message if the task has nothing new, and returns whether it did. A
   * rebuild could lose the tool outputs and approvals that the page has added.
   */
  keepIfUnchanged(turn: ChatTurn): boolean {
    const earlier = this.#settledFrom;
    if (earlier === undefined || !(turn.isGone || (turn.hasFinished && turn.endId === earlier.endId))) return false;
    this.turn = earlier;
    this.isSettled = true;
    return true;
  }

  /** Cancels the task. Repeated calls share one request, unless that has failed. */
  cancel(): Promise<void> {
    this.#cancellation ??= this.turn.task.cancel().catch((error) => {
      if (codeOf(error) === 'task_finished') return;
      this.#cancellation = undefined;
      throw error;
    });
    return this.#cancellation;
  }

  /** Reads the task on a new connection, because an open one may be behind. Returns the turn once it has an end, or `isEnough`. */
  async read(isEnough: (turn: ChatTurn) => boolean, signal?: AbortSignal): Promise<ChatTurn> {
    const turn = this.turn.hasFinished ? this.turn : this.turn.copy();
    const close = () => turn.close();
    signal?.addEventListener('abort', close, { once: true });
    try {
      while (turn.end === undefined && !isEnough(turn)) {
        signal?.throwIfAborted();
        await turn.changed;
      }
      return turn;
    } finally {
      close();
    }
  }

  /** Changes the parts of the answer's message. A chat that was stopped early has yet to get that message. */
  change(messages: readonly UIMessage[], change: (parts: Part[]) => Part[]): UIMessage[] {
    const id = this.turn.taskId;
    if (messages.some((message) => message.id === id))
      return messages.map((message) => (message.id === id ? { ...message, parts: change(message.parts) } : message));
    const at = messages.findIndex((message) => message.id === this.#after) + 1;
    const isRemoved = this.#settledFrom !== undefined || (at === 0 && this.#after !== undefined);
    return isRemoved ? [...messages] : messages.toSpliced(at, 0, { id, role: 'assistant', parts: change([]) });
  }
}

/** Builds the parts of an answer from the whole stream of its finished task. */
export async function buildParts(turn: ChatTurn): Promise<Part[]> {
  // Imported lazily, so that `reeve/ai` loads without the optional peer dependency `ai`.
  const { readUIMessageStream } = await import('ai');
  const builder = new MessageBuilder(turn);
  // The AI SDK copies the message for each chunk, so those that change no final part are left out.
  const skipped = ['approval-decision', 'tool-input-delta', 'error'];
  const start = (controller: ReadableStreamDefaultController<UIMessageChunk>) => {
    for (let next = builder.takeNext(); next !== undefined; next = builder.takeNext())
      if (!skipped.includes(next.type)) controller.enqueue(next as UIMessageChunk);
    controller.close();
  };
  const reader = readUIMessageStream({ stream: new ReadableStream({ start }), terminateOnError: true }).getReader();
  let parts: Part[] = [];
  for (let next = await reader.read(); !next.done; next = await reader.read()) parts = next.value.parts;
  return parts;
}
