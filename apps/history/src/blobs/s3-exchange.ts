import type { ClientRequest, IncomingMessage } from 'node:http';
import { withTimeout } from '@reeve/base/async';
import { onAbort } from '@reeve/base/signals';
import { TRANSFER_MS_MAX, TransferDeadline } from '@reeve/task-store';
import { type BlobContent, toDeliveryMs } from './blob-content.ts';
import { S3Error, toNetworkError } from './s3-error.ts';

/** Some proxies never answer `Expect: 100-continue`. */
const CONTINUE_MS_MAX = 1_000;
/** Frees the connection of a response that its reader has dropped. */
const UNREAD_MS_MAX = 60_000;

interface ExchangeOptions {
  readonly silenceMsMax: number;
  readonly signal: AbortSignal | undefined;
}

/** One request to S3 and its response. It limits only the waits for S3, not those for the source or the reader. */
export class S3Exchange {
  readonly #request: ClientRequest;
  readonly #silenceMsMax: number;
  readonly #deadline: TransferDeadline;
  readonly #response: Promise<IncomingMessage>;
  #isAnswered = false;

  constructor(request: ClientRequest, { silenceMsMax, signal }: ExchangeOptions) {
    const deadline = new TransferDeadline(signal);
    this.#request = request;
    this.#silenceMsMax = silenceMsMax;
    this.#deadline = deadline;
    this.#response = new Promise((resolve) => {
      request.once('response', (response) => {
        this.#isAnswered = true;
        resolve(response);
      });
    });
    // A store that refuses an upload may reset the connection after its response.
    request.on('error', (error) => this.#isAnswered || deadline.abort(toNetworkError(error)));
    if (deadline.signal.aborted) request.destroy();
    onAbort(deadline.signal, () => request.destroy());
  }

  /** Resolves when the headers of the response have arrived. Rejects with the error of `chunks` if they fail. */
  send(chunks: BlobContent['chunks']): Promise<IncomingMessage> {
    this.#expectS3(0);
    this.#write(chunks).catch((error: unknown) => this.#deadline.abort(error));
    return this.#deadline.race(this.#response);
  }

  /** Yields the body of the response. Leaving early closes the connection. */
  async *read(): AsyncGenerator<Buffer, void> {
    const response = await this.#response;
    try {
      this.#expectS3(0);
      for await (const chunk of response as AsyncIterable<Buffer>) {
        this.#deadline.expectProgress(UNREAD_MS_MAX, () => toNetworkError('the response was not read'));
        yield chunk;
        this.#expectS3(0);
      }
      this.#deadline.signal.throwIfAborted();
    } catch (error) {
      throw this.#deadline.signal.reason ?? toNetworkError(error);
    } finally {
      this.#deadline.dispose();
      if (!this.#request.writableEnded) this.#request.destroy();
    }
  }

  async #write(chunks: BlobContent['chunks']): Promise<void> {
    const request = this.#request;
    if (request.hasHeader('expect')) {
      const accepted = new Promise((resolve) => request.once('continue', resolve).once('response', resolve));
      await withTimeout(accepted, CONTINUE_MS_MAX);
    }
    // If S3 has already refused the request, leave the source unread, so that a retry can send it.
    if (this.#isOver()) return;
    let bytes = 0;
    this.#expectSource();
    for await (const chunk of chunks) {
      if (this.#isOver()) return;
      bytes += chunk.length;
      this.#expectS3(bytes);
      await this.#deadline.race(new Promise((resolve) => request.write(chunk, resolve)));
      if (this.#isOver()) return;
      this.#expectSource();
    }
    if (this.#isOver()) return;
    this.#expectS3(bytes);
    request.end();
  }

  #isOver(): boolean {
    return this.#isAnswered || this.#deadline.signal.aborted;
  }

  /** The source has its own limit on silence. */
  #expectSource(): void {
    this.#deadline.expectProgress(TRANSFER_MS_MAX, () => toNetworkError('the upload has stalled'));
  }

  /**
   * Limits the wait for S3. The timeout is not retried, so that history's client still has time to try another process.
   */
  #expectS3(bytesInFlight: number): void {
    this.#deadline.expectProgress(
      this.#silenceMsMax + toDeliveryMs(bytesInFlight),
      (ms) => new S3Error({ code: 'Timeout', isTransient: false }, `S3 was silent for ${ms} ms`),
    );
  }
}
