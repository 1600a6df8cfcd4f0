/** A network address: members use their ids, and clients higher numbers. */
export type Address = number;

/** One end of a stream. */
export interface StreamEnd {
  readonly place: Address;
  /** Receives data. Each chunk is exactly what one `send` wrote. */
  take(bytes: Buffer): void;
  /** Called when the stream has closed, for any reason. */
  over(): void;
}

/** The sending side of a stream. */
export interface Stream {
  send(bytes: Buffer): void;
  /** Bytes in flight. */
  readonly backlogBytes: number;
  /** Closes the stream after the data already sent. This side receives nothing more. */
  end(): void;
}
