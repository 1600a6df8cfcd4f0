import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';

/** One request and its response. It gives up on a connection that has gone silent. */
export class Exchange {
  readonly #ended = new AbortController();
  readonly #release: () => void;

  constructor(operation: AbortSignal) {
    this.#release = onAbort(operation, () => this.#ended.abort());
  }

  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** Rejects if the promise has not settled after `ms`, or when the operation ends. */
  within<T>(ms: number, promise: Promise<T>): Promise<T> {
    const { signal } = this;
    return new Promise<T>((resolve, reject) => {
      const expire = () => this.#ended.abort(new DOMException(`no response for ${ms} ms`, 'TimeoutError'));
      const timer = setTimeout(expire, ms);
      const settle = (finish: () => void) => {
        clearTimeout(timer);
        release();
        finish();
      };
      const fail = (error: unknown) => settle(() => reject(error));
      const release = onAbort(signal, () => fail(signal.reason));
      promise.then((value) => settle(() => resolve(value)), fail);
      if (signal.aborted) fail(signal.reason);
    });
  }

  /** Yields the text of a body as it arrives. The time that the consumer takes does not count as silence. */
  async *read({ body }: Response, silenceMs: number): AsyncGenerator<string, void> {
    const reader = body?.getReader();
    if (reader === undefined) return;
    const decoder = new TextDecoder();
    try {
      for (;;) {
        const { done, value } = await this.within(silenceMs, reader.read());
        if (done) return;
        yield decoder.decode(value, { stream: true });
      }
    } finally {
      reader.cancel().catch(() => {});
    }
  }

  /** Reads a body, or only its first `lengthMax` characters or so. */
  async readAll(response: Response, silenceMs: number, lengthMax = Number.POSITIVE_INFINITY): Promise<string> {
    let text = '';
    for await (const part of this.read(response, silenceMs)) {
      text += part;
      if (text.length > lengthMax) break;
    }
    return text;
  }

  close(): void {
    this.#release();
    this.#ended.abort();
  }
}
