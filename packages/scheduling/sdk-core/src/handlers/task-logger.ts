/** Logs a line, as in pino: `info('sent')`, `info({ to }, 'sent')`, `info('sent %d', count)` or `error(error)`. */
export interface LogMethod {
  (fields: object, message?: string, ...values: readonly unknown[]): void;
  (message: string, ...values: readonly unknown[]): void;
}

/**
 * A structured logger with the methods of pino. Each line carries `taskId`, `handler`, `queue` and `attempt`, and goes
 * to the worker's log. Lines from `info` up also go to the attempt's log.
 */
export interface TaskLogger {
  readonly trace: LogMethod;
  readonly debug: LogMethod;
  readonly info: LogMethod;
  readonly warn: LogMethod;
  readonly error: LogMethod;
  readonly fatal: LogMethod;
  /** Returns a logger that adds `bindings` to each line. */
  readonly child: (bindings: object) => TaskLogger;
}
