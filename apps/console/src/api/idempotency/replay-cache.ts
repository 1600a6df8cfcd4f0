import { setTimeout } from '@reeve/base/timers';

const ENTRIES_MAX = 10_000;

/** Replays recent responses from memory. It serves responses that hold a secret and so cannot be stored. */
export class ReplayCache {
  readonly #responses = new Map<string, Promise<object>>();

  /** Returns the response for the key, or produces it and keeps it for `keepMs`. A failure is not kept. */
  get(key: string, produce: () => Promise<object>, keepMs: number): Promise<object> {
    const known = this.#responses.get(key);
    if (known !== undefined) return known;
    const response = produce();
    if (this.#responses.size >= ENTRIES_MAX) return response;
    this.#responses.set(key, response);
    const forget = () => this.#responses.delete(key);
    response.then(() => setTimeout(forget, keepMs).unref(), forget);
    return response;
  }
}
