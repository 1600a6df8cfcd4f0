import type { Logger } from '@reeve/base';
import { LineSplitter } from '../protocol/line-splitter.ts';

const LINE_CHARACTERS_MAX = 2_048;
const LINES_PER_SECOND_MAX = 100;

/**
 * Forwards a runner's output line by line, by default to the debug log. Lines above the rate limit are only counted.
 */
export class OutputLog {
  readonly #logger: Logger;
  readonly #facts: object;
  readonly #onLine: (line: string) => void;
  readonly #splitter: LineSplitter;
  #second = 0;
  #count = 0;

  constructor(logger: Logger, facts: object, onLine = (line: string) => logger.debug(facts, line)) {
    this.#logger = logger;
    this.#facts = facts;
    this.#onLine = onLine;
    this.#splitter = new LineSplitter((line) => this.#log(line), LINE_CHARACTERS_MAX);
  }

  push(text: string): void {
    this.#splitter.push(text);
  }

  #log(line: string): void {
    const second = Math.floor(performance.now() / 1000);
    if (second !== this.#second) this.#nextSecond(second);
    this.#count += 1;
    if (this.#count <= LINES_PER_SECOND_MAX) this.#onLine(line);
  }

  #nextSecond(second: number): void {
    const dropped = this.#count - LINES_PER_SECOND_MAX;
    if (dropped > 0)
      this.#logger.debug({ ...this.#facts, dropped }, 'runner output exceeds the rate limit; lines dropped');
    this.#second = second;
    this.#count = 0;
  }
}
