const SLOTS = 1024;

/**
 * A map by path that answers most misses from the length and the last character. A lookup in a `Map` hashes the whole
 * path, and the path of nearly every change or event is new and has no watch of its own.
 */
export class PathMap<V> {
  readonly #values = new Map<string, V>();
  /** The number of paths in each slot. Allocated with the first path, because most clients watch none. */
  #counts: Uint32Array | undefined;

  get size(): number {
    return this.#values.size;
  }

  get(path: string): V | undefined {
    return this.#counts?.[toSlot(path)] ? this.#values.get(path) : undefined;
  }

  has(path: string): boolean {
    return this.#values.has(path);
  }

  set(path: string, value: V): void {
    const { size } = this.#values;
    this.#count(path, this.#values.set(path, value).size - size);
  }

  delete(path: string): void {
    if (this.#values.delete(path)) this.#count(path, -1);
  }

  clear(): void {
    this.#values.clear();
    this.#counts = undefined;
  }

  keys(): MapIterator<string> {
    return this.#values.keys();
  }

  [Symbol.iterator](): MapIterator<[string, V]> {
    return this.#values.entries();
  }

  #count(path: string, change: number): void {
    const slot = toSlot(path);
    this.#counts ??= new Uint32Array(SLOTS);
    this.#counts[slot] = (this.#counts[slot] as number) + change;
  }
}

function toSlot(path: string): number {
  return (path.length * 37 + path.charCodeAt(path.length - 1)) & (SLOTS - 1);
}
