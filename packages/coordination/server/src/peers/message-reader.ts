import { type FrameSink, FrameSplitter, WireError } from '@reeve/wire';
import { ChecksumError, type Checksums } from './checksums.ts';

/** Why the bytes of a connection cannot be read. */
export type InvalidInput = WireError | ChecksumError;

/** Turns the bytes of a connection between members into verified, complete messages. */
export class MessageReader {
  readonly #framing: Checksums;
  readonly #splitter: FrameSplitter;
  readonly #split: (messages: Buffer) => void;

  constructor(framing: Checksums, messageBytesMax: number, sink: FrameSink) {
    this.#framing = framing;
    this.#splitter = new FrameSplitter(messageBytesMax);
    this.#split = (messages) => this.#splitter.push(messages, sink);
  }

  /** Processes a chunk. After an error, which the sink may also throw, the connection must be closed. */
  push(chunk: Buffer): InvalidInput | undefined {
    try {
      this.#framing.unwrap(chunk, this.#split);
      return undefined;
    } catch (error) {
      if (error instanceof WireError || error instanceof ChecksumError) return error;
      throw error;
    }
  }
}
