import { codeOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { OpenWait } from '@reeve/tasks';

/** The usual longest time between the clicks of a double click. */
const DOUBLE_CLICK_MS = 500;

/** The open waits of a task as a page should show them, with at most one answer for each. */
export class TaskWaits {
  readonly #onChange: () => void;
  #open: readonly OpenWait[] = [];
  #shown: readonly OpenWait[] = [];
  /** The open waits that have an answer from this page, accepted or in flight. */
  #answered = new Set<string>();
  #doubleClick: ReturnType<typeof setTimeout> | undefined;

  /** @param onChange is called when `shown` has changed, unless `update()` has changed it */
  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  get shown(): readonly OpenWait[] {
    return this.#shown;
  }

  update(open: readonly OpenWait[]): void {
    this.#open = open;
    this.#answered = new Set(open.map(toKey).filter((key) => this.#answered.has(key)));
    this.#select();
  }

  /** Resolves to false if the wait has closed or has another answer. */
  async answer(wait: OpenWait, send: () => Promise<unknown>): Promise<boolean> {
    const key = toKey(wait);
    if (!this.#shown.some((shown) => toKey(shown) === key)) return false;
    this.#answered.add(key);
    clearTimeout(this.#doubleClick);
    this.#doubleClick = setTimeout(() => this.#endDoubleClick(), DOUBLE_CLICK_MS);
    this.#refresh();
    try {
      await send();
      return true;
    } catch (error) {
      if (codeOf(error) === 'wait_closed') return false;
      this.#answered.delete(key);
      this.#refresh();
      throw error;
    }
  }

  #endDoubleClick(): void {
    this.#doubleClick = undefined;
    this.#refresh();
  }

  #refresh(): void {
    if (this.#select()) this.#onChange();
  }

  /** The button of a new wait must not appear under the second click of a double click. Returns whether `shown` has changed. */
  #select(): boolean {
    const before = this.#shown.map(toKey);
    const shown = this.#open.filter(
      (wait) => !this.#answered.has(toKey(wait)) && (this.#doubleClick === undefined || before.includes(toKey(wait))),
    );
    if (shown.length === before.length && shown.every((wait, at) => toKey(wait) === before[at])) return false;
    this.#shown = shown;
    return true;
  }
}

/** A restart or a manual retry opens a wait again under the same name. */
function toKey({ name, startedAt }: OpenWait): string {
  return `${startedAt} ${name}`;
}
