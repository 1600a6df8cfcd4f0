import type { CallPromise } from '@reeve/attempts/journal/call-promise';

/** Reports when a wait has lost a race, and when the handler awaits it again. */
export type Interest = Pick<CallPromise<unknown>, 'isLost' | 'race' | 'onChange'>;

/** A signal wait that a pass has reached and not decided. */
export interface Listener {
  readonly name: string;
  readonly signals: readonly string[];
  /** The number of the last outcome that the handler had received when it began the wait. */
  readonly since: number;
  readonly interest: Interest | undefined;
}

/** What a wait may consume at the moment. */
export interface Terms {
  /** The names of the signals without a `wait` that it takes. Undefined while it has lost a race. */
  readonly accepts: readonly string[] | undefined;
  /** See `JournalEntry`. */
  readonly race: string | undefined;
  /** Aborted when these terms have changed. */
  readonly changed: AbortSignal;
}

interface Watch extends Omit<Terms, 'changed'> {
  readonly controller: AbortController;
}

/** Shares signals among the waits of a pass. The newest wait for a signal takes it, and one that has lost a race takes none. */
export class SignalListeners {
  readonly #listeners = new Map<string, Listener>();
  readonly #watches = new Map<Listener, Watch>();
  /** For each signal name, the highest `since` of its listeners. */
  readonly #latest = new Map<string, number>();

  has(name: string): boolean {
    return this.#listeners.has(name);
  }

  add(listener: Listener): void {
    this.#listeners.set(listener.name, listener);
    if (listener.interest !== undefined) listener.interest.onChange = () => this.#update();
    this.#update();
  }

  remove(listener: Listener): void {
    this.#listeners.delete(listener.name);
    this.#watches.delete(listener);
    this.#update();
  }

  watch(listener: Listener): Terms {
    const terms = { accepts: this.#listAccepted(listener), race: listener.interest?.race };
    const controller = new AbortController();
    this.#watches.set(listener, { ...terms, controller });
    return { ...terms, changed: controller.signal };
  }

  /** Names an open wait without `keepOpen` that accepts the signal, and has begun before the outcome `after`. */
  findOlder(signal: string, after: number): string | undefined {
    const isOlder = ({ signals, since, interest }: Listener) =>
      since < after && interest?.isLost === false && signals.includes(signal);
    return this.#listeners.values().find(isOlder)?.name;
  }

  #update(): void {
    const latest = this.#latest;
    latest.clear();
    for (const { signals, since, interest } of this.#listeners.values()) {
      if (interest?.isLost !== true)
        for (const name of signals) latest.set(name, Math.max(since, latest.get(name) ?? 0));
    }
    for (const [listener, { accepts, race, controller }] of this.#watches) {
      if (accepts?.join() !== this.#listAccepted(listener)?.join() || race !== listener.interest?.race)
        controller.abort();
    }
  }

  #listAccepted({ signals, since, interest }: Listener): Terms['accepts'] {
    return interest?.isLost === true ? undefined : signals.filter((name) => this.#latest.get(name) === since);
  }
}
