import type { TaskId } from '@reeve/tasks';

const NAMES_MAX = 200;
const SHOWN_MAX = 20;
const NAME_CHARACTERS_MAX = 200;
/** More names of one task that differ only in numbers are taken for a loop, which would crowd out the steps after it. */
const NUMBERED_MAX = 3;

/** Counts the tasks that have each of a bounded number of names. Which tasks count is decided afterwards. */
export class NameTally {
  /** By quoted name. */
  readonly #tasks = new Map<string, TaskId[]>();
  /** The tasks with a name that did not fit. */
  readonly #overflowed: TaskId[] = [];

  add(taskId: TaskId, names: readonly string[]): void {
    let isOverflowed = false;
    for (const name of quoteNames(names)) {
      if (!this.#tasks.has(name) && this.#tasks.size < NAMES_MAX) this.#tasks.set(name, []);
      if (this.#tasks.get(name)?.push(taskId) === undefined) isOverflowed = true;
    }
    if (isOverflowed) this.#overflowed.push(taskId);
  }

  /** Lists the most frequent names first, as in `"charge" (5 tasks)`. */
  describe(isCounted: (taskId: TaskId) => boolean): string | undefined {
    const counts = [...this.#tasks]
      .map(([name, taskIds]) => ({ name, count: taskIds.filter(isCounted).length }))
      .filter(({ count }) => count > 0)
      .sort((a, b) => b.count - a.count);
    const shown = counts
      .slice(0, SHOWN_MAX)
      .map(({ name, count }) => `${name} (${count} task${count === 1 ? '' : 's'})`);
    const hasMore = counts.length > SHOWN_MAX || this.#overflowed.some(isCounted);
    if (shown.length === 0) return hasMore ? 'too many names to list' : undefined;
    return `${shown.join(', ')}${hasMore ? ' and more' : ''}`;
  }
}

function quoteNames(names: readonly string[]): ReadonlySet<string> {
  const patterns = new Map([...new Set(names)].map((name) => [name, name.replaceAll(/\d+/g, '#')]));
  const sizes = new Map<string, number>();
  for (const pattern of patterns.values()) sizes.set(pattern, (sizes.get(pattern) ?? 0) + 1);
  const folded = [...patterns].map(([name, pattern]) => ((sizes.get(pattern) ?? 0) > NUMBERED_MAX ? pattern : name));
  return new Set(folded.map((name) => JSON.stringify(name.slice(0, NAME_CHARACTERS_MAX))));
}
