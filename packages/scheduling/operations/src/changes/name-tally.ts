const NAMES_MAX = 200;
const SHOWN_MAX = 20;
const NAME_CHARACTERS_MAX = 200;
/** More names of one task that differ only in numbers are taken for a loop, which would crowd out the steps after it. */
const NUMBERED_MAX = 3;

/** Counts the tasks that have each of a bounded number of names. */
export class NameTally {
  /** By quoted name. */
  readonly #counts = new Map<string, number>();

  /** Adds the names of one task. */
  add(names: readonly string[]): void {
    for (const name of quoteNames(names))
      if (this.#counts.has(name) || this.#counts.size < NAMES_MAX)
        this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
  }

  /** Lists the most frequent names first, as in `"charge" (5 tasks)`. */
  describe(): string | undefined {
    const counts = [...this.#counts].sort(([, a], [, b]) => b - a);
    const shown = counts.slice(0, SHOWN_MAX).map(([name, count]) => `${name} (${count} task${count === 1 ? '' : 's'})`);
    return shown.length === 0 ? undefined : `${shown.join(', ')}${counts.length > SHOWN_MAX ? ' and more' : ''}`;
  }
}

function quoteNames(names: readonly string[]): ReadonlySet<string> {
  const patterns = new Map([...new Set(names)].map((name) => [name, name.replaceAll(/\d+/g, '#')]));
  const sizes = new Map<string, number>();
  for (const pattern of patterns.values()) sizes.set(pattern, (sizes.get(pattern) ?? 0) + 1);
  const folded = [...patterns].map(([name, pattern]) => ((sizes.get(pattern) ?? 0) > NUMBERED_MAX ? pattern : name));
  return new Set(folded.map((name) => JSON.stringify(name.slice(0, NAME_CHARACTERS_MAX))));
}
