import type { UIMessage, UIMessageChunk } from 'ai';
import type { ChatTurn } from './chat-turn.ts';
import { MessageBuilder } from './message-builder.ts';

type Part = UIMessage['parts'][number];

const INTERRUPTED = 'The tool call was interrupted. It may have taken effect.';

interface ApprovalResponse {
  readonly id: string;
  readonly approved: boolean;
  readonly reason?: string;
}

/** The members of the result of `useChat()` that the transport uses. */
export interface AttachableChat {
  readonly id: string;
  stop(): Promise<void>;
  resumeStream(): Promise<void>;
  setMessages(update: <Message extends UIMessage>(messages: Message[]) => Message[]): void;
  addToolApprovalResponse(response: ApprovalResponse): void | PromiseLike<void>;
}

interface ReadOptions {
  readonly abortSignal: AbortSignal | undefined;
  /** Whether the AI SDK would add the chunks to an earlier answer. */
  readonly isContinuation?: boolean;
}

/** Connects one chat of the AI SDK to the task of its current answer. */
export class ChatSession {
  readonly #chat: AttachableChat;
  #current: Promise<ChatTurn | undefined> | undefined;
  /** The turn that the next `resume()` continues, because its message is being rebuilt. */
  #rebuilt: ChatTurn | undefined;
  #stops = 0;

  constructor(chat: AttachableChat) {
    this.#chat = chat;
  }

  async start(opening: Promise<ChatTurn>, options: ReadOptions): Promise<ReadableStream<UIMessageChunk>> {
    this.#current = opening;
    return this.#read(await opening, options);
  }

  async resume(
    find: () => Promise<ChatTurn | undefined>,
    options: ReadOptions,
  ): Promise<ReadableStream<UIMessageChunk> | null> {
    const opening = this.#rebuilt === undefined ? find() : Promise.resolve(this.#rebuilt);
    const previous = this.#current;
    this.#rebuilt = undefined;
    this.#current = opening.then((turn) => turn ?? previous);
    this.#current.catch(() => {});
    const turn = await opening;
    if (turn === undefined) return null;
    // The stream starts at the first chunk, and the AI SDK would keep a message that has an unfinished tool call.
    if (!options.abortSignal?.aborted) this.#changeParts(turn, () => []);
    return this.#read(turn, options);
  }

  /** `useChat()` also stops its chat when it unmounts, so an abort alone must not cancel the task. */
  readonly stop = async (): Promise<void> => {
    const current = this.#current;
    this.#stops += 1;
    const [turn] = await Promise.all([current?.catch(() => undefined), this.#chat.stop()]);
    if (turn === undefined || turn.end?.kind === 'succeeded') return;
    this.#closeApprovals(turn);
    await turn.task.cancel().catch((error: { code?: string }) => {
      if (error.code !== 'task_finished') throw error;
    });
  };

  readonly addToolApprovalResponse = async (response: ApprovalResponse): Promise<void> => {
    const { id, approved, reason } = response;
    const turn = await this.#current?.catch(() => undefined);
    // The provider's own approvals are answered by the next turn.
    if (!turn?.hasApproval(id)) return this.#chat.addToolApprovalResponse(response);
    const wait = turn.waits.shown.find(({ name }) => name === id);
    if (wait === undefined) return;
    const send = () => turn.task.sendSignal(approved ? 'approve' : 'reject', { reason }, { wait });
    if (await turn.waits.answer(wait, send)) await this.#chat.addToolApprovalResponse(response);
  };

  #read(turn: ChatTurn, { abortSignal, isContinuation = false }: ReadOptions): ReadableStream<UIMessageChunk> {
    const builder = new MessageBuilder(turn);
    let hasStarted = false;
    let isOver = false;
    const leave = () => {
      if (!isOver) turn.close();
      isOver = true;
    };
    if (abortSignal?.aborted) leave();
    abortSignal?.addEventListener('abort', leave, { once: true });
    const pull = async (controller: ReadableStreamDefaultController<UIMessageChunk>) => {
      while (!isOver && !isContinuation && !builder.isVoid) {
        const next = hasStarted ? builder.takeNext() : ({ type: 'start', messageId: turn.taskId } as const);
        hasStarted = true;
        if (next?.type === 'approval-decision') {
          const { approvalId: id, type: _, ...decision } = next;
          await this.#chat.addToolApprovalResponse({ id, ...decision });
        } else if (next !== undefined) return controller.enqueue(next);
        else if (turn.end === undefined) await turn.changed;
        else return this.#finish(turn, controller);
      }
      if (isOver) return;
      // The turn outlives this stream.
      isOver = true;
      void this.#rebuild(turn);
    };
    // Without a queue, the AI SDK has applied each chunk before the next `pull`, which may change the message directly.
    return new ReadableStream({ pull, cancel: leave }, { highWaterMark: 0 });
  }

  #finish(turn: ChatTurn, controller: ReadableStreamDefaultController<UIMessageChunk>): void {
    this.#closeApprovals(turn);
    if (turn.end?.kind === 'failed') return controller.error(turn.end.error);
    controller.enqueue({ type: turn.end?.kind === 'cancelled' ? 'abort' : 'finish' });
    controller.close();
  }

  /** No chunk removes parts from a message in AI SDK 6, but a resumed stream replaces the message. It needs no request. */
  async #rebuild(turn: ChatTurn): Promise<void> {
    const stops = this.#stops;
    await this.#chat.stop();
    if (stops !== this.#stops) return turn.close();
    this.#rebuilt = turn;
    await this.#chat.resumeStream();
  }

  /** No outcome will follow. The page would keep their buttons, and a provider refuses a tool call without a result. */
  #closeApprovals(turn: ChatTurn): void {
    const close = (part: Part): Part => {
      if (!('approval' in part) || (part.state !== 'approval-requested' && part.state !== 'approval-responded'))
        return part;
      const { approval } = part;
      if (!turn.hasApproval(approval.id)) return part;
      return approval.approved === true
        ? { ...part, state: 'output-error', errorText: INTERRUPTED, approval: { ...approval, approved: true } }
        : { ...part, state: 'output-denied', approval: { ...approval, approved: false } };
    };
    this.#changeParts(turn, (parts) => parts.map(close));
  }

  #changeParts(turn: ChatTurn, change: (parts: Part[]) => Part[]): void {
    this.#chat.setMessages((messages) =>
      messages.map((message) => (message.id === turn.taskId ? { ...message, parts: change(message.parts) } : message)),
    );
  }
}
