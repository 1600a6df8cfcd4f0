import { type Backoff, backoffMs } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type ChildAnswer, type ChildRequest, ReeveError } from '@reeve/sdk/in-handler';

/** Does what a workflow asks for about its tasks. Never rejects. */
export type Ask = (request: ChildRequest) => Promise<ChildAnswer>;

const backoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 30_000, jitter: 0.5 };

/** What passes by itself: the coordinator is away, or there is no room for tasks. */
const PASSING: ReadonlySet<string> = new Set([
  'aborted',
  'closed',
  'deadline_exceeded',
  'namespace_full',
  'not_initialised',
  'unreachable',
]);

/** After so many failures in a row it is said why. */
const TOLD_FROM = 2;

/** What requests are made with. */
export interface AskerParts {
  readonly ask: Ask;
  /** Fires when nobody is to ask for anything any more. */
  readonly signal: AbortSignal;
  /** Told what stands in the way: once of each kind. */
  readonly onWait: (why: string) => void;
}

/** Asks for the same until it is answered: each of these requests may be repeated. */
export class Asker {
  readonly #parts: AskerParts;
  readonly #told = new Set<string>();

  constructor(parts: AskerParts) {
    this.#parts = parts;
  }

  /**
   * @param isWanted whether a task is still to be submitted for which there is no room
   * @throws ReeveError, and whatever `signal` says when it fires
   */
  async for<T>(request: ChildRequest, isWanted = () => true): Promise<T> {
    const { ask, signal } = this.#parts;
    for (let failures = 1; ; failures += 1) {
      signal.throwIfAborted();
      const answer = await ask(request);
      signal.throwIfAborted();
      if (answer.kind === 'done') return answer.value as T;
      const { facts, message } = answer;
      if (!PASSING.has(facts.code) || (facts.code === 'namespace_full' && !isWanted()))
        throw new ReeveError(facts, message);
      if (failures === TOLD_FROM) this.#tell(facts.code, message);
      await sleep(backoffMs(backoff, failures, Math.random), { signal });
    }
  }

  #tell(code: string, message: string): void {
    if (this.#told.has(code)) return;
    this.#told.add(code);
    this.#parts.onWait(message);
  }
}
