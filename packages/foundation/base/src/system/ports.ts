/** Milliseconds since the epoch. Pure functions take `now`; only I/O code holds a clock. */
export interface Clock {
  now(): number;
}

/** A uniform random number in [0, 1). */
export type Random = () => number;

/** The subset of a pino logger that Reeve uses: fields first, then a short message. */
export interface Logger {
  debug(facts: object, message: string): void;
  info(facts: object, message: string): void;
  warn(facts: object, message: string): void;
  error(facts: object, message: string): void;
}

/** A logger that discards everything. The default for embedded use. */
export const silent: Logger = { debug() {}, info() {}, warn() {}, error() {} };
