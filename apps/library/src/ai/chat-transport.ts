import { type Backoff, backoffMs } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { openTask, readTokenTaskId } from '@reeve/sdk-core/http';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import type { ChatRequestOptions, ChatTransport, UIMessage, UIMessageChunk } from 'ai';
import { CHAT_STREAM } from './chat-chunks.ts';
import { type AttachableChat, ChatSession } from './chat-session.ts';
import { ChatTurn } from './chat-turn.ts';
import type { LatestTurn } from './latest-turn.ts';
import { OpenRequests } from './open-requests.ts';

/** A request for the next answer of a chat. It includes the options of `sendMessage()`, such as `body`. */
export interface ChatRequest<Message extends UIMessage = UIMessage> extends ChatRequestOptions {
  readonly chatId: string;
  readonly messages: Message[];
  readonly trigger: 'submit-message' | 'regenerate-message';
  readonly messageId: string | undefined;
  /** Names the latest run that `messages` include. As `unique.expectLatest`, it refuses a question that has missed a turn. */
  readonly expectLatest: string;
}

/** A request for a new token, or for a retry. */
export interface ChatLookup {
  readonly chatId: string;
  /** The task whose token has expired, or which has failed. Absent after a page load, which needs the chat's latest task. */
  readonly taskId?: string;
}

/** The latest answer of a chat. */
export interface ResumedChat<Message extends UIMessage = UIMessage> {
  readonly token: string;
  /** The conversation that the answer follows, as `send` has received it. It replaces the page's copy, which may be outdated. */
  readonly messages: Message[];
}

/** Options of `ReeveChatTransport`. A token needs the stream, the signals `approve` and `reject`, and `cancel`. */
export interface ReeveChatTransportOptions<Message extends UIMessage = UIMessage> {
  /** The URL at which the browser reaches the console's API. */
  readonly console: string;
  /** Has the application submit a task for the answer, and returns its token. */
  readonly send: (request: ChatRequest<Message>) => Promise<string>;
  /** Returns a new token for the chat's latest task and its messages, or nothing if the chat has no task. */
  readonly resume: (lookup: ChatLookup) => Promise<ResumedChat<Message> | null | undefined>;
  /** Has the application call `retry()` on the failed task of a regenerated answer. Returns its token, or nothing for a new task. */
  readonly retry?: ((lookup: Required<ChatLookup>) => Promise<string | null | undefined>) | undefined;
  /** The `stream` of `durableModel()`. Default: `chat`. */
  readonly stream?: string | undefined;
  readonly fetch?: typeof fetch | undefined;
}

/** About half a minute in all, which outlasts a restart of the application. */
const RESUME_BACKOFF: Backoff = { baseMs: 500, factor: 2, ceilingMs: 8_000, jitter: 0.3 };
const RESUME_TRIES = 8;

/** By the chat's `stop` function, which outlives the renders that may each create a transport. */
const sessions = new WeakMap<object, ChatSession>();
const requests = new OpenRequests();

/**
 * A transport for the AI SDK's `useChat()`, in which each answer is a task. The id of the answer's message is the task's.
 *
 * @example
 * const transport = new ReeveChatTransport({ console: '/reeve', send, resume });
 * const { messages, sendMessage, stop } = transport.attach(useChat({ id, transport, resume: true }));
 */
export class ReeveChatTransport<Message extends UIMessage = UIMessage> implements ChatTransport<Message> {
  readonly #options: ReeveChatTransportOptions<Message>;
  #attached: { readonly chatId: string; readonly session: ChatSession } | undefined;

  constructor(options: ReeveChatTransportOptions<Message>) {
    if (typeof options?.send !== 'function' || typeof options.resume !== 'function' || !options.console)
      throw invalidArgument('ReeveChatTransport requires the options `console`, `send` and `resume`.');
    this.#options = options;
  }

