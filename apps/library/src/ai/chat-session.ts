import { sleep } from '@reeve/base/timers';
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
  sendMessage(...request: never[]): Promise<void>;
  regenerate(...request: never[]): Promise<void>;
  setMessages(update: <Message extends UIMessage>(messages: Message[]) => Message[]): void;
  addToolApprovalResponse(response: ApprovalResponse): void | PromiseLike<void>;
}

interface ReadOptions {
  readonly abortSignal: AbortSignal | undefined;
  /** Whether the AI SDK would add the chunks to an earlier answer. */
  readonly isContinuation?: boolean;
}

/** The ways to get a task for an answer. */
interface TurnSource<Message> {
  send(messages: Message[]): Promise<ChatTurn>;
  /** Returns nothing if the application does not retry the task. */
  retry(taskId: string): Promise<ChatTurn | undefined>;
}

/** Connects one chat of the AI SDK to the task of its current answer. */
export class ChatSession {
  readonly #chat: AttachableChat;
  #current: Promise<ChatTurn | undefined> | undefined;
  /** The turn that the next `resume()` continues, because its message is being rebuilt. */
  #rebuilt: ChatTurn | undefined;
  #stops = 0;
  /** Each ends the stream that reads a turn, and leaves the turn open. */
  readonly #detachers = new WeakMap<ChatTurn, () => void>();
  /** The messages before a regeneration or an edit, until its request has a task. The AI SDK removes answers first. */
  #before: UIMessage[] | undefined;
  #recoveries = 0;

  constructor(chat: AttachableChat) {
    this.#chat = chat;
  }

  async start<Message extends UIMessage>(
    messages: Message[],
    source: TurnSource<Message>,
    { abortSignal }: ReadOptions,
  ): Promise<ReadableStream<UIMessageChunk>> {
    const before = this.#before;
    const isContinuation = messages.at(-1)?.role === 'assistant';
    const opening = before === undefined ? source.send(messages) : this.#replace(before, messages, source);
    return this.#read(await this.#adopt(opening, abortSignal), { abortSignal, isContinuation });
  }

  async resume(
    find: () => Promise<ChatTurn | undefined>,
    options: ReadOptions,
  ): Promise<ReadableStream<UIMessageChunk> | null> {
    const opening = this.#rebuilt === undefined ? find() : Promise.resolve(this.#rebuilt);
    this.#rebuilt = undefined;
    const turn = await this.#adopt(opening, options.abortSignal);
    if (turn === undefined) return null;
    // The stream starts at the first chunk, and the AI SDK would keep a message that has an unfinished tool call.
    if (!options.abortSignal?.aborted) this.#changeParts(turn, () => []);
    return this.#read(turn, options);
  }

  readonly regenerate = (...request: never[]): Promise<void> => this.#rewind(() => this.#chat.regenerate(...request));

  /** With a `messageId`, it replaces a question and removes the later messages. */
  readonly sendMessage = (...request: never[]): Promise<void> => {
    const send = () => this.#chat.sendMessage(...request);
    return Reflect.get(Object(request[0]), 'messageId') == null ? send() : this.#rewind(send);
  };

  /** Ignores a double click, whose second request would know nothing of the removed answer. */
  async #rewind(request: () => Promise<void>): Promise<void> {
    if (this.#before !== undefined) return;
    let before: UIMessage[] | undefined;
    this.#chat.setMessages((messages) => {
      before = [...messages];
      return messages;
    });
    this.#before = before;
    await request().finally(() => {
      if (this.#before === before) this.#before = undefined;
    });
  }

  /** Continues the task of a failed answer. Otherwise the tool calls of the removed answers stay in the conversation. */
  async #replace<Message extends UIMessage>(
    before: UIMessage[],
    messages: Message[],
    source: TurnSource<Message>,
  ): Promise<ChatTurn> {
    const removed = before.slice(messages.length);
    const isSameQuestion = JSON.stringify(messages.at(-1)) === JSON.stringify(before[messages.length - 1]);
    try {
      const last = await this.#current;
      const isRetry = last?.hasFailed && isSameQuestion && removed.length === 1 && removed[0]?.id === last.taskId;
      const retried = isRetry ? await source.retry(last.taskId) : undefined;
      if (retried !== undefined) return retried;
      const kept = removed.flatMap(keepToolCalls);
      this.#chat.setMessages((current) => [...current, ...(kept as typeof current)]);
      return await source.send([...messages, ...(kept as Message[])]);
    } catch (error) {
      this.#chat.setMessages((current) => before as typeof current);
      throw error;
    } finally {
      this.#before = undefined;
    }
  }

  /** Makes the turn the current one. If the request yields none, the previous turn stays. */
  async #adopt<Turn extends ChatTurn | undefined>(opening: Promise<Turn>, signal?: AbortSignal): Promise<Turn> {
    const previous = this.#current;
    const opened = opening.catch(() => undefined);
    this.#current = opened.then((turn) => turn ?? previous);
    if ((await opened) === undefined && !signal?.aborted) void this.#recover();
    return opening;
  }

  /** The AI SDK keeps only its latest request, so after a failed one it neither shows nor stops the running answer. */
  async #recover(): Promise<void> {
    const [recovery, stops, current] = [++this.#recoveries, this.#stops, this.#current];
    const turn = await current;
    // The AI SDK first reports the failure.
    await sleep(0);
    if (turn === undefined || turn.end !== undefined || recovery !== this.#recoveries) return;
    if (stops === this.#stops && current === this.#current) await this.#rebuild(turn);
  }

  /** `useChat()` also stops its chat when it unmounts, so an abort alone must not cancel the task. */
  readonly stop = async (): Promise<void> => {
    const current = this.#current;
    this.#stops += 1;
    const [turn] = await Promise.all([current, this.#chat.stop()]);
    if (turn === undefined || turn.end?.kind === 'succeeded') return;
    this.#closeApprovals(turn);
    this.#detachers.get(turn)?.();
    turn.close();
    await turn.task.cancel().catch((error: { code?: string }) => {
      if (error.code !== 'task_finished') throw error;
    });
    turn.end ??= { kind: 'cancelled' };
  };

  readonly addToolApprovalResponse = async (response: ApprovalResponse): Promise<void> => {
    const { id, approved, reason } = response;
    const turn = await this.#current;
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
      if (!isOver) void this.#rebuild(turn);
    };
    const start = (controller: ReadableStreamDefaultController<UIMessageChunk>) =>
      void this.#detachers.set(turn, () => {
        isOver = true;
        controller.error(new DOMException('Another stream reads the answer', 'AbortError'));
      });
    // Without a queue, the AI SDK has applied each chunk before the next `pull`, which may change the message directly.
    return new ReadableStream({ start, pull, cancel: leave }, { highWaterMark: 0 });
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
    this.#detachers.get(turn)?.();
    await this.#chat.stop();
    if (stops !== this.#stops) return turn.close();
    this.#rebuilt = turn.reopen();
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

/** Reduces an answer to the tool calls that have run, or may have. */
function keepToolCalls(message: UIMessage): UIMessage[] {
  const hasRun = (part: Part) =>
    'toolCallId' in part && !part.providerExecuted && ['output-available', 'output-error'].includes(part.state);
  const parts = message.parts.filter(hasRun);
  return parts.length === 0 ? [] : [{ ...message, parts }];
}
