import { codeOf } from '@reeve/base';
import { setTimeout, sleep } from '@reeve/base/timers';
import { ReeveError } from '@reeve/sdk-core/http';
import type { UIMessage, UIMessageChunk } from 'ai';
import { combineSignals } from './ai-context.ts';
import { buildParts, ChatAnswer } from './chat-answer.ts';
import type { ChatTurn } from './chat-turn.ts';
import { hasUnseenQuestion, type LatestTurn, rebaseMessages } from './latest-turn.ts';
import { MessageBuilder } from './message-builder.ts';
import type { OpenRequest } from './open-requests.ts';
import { Resumption } from './resumption.ts';
import { closeToolCalls, keepPageOutcomes, keepToolCalls, type Part } from './tool-outcomes.ts';

/** How long a new turn waits for the end of the previous answer. */
const SETTLE_TIMEOUT_MS = 30_000;

interface ApprovalResponse {
  readonly id: string;
  readonly approved: boolean;
  readonly reason?: string;
}

/** The members of the result of `useChat()` that the transport uses. */
export interface AttachableChat {
  readonly id: string;
  readonly error: Error | undefined;
  clearError(): void;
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
  send(messages: Message[], expectLatest: string): Promise<ChatTurn>;
  /** Returns nothing if the application does not retry the task. */
  retry(taskId: string): Promise<ChatTurn | undefined>;
  find(signal: AbortSignal): Promise<LatestTurn | undefined>;
}

/**
 * Connects one chat of the AI SDK to the task of its current answer. The page's copy of the chat is never trusted, because
 * another tab or an operator may have changed it. Before each turn, the chat's latest task is looked up and read to its end.
 */
export class ChatSession {
  readonly #chat: AttachableChat;
  #current: ChatAnswer | undefined;
  /** Resolves when all requests so far have their task, or have failed. */
  #opened: Promise<unknown> = Promise.resolve();
  /** The answer that the next `resume()` continues, because its message is being rebuilt. */
  #rebuilt: ChatAnswer | undefined;
  /**
   * The latest run that the page's messages include. Sent as `expectLatest`, so that a submit that has missed a turn is
   * refused.
   */
  #latestRun = 'none';
  #resumption: Resumption | undefined;
  /** The ids of the messages with which the page began to resume, until it has loaded the latest task. */
  #cached: ReadonlySet<string> | undefined;
  /** Replaced by each `stop()`. The AI SDK's own signal also fires at an unmount, which must not drop a question. */
  #untilStop = new AbortController();
  /** The requests for a new turn that have no task yet. */
  #starting = 0;
  /**
   * Pending while a stopped request of the AI SDK ends. A new request waits for it, or its status and error would be
   * overwritten.
   */
  #stopping: Promise<void> | undefined;
  /** The messages before a regeneration or an edit, until its request has a task. The AI SDK removes answers first. */
  #before: UIMessage[] | undefined;

  /** Why the latest request has failed. The AI SDK forgets its own error when the running answer is shown again. */
  error: Error | undefined;

  constructor(chat: AttachableChat) {
    this.#chat = chat;
  }

  readonly clearError = (): void => {
    this.error = undefined;
    this.#chat.clearError();
    // Renders the chat again.
    this.#chat.setMessages((messages) => [...messages]);
  };

  /** Shows the question of an earlier page of this chat, and its error. Resolves when it has a task, or has failed. */
  async adopt({ question, failure }: OpenRequest): Promise<void> {
    if (question?.role === 'user')
      this.#update((messages) => (messages.some(({ id }) => id === question.id) ? messages : [...messages, question]));
    this.error = (await failure) ?? this.error;
    // Renders the error.
    this.#update((messages) => [...messages]);
  }

