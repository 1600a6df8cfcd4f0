import type { JournalEntry } from '@reeve/tasks';
import { hasOvertaken, isFailedCall, type RunEnd } from '@reeve/tasks/journal';
import type { PastCall } from './past-call.ts';
import type { Interest } from './wait-promise.ts';

/** Keeps the entry that lists them well below the size limit. */
const NAMES_BYTES_MAX = 32 * 1024;

type SleepRoles = Pick<RunEnd, 'timeoutSleeps' | 'fatalSleeps' | 'caughtSleeps'>;

interface RunningSleep {
  readonly call: PastCall;
  readonly interest: Interest;
  /** Created by the context's member, so that its second frame is the handler's. */
  readonly trace: Error;
  /** A sleep until a time stays the winner of its race, because a restart would accept a result that came too late. */
  readonly isFixed: boolean;
}

/** Tracks the sleeps of a pass that limit the time of other work, so that a manual retry can restart them. */
export class TimeoutSleeps {
  readonly #running = new Map<string, RunningSleep>();
  readonly #losers = new Set<string>();
  readonly #winners = new Map<string, PastCall>();

  /** The times at which the handler has seen a sleep beat other work, in order. */
  get timeouts(): readonly number[] {
    return [...this.#winners.values()].flatMap(({ endedAt }) => endedAt ?? []).sort((a, b) => a - b);
  }

  begin(name: string, sleep: RunningSleep): void {
    this.#running.set(name, sleep);
  }

  /** Await it before the handler sees the sleep's end, because a race also leaves its winner. */
  async classify(name: string, { hasOpenWork }: { readonly hasOpenWork: boolean }): Promise<void> {
    const sleep = this.#running.get(name);
    if (sleep === undefined) return;
    await sleep.interest.inspect();
    if (sleep.interest.hasLostRace) this.#losers.add(name);
    else if (hasOpenWork && !sleep.isFixed && (await isTimeout(sleep))) this.#winners.set(name, sleep.call);
  }

  end(name: string): void {
    this.#running.delete(name);
  }

  /** @param lastProgressAt see `StepRoles` */
  async describe(entries: readonly JournalEntry[], lastProgressAt: number | undefined): Promise<SleepRoles> {
    if (this.#running.size + this.#losers.size + this.#winners.size === 0) return {};
    const winners = lastProgressAt === undefined ? [] : [...this.#winners];
    const fatal = new Set(winners.flatMap(([name, { endedAt = 0 }]) => (endedAt > (lastProgressAt ?? 0) ? name : [])));
    const caught = winners.flatMap(([name]) => (fatal.has(name) ? [] : name));
    // The handler has not seen the end of these, even if their entries have one.
    const movable = [...this.#running].flatMap(([name, { isFixed }]) => (isFixed ? [] : name));
    const beside = fatal.size === 0 ? [] : await this.#filterTimeouts(movable);
    const failures = entries.filter(isFailedCall);
    const overtaken = await this.#filterTimeouts(
      entries
        .filter((entry) => entry.kind === 'sleep' && failures.some((failure) => hasOvertaken(failure, entry)))
        .sort((a, b) => b.startedAt - a.startedAt)
        .map(({ name }) => name),
    );
    return {
      ...(overtaken.length > 0 && { timeoutSleeps: limitSize(overtaken) }),
      ...(fatal.size > 0 && { fatalSleeps: limitSize([...fatal, ...beside]) }),
      ...(caught.length > 0 && { caughtSleeps: limitSize(caught) }),
    };
  }

  /** Keeps the sleeps that have lost a race, or are still in one. */
  async #filterTimeouts(names: readonly string[]): Promise<readonly string[]> {
    const timeouts: string[] = [];
    for (const name of names) {
      const sleep = this.#running.get(name);
      if (this.#losers.has(name) || (sleep !== undefined && (await isTimeout(sleep)))) timeouts.push(name);
    }
    return timeouts;
  }
}

async function isTimeout({ trace, interest }: RunningSleep): Promise<boolean> {
  return isInPromiseExecutor(trace) || interest.isTimeout();
}

function limitSize(names: readonly string[]): readonly string[] {
  let bytes = 0;
  return names.filter((name) => {
    bytes += Buffer.byteLength(JSON.stringify(name));
    return bytes <= NAMES_BYTES_MAX;
  });
}

/** Such a sleep settles a promise through a closure, which hides its race. */
function isInPromiseExecutor({ stack }: Error): boolean {
  const [_message, _member, _executor, caller] = String(stack).split('\n');
  return caller?.includes('new Promise') === true;
}
