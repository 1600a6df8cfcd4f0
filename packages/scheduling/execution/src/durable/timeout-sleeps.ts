import type { JournalEntry } from '@reeve/tasks';
import { hasOvertaken, isFailedCall } from '@reeve/tasks/journal';
import type { Interest } from './wait-promise.ts';

/** Keeps the entry that lists them well below the size limit. */
const NAMES_BYTES_MAX = 64 * 1024;

interface RunningSleep {
  readonly interest: Interest;
  /** Created by the context's member, so that its second frame is the handler's. */
  readonly trace: Error;
}

/** Tracks the sleeps of a pass that limit the time of other work, and have not won their race. Their entries do not tell. */
export class TimeoutSleeps {
  readonly #running = new Map<string, RunningSleep>();
  readonly #ended = new Set<string>();

  begin(name: string, sleep: RunningSleep): void {
    this.#running.set(name, sleep);
  }

  /** Call it before the handler sees the end, because a race also leaves its winner. */
  end(name: string): void {
    if (this.#running.get(name)?.interest.hasLostRace) this.#ended.add(name);
    this.#running.delete(name);
  }

  /** Returns the names of those that were running when a step or child failed, the latest first. */
  async listOvertaken(entries: readonly JournalEntry[]): Promise<readonly string[]> {
    if (this.#running.size + this.#ended.size === 0) return [];
    const failures = entries.filter(isFailedCall);
    const overtaken = entries
      .filter((entry) => entry.kind === 'sleep' && failures.some((failure) => hasOvertaken(failure, entry)))
      .sort((a, b) => b.startedAt - a.startedAt);
    const names: string[] = [];
    let bytes = 0;
    for (const { name } of overtaken) {
      if (!(await this.#isTimeout(name))) continue;
      bytes += Buffer.byteLength(JSON.stringify(name));
      if (bytes <= NAMES_BYTES_MAX) names.push(name);
    }
    return names;
  }

  async #isTimeout(name: string): Promise<boolean> {
    const sleep = this.#running.get(name);
    if (sleep === undefined) return this.#ended.has(name);
    return isInPromiseExecutor(sleep.trace) || sleep.interest.isTimeout();
  }
}

/** Such a sleep settles a promise through a closure, which hides its race. */
function isInPromiseExecutor({ stack }: Error): boolean {
  const [_message, _member, _executor, caller] = String(stack).split('\n');
  return caller?.includes('new Promise') === true;
}