  /**
   * Lets the transport remove the text of an interrupted call from the chat. In the returned chat, `stop()` cancels the
   * task, `addToolApprovalResponse()` answers its wait, and `regenerate()` keeps the tool calls that may have run.
   */
  attach<Chat extends AttachableChat>(chat: Chat): Chat {
    const session = sessions.get(chat.stop) ?? new ChatSession(chat);
    sessions.set(chat.stop, session);
    this.#attached = { chatId: chat.id, session };
    const { stop, addToolApprovalResponse, regenerate, sendMessage, clearError } = session;
    const error = session.error ?? chat.error;
    return { ...chat, stop, addToolApprovalResponse, regenerate, sendMessage, error, clearError };
  }

  /** Called by `useChat()`. */
  async sendMessages({
    abortSignal,
    ...request
  }: Omit<ChatRequest<Message>, 'expectLatest'> & { readonly abortSignal: AbortSignal | undefined }): Promise<
    ReadableStream<UIMessageChunk>
  > {
    const { chatId } = request;
    const session = this.#getSession(chatId);
    const send = async (messages: Message[], expectLatest: string) =>
      this.#openTurn(chatId, await this.#options.send({ ...request, messages, expectLatest }));
    const retry = async (taskId: string) => {
      const token = await this.#options.retry?.({ chatId, taskId });
      return token ? this.#openTurn(chatId, token) : undefined;
    };
    const find = (signal: AbortSignal) => this.#findLatest(chatId, signal);
    const started = session.start(request.messages, { send, retry, find }, { abortSignal });
    requests.add(chatId, { question: request.messages.at(-1), started, left: abortSignal });
    return started;
  }

  /** Called by `useChat()`. */
  async reconnectToStream({
    chatId,
    abortSignal,
  }: {
    readonly chatId: string;
    readonly abortSignal?: AbortSignal | undefined;
  }): Promise<ReadableStream<UIMessageChunk> | null> {
    const [session, request] = [this.#getSession(chatId), requests.find(chatId)];
    const find = async (signal: AbortSignal) => {
      if (request !== undefined) await session.adopt(request);
      // If this page has been unmounted too, keep the request, so that the next page shows its error.
      if (request !== undefined && !signal.aborted) requests.remove(chatId, request);
      return this.#findLatest(chatId, signal);
    };
    return session.resume(find, { abortSignal });
  }

  async #findLatest(chatId: string, signal: AbortSignal): Promise<LatestTurn | undefined> {
    for (let failures = 1; ; failures += 1) {
      let found: ResumedChat<Message> | null | undefined;
      try {
        found = await this.#options.resume({ chatId });
      } catch (error) {
        if (failures === RESUME_TRIES) throw error;
        await sleep(backoffMs(RESUME_BACKOFF, failures, Math.random), { signal });
        continue;
      }
      if (!found) return undefined;
      if (!Array.isArray(found.messages))
        throw invalidArgument(
          '`resume` must return { token, messages }, with the messages that `send` has received for the task.',
        );
      return { turn: this.#openTurn(chatId, found.token), messages: found.messages };
    }
  }

  #openTurn(chatId: string, token: string): ChatTurn {
    const { console, fetch, resume, stream = CHAT_STREAM } = this.#options;
    const taskId = typeof token === 'string' ? readTokenTaskId(token) : undefined;
    if (taskId === undefined)
      throw invalidArgument('`send`, `resume` and `retry` must return a token from task.createToken().');
    const refresh = async () => (await resume({ chatId, taskId }))?.token ?? '';
    return new ChatTurn({ task: openTask({ console, token, refresh, ...(fetch && { fetch }) }), taskId, stream });
  }

  #getSession(chatId: string): ChatSession {
    if (this.#attached?.chatId === chatId) return this.#attached.session;
    const error = invalidArgument(
      'The transport is not attached to this chat. Write transport.attach(useChat({ transport })), with one transport for each chat.',
    );
    // Log it too, because the AI SDK only stores it in `chat.error`, which a page under development may not show.
    console.error(error);
    throw error;
  }
}
