import type { AccessList } from '../access/access-list.ts';

/** A reference-counted table that numbers the ACLs in use. */
export class ListTable {
  readonly #lists: (AccessList | undefined)[] = [];
  readonly #users: number[] = [];
  readonly #numbers = new Map<AccessList, number>();
  readonly #free: number[] = [];
  /** Caches the last list, because most znodes share one. */
  #last: AccessList | undefined;
  #lastNumber = 0;

  get(number: number): AccessList {
    return this.#lists[number] as AccessList;
  }

  /** Yields the lists in use. */
  all(): Iterable<AccessList> {
    return this.#numbers.keys();
  }

  /** Adds a reference to a list and returns its number. */
  take(list: AccessList): number {
    const known = list === this.#last ? this.#lastNumber : this.#numbers.get(list);
    if (known !== undefined) {
      this.#users[known] = (this.#users[known] as number) + 1;
      this.#last = list;
      this.#lastNumber = known;
      return known;
    }
    const number = this.#free.pop() ?? this.#lists.length;
    this.#lists[number] = list;
    this.#users[number] = 1;
    this.#numbers.set(list, number);
    return number;
  }

  /** Releases a reference. */
  release(number: number): void {
    const left = (this.#users[number] as number) - 1;
    this.#users[number] = left;
    if (left > 0) return;
    this.#last = undefined;
    this.#numbers.delete(this.get(number));
    this.#lists[number] = undefined;
    this.#free.push(number);
  }
}
