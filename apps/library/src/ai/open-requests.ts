import type { UIMessage } from 'ai';

const CHATS_MAX = 100;

export interface OpenRequest {
  readonly question: UIMessage | undefined;
  /** Resolves when the request has its task, or to the error that its page was no longer there to show. */
  readonly failure: Promise<Error | undefined>;
}

/** The latest request of each chat, which outlives its page. A page that returns must show its turn, or why there is none. */
export class OpenRequests {
  readonly #byChat = new Map<string, OpenRequest>();

  /** @param left fires when the page is unmounted or stopped */
  add(chatId: string, { question, started, left }: Pick<OpenRequest, 'question'> & Started): void {
    const toUnseen = (error: Error) => (left?.aborted && error?.name !== 'AbortError' ? error : undefined);
    const request = { question, failure: started.then(() => undefined, toUnseen) };
    this.#byChat.delete(chatId);
    this.#byChat.set(chatId, request);
    for (const id of [...this.#byChat.keys()].slice(0, -CHATS_MAX)) this.#byChat.delete(id);
    void request.failure.then((error) => error === undefined && this.remove(chatId, request));
  }

  find(chatId: string): OpenRequest | undefined {
    return this.#byChat.get(chatId);
  }

  remove(chatId: string, request: OpenRequest): void {
    if (this.#byChat.get(chatId) === request) this.#byChat.delete(chatId);
  }
}

interface Started {
  readonly started: Promise<unknown>;
  readonly left: AbortSignal | undefined;
}