  async start<Message extends UIMessage>(
    messages: Message[],
    source: TurnSource<Message>,
    { abortSignal }: ReadOptions,
  ): Promise<ReadableStream<UIMessageChunk>> {
    const last = messages.at(-1);
    const seen = this.#before;
    const isRewind = seen !== undefined;
    const open = async (previous: Promise<unknown>) => {
      this.#starting += 1;
      this.error = undefined;
      try {
        await withinDeadline((signal) => this.#settlePrevious(previous, source, signal), this.#untilStop.signal);
        const settled = (this.#before ?? this.#getMessages()) as Message[];
        const count = settled.findLastIndex(({ id }) => id === last?.id) + 1;
        const wouldDropTurns = isRewind
          ? hasUnseenQuestion(settled, seen)
          : settled.slice(count).some(({ role }) => role === 'assistant');
        if (wouldDropTurns) throw outdated('The chat had changed before this page had loaded it. Try again.');
        if (!isRewind) return await this.#send(settled.slice(0, count), source);
        return await this.#replace([...settled.slice(0, count - 1), ...messages.slice(-1)], source);
      } catch (error) {
        if (!abortSignal?.aborted) this.error = error as Error;
        const before = this.#before;
        if (isRewind && before !== undefined) this.#chat.setMessages((current) => before as typeof current);
        throw error;
      } finally {
        this.#starting -= 1;
        if (isRewind) this.#before = undefined;
      }
    };
    const answer = await this.#open(open, abortSignal);
    return this.#read(answer, { abortSignal, isContinuation: last?.role === 'assistant' });
  }

  async resume(
    find: (signal: AbortSignal) => Promise<LatestTurn | undefined>,
    options: ReadOptions,
  ): Promise<ReadableStream<UIMessageChunk> | null> {
    const rebuilt = this.#rebuilt;
    this.#rebuilt = undefined;
    const resumption = new Resumption(options.abortSignal);
    this.#resumption = resumption;
    const load = async () => {
      if (rebuilt !== undefined) return rebuilt;
      const cached = this.#cached ?? new Set(this.#getMessages().map(({ id }) => id));
      this.#cached = cached;
      return this.#load(await find(resumption.signal), cached);
    };
    const answer = await resumption.until(this.#open(load, options.abortSignal));
    if (answer === undefined) return null;
    // Clear the answer first: the stream restarts at its first chunk, and the AI SDK would append it to a message that
    // has an unfinished tool call.
    const clear = <Message extends UIMessage>(message: Message) =>
      message.id === answer.turn.taskId ? { ...message, parts: [] } : message;
    if (!options.abortSignal?.aborted) this.#chat.setMessages((messages) => messages.map(clear));
    return this.#read(answer, options);
  }

  /** Replaces the page's messages, which may come from a cache, with those of the latest task. */
  #load(latest: LatestTurn | undefined, cached: ReadonlySet<string>): ChatAnswer | undefined {
    this.#cached = undefined;
    if (latest === undefined) return undefined;
    this.#update((page) => rebaseMessages(page, latest, cached));
    this.#current = new ChatAnswer(latest.turn, latest.messages.at(-1)?.id);
    return this.#current;
  }

  readonly regenerate = async (...request: never[]): Promise<void> => {
    while (this.#stopResuming()) await this.#stopping;
    return this.#rewind(() => this.#chat.regenerate(...request));
  };

  /** With a `messageId`, it replaces a question and removes the later messages. */
  readonly sendMessage = async (...request: never[]): Promise<void> => {
    while (this.#stopResuming()) await this.#stopping;
    const send = () => this.#chat.sendMessage(...request);
    return Reflect.get(Object(request[0]), 'messageId') == null ? send() : this.#rewind(send);
  };

  /**
   * Stops a pending resume request. Returns whether the caller has to await `#stopping` before it sends a new request.
   */
  #stopResuming(): boolean {
    if (this.#resumption === undefined) return this.#stopping !== undefined;
    this.#resumption.supersede();
    this.#resumption = undefined;
    const stopping = Promise.all([this.#stopping, this.#chat.stop()]).then(() => {
      if (this.#stopping === stopping) this.#stopping = undefined;
    });
    this.#stopping = stopping;
    return true;
  }

  /**
   * Runs a regeneration or an edit, and remembers the messages that it removes. Ignores a second call meanwhile, as
   * from a double click, because that call would no longer see the removed answer.
   */
  async #rewind(request: () => Promise<void>): Promise<void> {
    if (this.#before !== undefined) return;
    const opened = this.#opened;
    this.#before = this.#getMessages();
    await request().finally(() => {
      // If the AI SDK refused the request before it reached `start()`, nothing else will reset `#before`.
      if (this.#opened !== opened) return;
      this.#before = undefined;
      void this.#recover();
    });
  }

  async #settlePrevious(
    previous: Promise<unknown>,
    source: Pick<TurnSource<never>, 'find'>,
    signal: AbortSignal,
  ): Promise<void> {
    await previous;
    signal.throwIfAborted();
    const latest = await source.find(signal);
    latest?.turn.close();
    signal.throwIfAborted();
    this.#latestRun = latest?.turn.taskId ?? 'none';
    if (this.#cached !== undefined) this.#load(latest, this.#cached);
    else if (latest !== undefined) this.#follow(latest.turn);
    const answer = this.#current;
    if (answer === undefined || answer.isSettled) return;
    let isEnding = answer.isStopped;
    // If the cancellation fails, do not wait for the task's end. That is an error only if the task turns out to be
    // running.
    if (isEnding) await answer.cancel().catch(() => (isEnding = false));
    const turn = await answer.read(({ isLive }) => isLive && !isEnding, signal);
    if (turn.end === undefined) {
      const message = 'The previous answer is still running. Wait for its end, or stop it.';
      throw new ReeveError({ code: 'task_duplicate' }, message);
    }
    if (latest !== undefined) this.#latestRun = turn.runId;
    if (answer.keepIfUnchanged(turn)) return;
    await this.#settle(answer, turn);
    if (!turn.hasFinished && turn.end.kind === 'failed') throw turn.end.error;
  }

  /** Makes the chat's latest task the current answer. If that had ended, it may have been retried since. */
  #follow(latest: ChatTurn): void {
    const lastAnswer = (this.#before ?? this.#getMessages()).findLast(({ role }) => role === 'assistant');
    if (latest.taskId !== (this.#current?.turn.taskId ?? lastAnswer?.id))
      throw outdated('The chat has an answer that this page does not show. Reload the page.');
    this.#current ??= new ChatAnswer(latest, undefined);
    const answer = this.#current;
    if (answer.isSettled || answer.turn.hasFinished) answer.reopen(latest);
    // Nothing reads it any more, possibly because its token was refused. The next read uses the new token.
    else if (answer.isStopped || answer.turn.end !== undefined) answer.turn = latest;
  }

  /** Rebuilds the answer's message from the task's stream. If the stream has been deleted, keeps the page's copy. */
  async #settle(answer: ChatAnswer, turn: ChatTurn): Promise<void> {
    if (answer.isSettled || !(turn.hasFinished || turn.isGone)) return;
    answer.detach();
    answer.turn.close();
    answer.turn = turn;
    const built = turn.isGone ? undefined : await buildParts(turn);
    this.#complete(answer, (parts) => closeToolCalls(built ? keepPageOutcomes(built, parts) : parts, turn));
  }

  #complete(answer: ChatAnswer, change: (parts: Part[]) => Part[]): void {
    if (answer.isSettled) return;
    answer.isSettled = true;
    this.#update((messages) => answer.change(messages, change));
  }

  /** Changes the whole conversation, which the page does not show during a regeneration or an edit. */
  #update(change: (messages: UIMessage[]) => UIMessage[]): void {
    if (this.#before !== undefined) this.#before = change(this.#before);
    else this.#chat.setMessages((messages) => change(messages) as typeof messages);
  }

  /**
   * Sends a regenerated or edited question. If the removed answer had failed and the question is unchanged, retries its
   * task instead. Otherwise the tool calls of the removed answers stay in the conversation, because they may have had
   * effects.
   */
  async #replace<Message extends UIMessage>(messages: Message[], source: TurnSource<Message>): Promise<ChatAnswer> {
    const before = this.#before ?? [];
    const removed = before.slice(messages.length);
    const isSameQuestion = JSON.stringify(messages.at(-1)) === JSON.stringify(before[messages.length - 1]);
    const last = this.#current?.turn;
    this.#chat.setMessages((current) => messages as UIMessage[] as typeof current);
    if (last?.hasFailed && isSameQuestion && removed.length === 1 && removed[0]?.id === last.taskId) {
      const retried = await this.#request(() => source.retry(last.taskId), messages.at(-1)?.id);
      if (retried !== undefined) return retried;
    }
    const kept = removed.flatMap(keepToolCalls);
    this.#chat.setMessages((current) => [...current, ...(kept as typeof current)]);
    return this.#send([...messages, ...(kept as Message[])], source);
  }

  #send<Message extends UIMessage>(messages: Message[], source: TurnSource<Message>): Promise<ChatAnswer> {
    return this.#request(() => source.send(messages, this.#latestRun), messages.at(-1)?.id) as Promise<ChatAnswer>;
  }

  /** Makes the requested task the current answer. If there is none, the previous answer stays. */
  async #request(
    request: () => Promise<ChatTurn | undefined>,
    after: string | undefined,
  ): Promise<ChatAnswer | undefined> {
    const turn = await request();
    if (turn === undefined) return undefined;
    this.#current = new ChatAnswer(turn, after);
    return this.#current;
  }

  async #open<Answer extends ChatAnswer | undefined>(
    open: (previous: Promise<unknown>) => Promise<Answer>,
    signal: AbortSignal | undefined,
  ): Promise<Answer> {
    const previous = this.#opened;
    const opening = open(previous);
    this.#opened = Promise.allSettled([previous, opening]).then(() => {});
    // If no new answer was opened, show the previous one again. Not after a timeout: its task is unreachable, and
    // resuming it would only clear the error.
    const isOrphaned = await opening.then(
      (answer) => answer === undefined,
      (error) => codeOf(error) !== 'deadline_exceeded',
    );
    if (isOrphaned && !signal?.aborted) void this.#recover();
    return opening;
  }

  /**
   * Reconnects the page to the running answer after a failed request. The AI SDK tracks only its latest request, so it
   * would neither show nor stop that answer.
   */
  async #recover(): Promise<void> {
    const [{ signal }, opened] = [this.#untilStop, this.#opened];
    await opened;
    // Let the AI SDK report the failure first.
    await sleep(0);
    const answer = this.#current;
    if (answer === undefined || answer.isSettled || answer.isStopped) return;
    if (signal.aborted || opened !== this.#opened) return;
    // A failure can be ignored here: the next turn reads the answer again, and reports the error.
    await (answer.turn.end === undefined ? this.#rebuild(answer) : this.#settle(answer, answer.turn).catch(() => {}));
  }

  /**
   * Stops the answer and cancels its task. An abort signal alone never cancels, because `useChat()` also aborts on
   * unmount.
   */
  readonly stop = async (): Promise<void> => {
    this.#untilStop.abort();
    this.#untilStop = new AbortController();
    const stopping = Promise.all([this.#opened, this.#chat.stop()]).then(() => {
      if (this.#stopping === stopping) this.#stopping = undefined;
      if (this.#current !== undefined) this.#stopReading(this.#current);
    });
    this.#stopping = stopping;
    await stopping;
    const answer = this.#current;
    if (answer?.isStopped && !answer.turn.hasFinished) await answer.cancel();
  };

  /** Freezes the answer's text. Its final content appears once the task has ended. */
  #stopReading(answer: ChatAnswer): void {
    if (answer.isSettled || answer.isStopped) return;
    answer.isStopped = true;
    answer.detach();
    answer.turn.close();
    const settling = answer.read(() => answer.isSettled).then((turn) => this.#settle(answer, turn));
    // A failure can be ignored here: the next turn tries again, and reports the error.
    settling.catch(() => {});
  }

  readonly addToolApprovalResponse = async (response: ApprovalResponse): Promise<void> => {
    const { id, approved, reason } = response;
    await this.#opened;
    const turn = this.#current?.turn;
    // An approval that the model provider has requested has no wait in the task. The AI SDK sends its answer with the
    // next turn.
    if (!turn?.hasApproval(id)) return this.#chat.addToolApprovalResponse(response);
    const wait = turn.waits.shown.find(({ name }) => name === id);
    if (wait === undefined || this.#current?.isStopped) return;
    const send = () => turn.task.sendSignal(approved ? 'approve' : 'reject', { reason }, { wait });
    if (await turn.waits.answer(wait, send)) await this.#chat.addToolApprovalResponse(response);
  };

  #read(answer: ChatAnswer, { abortSignal, isContinuation = false }: ReadOptions): ReadableStream<UIMessageChunk> {
    const { turn } = answer;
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
      while (!isOver) {
        // Pause while a new question is being sent, because a chunk, error or rebuild of this answer would disturb that
        // request.
        if (this.#starting > 0) {
          await this.#opened;
          continue;
        }
        if (isContinuation || builder.isVoid) break;
        const next = hasStarted ? builder.takeNext() : ({ type: 'start', messageId: turn.taskId } as const);
        hasStarted = true;
        if (next?.type === 'approval-decision') {
          const { approvalId: id, type: _, ...decision } = next;
          await this.#chat.addToolApprovalResponse({ id, ...decision });
        } else if (next !== undefined) return controller.enqueue(next);
        else if (turn.end === undefined) await turn.changed;
        else return this.#finish(answer, controller);
      }
      if (!isOver) void this.#rebuild(answer);
    };
    const start = (controller: ReadableStreamDefaultController<UIMessageChunk>) => {
      answer.detach = () => {
        isOver = true;
        controller.error(new DOMException('Another stream reads the answer', 'AbortError'));
      };
    };
    // Without a queue, the AI SDK has applied each chunk before the next `pull`, which may change the message directly.
    return new ReadableStream({ start, pull, cancel: leave }, { highWaterMark: 0 });
  }

  #finish(answer: ChatAnswer, controller: ReadableStreamDefaultController<UIMessageChunk>): void {
    const { turn } = answer;
    if (turn.hasFinished || turn.isGone) this.#complete(answer, (parts) => closeToolCalls(parts, turn));
    // Forget the error of a question that was refused while this answer ran, so that the page shows this newer failure.
    if (turn.isLive && turn.end?.kind === 'failed') this.error = undefined;
    if (turn.end?.kind === 'failed') return controller.error(turn.end.error);
    controller.enqueue({ type: turn.end?.kind === 'cancelled' ? 'abort' : 'finish' });
    controller.close();
  }

  /**
   * Rebuilds the message from the start of the stream, for example after a retry has voided chunks. AI SDK 6 has no
   * chunk that removes parts, but a resumed stream replaces the message. This does not call the application's `resume`.
   */
  async #rebuild(answer: ChatAnswer): Promise<void> {
    const { signal } = this.#untilStop;
    answer.detach();
    await this.#chat.stop();
    if (signal.aborted) return answer.turn.close();
    answer.turn = answer.turn.reopen();
    this.#rebuilt = answer;
    await this.#chat.resumeStream();
  }

  #getMessages(): UIMessage[] {
    let current: UIMessage[] = [];
    this.#chat.setMessages((messages) => {
      current = [...messages];
      return messages;
    });
    return current;
  }
}

function outdated(message: string): ReeveError {
  const facts = { code: 'key_taken', reason: 'superseded', advice: 'Load chats with `resume: true`.' } as const;
  return new ReeveError(facts, message);
}

/** Rejects at the deadline or at an abort, even if `settle` is in a call of the application that takes no signal. */
async function withinDeadline(settle: (signal: AbortSignal) => Promise<void>, abort?: AbortSignal): Promise<void> {
  const deadline = new AbortController();
  const message = `The previous answer has not ended within ${SETTLE_TIMEOUT_MS / 1000} seconds, or cannot be reached, so nothing was sent. Try again.`;
  const timer = setTimeout(
    () => deadline.abort(new ReeveError({ code: 'deadline_exceeded' }, message)),
    SETTLE_TIMEOUT_MS,
  );
  const signal = combineSignals(deadline.signal, abort);
  try {
    signal.throwIfAborted();
    await new Promise<void>((resolve, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason), { once: true });
      settle(signal).then(resolve, reject);
    });
  } finally {
    clearTimeout(timer);
  }
}
