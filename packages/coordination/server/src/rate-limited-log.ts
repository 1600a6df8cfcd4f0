import type { Logger } from '@reeve/base';

const LINES_MAX = 20;
const WINDOW_MS = 10_000;

/** The structured fields of a log line. */
export interface EventFacts {
  readonly event: string;
  readonly [fact: string]: unknown;
}

/**
 * Logs warnings that remote peers can trigger at will. It drops duplicates and limits the lines per time window. The
 * next line logged reports how many were dropped.
 */
export class RateLimitedLog {
  readonly #logger: Logger;
  #windowEndsMs = 0;
  /** The lines logged in this window. */
  readonly #logged = new Set<string>();
  #withheld = 0;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  warn(facts: EventFacts, message: string): void {
    const now = Date.now();
    if (now >= this.#windowEndsMs) {
      this.#windowEndsMs = now + WINDOW_MS;
      this.#logged.clear();
    }
    const line = this.#logged.size < LINES_MAX ? JSON.stringify([message, facts]) : undefined;
    if (line === undefined || this.#logged.has(line)) {
      this.#withheld += 1;
      return;
    }
    this.#logged.add(line);
    const withheld = this.#withheld;
    this.#withheld = 0;
    this.#logger.warn({ ...facts, event: facts.event, ...(withheld === 0 ? {} : { withheld }) }, message);
  }
}
