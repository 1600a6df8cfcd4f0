import { useEffect, useState } from 'preact/hooks';

/** An observable value. */
export class Store<T> {
  #value: T;
  readonly #listeners = new Set<() => void>();

  constructor(value: T) {
    this.#value = value;
  }

  get value(): T {
    return this.#value;
  }

  set(value: T): void {
    if (Object.is(value, this.#value)) return;
    this.#value = value;
    for (const listener of [...this.#listeners]) listener();
  }

  follow(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

/** Returns a store's value and re-renders the component when it changes. */
export function useStore<T>(store: Store<T>): T {
  const [, rerender] = useState({});
  const drawn = store.value;
  useEffect(() => {
    // The value may have changed between the render and this subscription.
    if (!Object.is(store.value, drawn)) rerender({});
    return store.follow(() => rerender({}));
  }, [store]);
  return drawn;
}

/** A store persisted in local storage. */
export function persistentStore<T extends string>(name: string, first: T): Store<T> {
  const store = new Store<T>((read(name) as T | undefined) ?? first);
  store.follow(() => write(name, store.value));
  return store;
}

function read(name: string): string | undefined {
  try {
    return localStorage.getItem(`reeve.${name}`) ?? undefined;
  } catch {
    return undefined;
  }
}

function write(name: string, value: string): void {
  try {
    localStorage.setItem(`reeve.${name}`, value);
  } catch {
    // Storage is unavailable, so the value lasts only for this visit.
  }
}
