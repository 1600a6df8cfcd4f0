/** A real coordination server on 127.0.0.1 that a test can stop, kill, pause and restart on the same data. */
export interface Engine {
  /** The name used in test titles. */
  readonly name: string;
  readonly port: number;
  /** `127.0.0.1:<port>`. */
  readonly address: string;
  /** Starts or restarts the server on the same port and data. Resolves when it is serving. */
  start(): Promise<void>;
  /** Shuts down gracefully. */
  stop(): Promise<void>;
  /** Sends SIGKILL. */
  kill(): Promise<void>;
  /** Sends SIGSTOP. Sockets stay open but silent. */
  pause(): void;
  /** Sends SIGCONT. */
  resume(): void;
}
