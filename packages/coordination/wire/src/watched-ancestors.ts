const SLASH = 47;

/**
 * Counts recursive watches by the length of their path. Most ancestors of a changed path then need no lookup, which
 * would have to copy and hash a string.
 */
export class WatchedAncestors {
  /** `example` is one of the paths, whose hash V8 already knows. */
  readonly #byLength = new Map<number, { readonly count: number; readonly example: string }>();
  /** No watched path is longer. */
  #lengthMax = 0;

  get isEmpty(): boolean {
    return this.#byLength.size === 0;
  }

  /** Adds watches of a path, or removes them if `change` is negative. */
  count(path: string, change: number): void {
    if (change === 0) return;
    this.#lengthMax = Math.max(this.#lengthMax, path.length);
    const count = (this.#byLength.get(path.length)?.count ?? 0) + change;
    if (count === 0) this.#byLength.delete(path.length);
    else this.#byLength.set(path.length, { count, example: path });
  }

  clear(): void {
    this.#byLength.clear();
  }

  /** Returns the nearest ancestor of a valid path that may be watched. */
  above(path: string): string | undefined {
    for (let at = Math.min(path.length - 1, this.#lengthMax); at > 0; at -= 1) {
      const watched = path.charCodeAt(at) === SLASH ? this.#byLength.get(at) : undefined;
      if (watched !== undefined) return startsWith(path, watched.example) ? watched.example : path.slice(0, at);
    }
    return path.length > 1 && this.#byLength.has(1) ? '/' : undefined;
  }
}

/** Compares from the end, where paths differ. For short paths, the loop is also faster than a call. */
function startsWith(path: string, prefix: string): boolean {
  for (let at = prefix.length - 1; at >= 0; at -= 1) if (path.charCodeAt(at) !== prefix.charCodeAt(at)) return false;
  return true;
}
