const SLASH = 47;

/**
 * Counts recursive watches by the length of their path. Most ancestors of a changed path then need no lookup, which
 * would have to copy and hash a string.
 */
export class WatchedAncestors {
  readonly #counts = new Map<number, number>();
  /** No watched path is longer. */
  #lengthMax = 0;

  get isEmpty(): boolean {
    return this.#counts.size === 0;
  }

  /** Adds watches of a path, or removes them if `change` is negative. */
  count(path: string, change: number): void {
    if (change === 0) return;
    this.#lengthMax = Math.max(this.#lengthMax, path.length);
    const count = (this.#counts.get(path.length) ?? 0) + change;
    if (count === 0) this.#counts.delete(path.length);
    else this.#counts.set(path.length, count);
  }

  clear(): void {
    this.#counts.clear();
  }

  /** Returns the nearest ancestor of a valid path that may be watched. */
  above(path: string): string | undefined {
    for (let at = Math.min(path.length - 1, this.#lengthMax); at > 0; at -= 1) {
      if (path.charCodeAt(at) === SLASH && this.#counts.has(at)) return path.slice(0, at);
    }
    return path.length > 1 && this.#counts.has(1) ? '/' : undefined;
  }
}
